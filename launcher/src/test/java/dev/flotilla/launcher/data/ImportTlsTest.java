package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.tls.CertificateFiles;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.proto.etcd.v3.CopyKeysResponse;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.etcd.v3.MigrationGrpc;
import dev.flotilla.proto.etcd.v3.RaiseRevisionResponse;
import dev.flotilla.proto.mvcc.v1.CopyKeys;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.RaiseRevision;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.testing.FreePorts;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code import --etcd} from a plain source to a port that requires a certificate. */
@Tag("slow")
class ImportTlsTest {
  /** Holds one key, whose value no other store has. */
  private static final class OneKeyStore extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> reply) {
      KeyValue key =
          KeyValue.newBuilder()
              .setKey(ByteString.copyFromUtf8("a"))
              .setValue(ByteString.copyFromUtf8(toString()))
              .setModRevision(1)
              .build();
      ResponseHeader.Builder header =
          ResponseHeader.newBuilder().setClusterId(hashCode()).setRevision(1);
      reply.onNext(RangeResponse.newBuilder().setHeader(header).addKvs(key).build());
      reply.onCompleted();
    }
  }

  private static final class CountingMigration extends MigrationGrpc.MigrationImplBase {
    final AtomicInteger writes = new AtomicInteger();

    @Override
    public void copyKeys(CopyKeys request, StreamObserver<CopyKeysResponse> reply) {
      writes.addAndGet(request.getChangesCount());
      reply.onNext(CopyKeysResponse.getDefaultInstance());
      reply.onCompleted();
    }

    @Override
    public void raiseRevision(RaiseRevision request, StreamObserver<RaiseRevisionResponse> reply) {
      reply.onNext(RaiseRevisionResponse.getDefaultInstance());
      reply.onCompleted();
    }
  }

  @Test
  void theCertificateComesFromTheOptionsOrTheDataDirectory(@TempDir Path folder) throws Exception {
    ClusterConfig config =
        new DataDirectory(folder)
            .prepare(new LocalLayout(FreePorts.base(), 1, 1), true, Overrides.none());
    CertificateDirectory.createLocal(config, () -> CertificateNames.all(config));
    CertificateFiles admin = config.security().tls().files(ProcessCredentials.ADMIN);
    int port = config.balancer().etcd().listen().port();
    CountingMigration store = new CountingMigration();
    try (Credentials own = ProcessCredentials.load(config, ProcessCredentials.BALANCER)) {
      Server target =
          server(port)
              .sslContext(own.forServer())
              .addService(store)
              .addService(new OneKeyStore())
              .build()
              .start();
      Server source = server(0).addService(new OneKeyStore()).build().start();
      try {
        String from = "--etcd=http://127.0.0.1:" + source.getPort();
        String to = "--to=https://127.0.0.1:" + port;
        String ca = "--ca=" + admin.authorities();
        expect(
            ExitCode.DONE,
            "import",
            "--once",
            "--prefix=a",
            from,
            to,
            ca,
            "--cert=" + admin.certificate());
        expect(ExitCode.DONE, "import", "--once", "--prefix=a", from, "--cluster=" + folder);
        expect(ExitCode.FAILED, "import", "--once", "--prefix=a", from, to, ca);
        assertThat(store.writes).hasValue(2);
      } finally {
        source.shutdownNow();
        target.shutdownNow();
      }
    }
  }

  private static NettyServerBuilder server(int port) {
    return NettyServerBuilder.forAddress(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
  }

  private static void expect(int exitCode, String... arguments) {
    CommandRun run = new CommandRun();
    assertThat(run.run(arguments)).as("%s", run.err()).isEqualTo(exitCode);
  }
}
