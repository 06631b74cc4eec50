package dev.flotilla.transfer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** If the source's listing ended prematurely, a copy would delete all later keys in the target. */
class KeyPagesTest {
  private static final KeyValue KEY =
      KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();

  private final Queue<RangeResponse> answers = new ConcurrentLinkedQueue<>();
  private Server server;
  private EtcdEndpoint store;
  private KeyPages pages;

  @BeforeEach
  void start() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new KVGrpc.KVImplBase() {
                  @Override
                  public void range(RangeRequest request, StreamObserver<RangeResponse> out) {
                    out.onNext(answers.remove());
                    out.onCompleted();
                  }
                })
            .build()
            .start();
    store = new EtcdEndpoint(URI.create("http://127.0.0.1:" + server.getPort()), null, _ -> {});
    pages = new KeyPages(store, RangeRequest.newBuilder());
    answers.add(page(1, 100).addKvs(KEY).setMore(true).build());
  }

  @AfterEach
  void stop() {
    store.close();
    server.shutdownNow();
  }

  private static RangeResponse.Builder page(long cluster, long revision) {
    return RangeResponse.newBuilder()
        .setHeader(ResponseHeader.newBuilder().setClusterId(cluster).setRevision(revision));
  }

  static List<RangeResponse> falseEnds() {
    return List.of(page(2, 100).build(), page(1, 1).build(), page(1, 100).setMore(true).build());
  }

  @ParameterizedTest
  @MethodSource("falseEnds")
  void aChangedClusterIdOlderRevisionOrEmptyNonFinalPageFailsTheListing(RangeResponse second)
      throws Exception {
    answers.add(second);

    assertThat(pages.next()).isEqualTo(KEY);
    assertThatThrownBy(pages::next).isInstanceOf(CopyException.class);
  }

  @Test
  void aStoreMayGrowWhileItIsRead() throws Exception {
    answers.add(page(1, 101).build());

    assertThat(pages.next()).isEqualTo(KEY);
    assertThat(pages.next()).isNull();
  }
}
