package dev.flotilla.balancer.etcd.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.TestIssuer;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class JwtKeyRefreshInterceptorTest {

  @Test
  void theFirstCallWithATokenOfARotatedKeyIsAnswered() throws IOException {
    try (TestIssuer issuer = new TestIssuer();
        EtcdPort port = new EtcdPort(issuer.access(0))) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", port.port()).usePlaintext().build();
      try {
        issuer.rotate();
        assertThat(range(channel, issuer.token("ann", "reader"))).isEqualTo(Status.Code.OK);
        assertThat(range(channel, issuer.forgedToken())).isEqualTo(Status.Code.UNAUTHENTICATED);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static Status.Code range(ManagedChannel channel, String token) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    Throwable failure =
        catchThrowable(() ->
            KVGrpc.newBlockingStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .withDeadlineAfter(1, TimeUnit.MINUTES)
                .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("app/k")).build()));
    return failure == null ? Status.Code.OK : Status.fromThrowable(failure).getCode();
  }
}
