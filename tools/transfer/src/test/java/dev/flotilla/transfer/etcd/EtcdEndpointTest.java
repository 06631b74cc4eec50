package dev.flotilla.transfer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import java.net.URI;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests which failures are retried. The calls never use the channel, so no connection is opened.
 */
class EtcdEndpointTest {
  private final List<String> notes = new ArrayList<>();
  private final EtcdEndpoint endpoint =
      new EtcdEndpoint(URI.create("http://127.0.0.1:1"), null, notes::add);

  @AfterEach
  void close() {
    endpoint.close();
  }

  /** Returns the statuses that gRPC reports, depending on when the connection is lost. */
  static List<Status> lostConnections() {
    return List.of(
        Status.UNAVAILABLE.withDescription("io exception"),
        Status.UNKNOWN.withDescription("channel closed").withCause(new ClosedChannelException()),
        Status.INTERNAL
            .withDescription("http2 exception")
            .withCause(new Http2Exception(Http2Error.STREAM_CLOSED, "Stream closed before write")));
  }

  private String callThatFailsOnce(Status failure) throws Exception {
    AtomicBoolean hasFailed = new AtomicBoolean();
    return endpoint.call(_ -> {
      if (!hasFailed.getAndSet(true)) {
        throw failure.asException();
      }
      return "answer";
    });
  }

  @ParameterizedTest
  @MethodSource("lostConnections")
  void aCallIsRepeatedWhenItsConnectionIsLost(Status failure) throws Exception {
    endpoint.call(_ -> "first answer");

    assertThat(callThatFailsOnce(failure)).isEqualTo("answer");
    assertThat(notes).singleElement().asString().contains("trying again").doesNotContain("null");
  }

  @ParameterizedTest
  @MethodSource("lostConnections")
  void anAddressThatHasNeverAnsweredFailsAtOnce(Status failure) {
    assertThatThrownBy(() -> callThatFailsOnce(failure))
        .isInstanceOfSatisfying(
            CopyException.class, e -> assertThat(e.code()).isEqualTo(Status.Code.UNAVAILABLE));
  }

  @Test
  void anErrorOfTheServerIsNotRepeated() throws Exception {
    endpoint.call(_ -> "first answer");

    assertThatThrownBy(() -> callThatFailsOnce(Status.UNKNOWN.withDescription("corrupt cluster")))
        .hasMessageContaining("corrupt cluster");
  }
}
