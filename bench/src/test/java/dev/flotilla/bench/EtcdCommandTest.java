package dev.flotilla.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrantResponse;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveRequest;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveResponse;
import dev.flotilla.proto.etcd.v3.LeaseRevokeRequest;
import dev.flotilla.proto.etcd.v3.LeaseRevokeResponse;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.PutResponse;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import picocli.CommandLine;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
final class EtcdCommandTest {
  private final List<StreamObserver<WatchResponse>> watchers = new CopyOnWriteArrayList<>();
  private final Set<Long> leases = ConcurrentHashMap.newKeySet();
  private Server server;

  @BeforeEach
  void start() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Keys())
            .addService(new Watches())
            .addService(new Leases())
            .build()
            .start();
  }

  @AfterEach
  void stop() throws InterruptedException {
    server.shutdownNow().awaitTermination();
  }

  @Test
  void everyWatcherSeesEachChangeAndNoLeaseStays() {
    StringWriter out = new StringWriter();
    CommandLine command = BenchCommand.commandLine().setOut(new PrintWriter(out));
    int status =
        command.execute(
            "etcd",
            "--url=http://127.0.0.1:" + server.getPort(),
            "--watchers=5",
            "--leases=3",
            "--connections=2",
            "--warmup=0",
            "--seconds=1");
    assertThat(status).as("%s", out).isZero();
    assertThat(out.toString().lines())
        .hasSize(3)
        .anyMatch(line -> line.matches("fan-out +5 .*[1-9].*"))
        .anyMatch(line -> line.matches("renewals +3 .*[1-9].*"));
    assertThat(watchers).hasSize(5);
    assertThat(leases).isEmpty();
  }

  private final class Keys extends KVGrpc.KVImplBase {
    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> answer) {
      WatchResponse change =
          WatchResponse.newBuilder().addEvents(Event.getDefaultInstance()).build();
      watchers.forEach(watcher -> {
        synchronized (watcher) {
          watcher.onNext(change);
        }
      });
      answer.onNext(PutResponse.getDefaultInstance());
      answer.onCompleted();
    }
  }

  private final class Watches extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> answers) {
      return new Ignoring<>(answers) {
        @Override
        public void onNext(WatchRequest request) {
          watchers.add(answers);
          synchronized (answers) {
            answers.onNext(WatchResponse.newBuilder().setCreated(true).build());
          }
        }
      };
    }
  }

  private final class Leases extends LeaseGrpc.LeaseImplBase {
    private final AtomicLong last = new AtomicLong();

    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> answer) {
      long id = last.incrementAndGet();
      leases.add(id);
      answer.onNext(LeaseGrantResponse.newBuilder().setID(id).setTTL(request.getTTL()).build());
      answer.onCompleted();
    }

    @Override
    public void leaseRevoke(
        LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> answer) {
      leases.remove(request.getID());
      answer.onNext(LeaseRevokeResponse.getDefaultInstance());
      answer.onCompleted();
    }

    @Override
    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
        StreamObserver<LeaseKeepAliveResponse> answers) {
      return new Ignoring<>(answers) {
        @Override
        public void onNext(LeaseKeepAliveRequest request) {
          long ttl = leases.contains(request.getID()) ? 600 : 0;
          answers.onNext(
              LeaseKeepAliveResponse.newBuilder().setID(request.getID()).setTTL(ttl).build());
        }
      };
    }
  }

  /** Ignores errors, and completes the response stream when the client completes its requests. */
  private abstract static class Ignoring<T> implements StreamObserver<T> {
    private final StreamObserver<?> answers;

    Ignoring(StreamObserver<?> answers) {
      this.answers = answers;
    }

    @Override
    public void onError(Throwable failure) {
      // The client is gone.
    }

    @Override
    public void onCompleted() {
      answers.onCompleted();
    }
  }
}
