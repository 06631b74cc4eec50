package dev.flotilla.control.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.net.Network;
import dev.flotilla.proto.admin.v1.StatusRequest;
import io.grpc.Deadline;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class GrpcClusterAdminTest {
  @Test
  void aBalancerEvaluatesAnswersOutsideItsEventLoops() throws Exception {
    try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Network network = new Network(/* threads= */ 1);
        GrpcClusterAdmin admin = new GrpcClusterAdmin(network, Thread::startVirtualThread)) {
      CompletableFuture<Thread> evaluator =
          admin
              .status(
                  "127.0.0.1:" + node.getLocalPort(),
                  StatusRequest.getDefaultInstance(),
                  Deadline.after(20, TimeUnit.SECONDS))
              .thenApply(_ -> Thread.currentThread());

      node.accept().close();

      assertThat(evaluator.get().isVirtual()).isTrue();
    }
  }
}
