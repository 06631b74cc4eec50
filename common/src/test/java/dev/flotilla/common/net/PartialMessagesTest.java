package dev.flotilla.common.net;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.client.v1.ClientGrpc;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PartialMessagesTest {
  private static final int MAX_BYTES = 1_000_000;

  private final List<Attributes> disconnected = new ArrayList<>();
  private final PartialMessages messages =
      new PartialMessages(MAX_BYTES, () -> 0, disconnected::add);

  @Test
  void theOnlyRequestOfACallCountsWhileItsSenderDoesNotFinish() {
    ServerStreamTracer unary = begin(ClientGrpc.getLayoutMethod());
    for (ServerStreamTracer call : List.of(unary, begin(ClientGrpc.getExchangeMethod()))) {
      call.inboundWireSize(100_000);
      call.inboundMessageRead(0, 100_000, 100_000);
    }
    assertThat(messages.heldBytes()).isEqualTo(100_000);
    unary.streamClosed(Status.CANCELLED);
    assertThat(messages.heldBytes()).isZero();
  }

  @Test
  void manySmallPartialMessagesOverTheLimitCauseADisconnect() {
    for (int i = 0; i <= MAX_BYTES / 2_000; i++) {
      begin(ClientGrpc.getExchangeMethod()).inboundWireSize(2_000);
    }
    assertThat(disconnected).hasSize(1);
  }

  private <Q, A> ServerStreamTracer begin(MethodDescriptor<Q, A> method) {
    ServerStreamTracer call =
        messages.newServerStreamTracer(method.getFullMethodName(), new Metadata());
    call.serverCallStarted(
        new ServerStreamTracer.ServerCallInfo<Q, A>() {
          @Override
          public MethodDescriptor<Q, A> getMethodDescriptor() {
            return method;
          }

          @Override
          public Attributes getAttributes() {
            return Attributes.EMPTY;
          }

          @Override
          public String getAuthority() {
            return "here";
          }
        });
    return call;
  }
}
