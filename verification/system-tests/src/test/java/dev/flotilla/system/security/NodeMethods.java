package dev.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.tls.CertificateIdentity.Role;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.control.v1.ControlGrpc;
import dev.flotilla.proto.health.v1.HeartbeatsGrpc;
import dev.flotilla.proto.raft.v1.Hello;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.PeerGrpc;
import dev.flotilla.proto.source.v1.BackupSourceGrpc;
import dev.flotilla.proto.source.v1.CutsGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The gRPC methods of a node, and who may call them. */
final class NodeMethods {
  /** Which roles reach which method of a node; all others are denied. */
  private static final Map<MethodDescriptor<?, ?>, Set<Role>> EXPECTED =
      Map.ofEntries(
          Map.entry(PeerGrpc.getMessagesMethod(), Set.of(Role.NODE)),
          Map.entry(PeerGrpc.getBulkMethod(), Set.of(Role.NODE)),
          Map.entry(PeerGrpc.getPulsesMethod(), Set.of(Role.NODE)),
          Map.entry(ControlGrpc.getExchangeMethod(), Set.of(Role.NODE)),
          Map.entry(
              ClientGrpc.getExchangeMethod(),
              Set.of(Role.NODE, Role.BALANCER, Role.ADMIN, Role.CLIENT)),
          Map.entry(
              ClientGrpc.getLayoutMethod(),
              Set.of(Role.NODE, Role.BALANCER, Role.ADMIN, Role.CLIENT, Role.MONITOR, Role.BACKUP)),
          Map.entry(
              AdminGrpc.getStatusMethod(),
              Set.of(Role.NODE, Role.BALANCER, Role.ADMIN, Role.CLIENT, Role.MONITOR, Role.BACKUP)),
          Map.entry(AdminGrpc.getTransferLeadershipMethod(), Set.of(Role.BALANCER, Role.ADMIN)),
          Map.entry(
              AdminGrpc.getChangeMembersMethod(), Set.of(Role.NODE, Role.BALANCER, Role.ADMIN)),
          Map.entry(
              AdminGrpc.getRecordDeletionMethod(),
              Set.of(Role.NODE, Role.BALANCER, Role.ADMIN, Role.CLIENT)),
          Map.entry(
              AdminGrpc.getRecordAccessRecoveryMethod(),
              Set.of(Role.NODE, Role.BALANCER, Role.ADMIN)),
          Map.entry(AdminGrpc.getRaiseFormatMethod(), Set.of(Role.BALANCER, Role.ADMIN)),
          Map.entry(AdminGrpc.getBootstrapMethod(), Set.of(Role.BALANCER, Role.ADMIN)));

  private static final Map<MethodDescriptor<?, ?>, Set<Role>> EXPECTED_FOR_BACKUPS =
      Map.of(
          CutsGrpc.getHoldMethod(), Set.of(Role.NODE),
          CutsGrpc.getReleaseMethod(), Set.of(Role.NODE),
          BackupSourceGrpc.getTakeCutMethod(), Set.of(Role.BACKUP, Role.ADMIN),
          BackupSourceGrpc.getReadLogMethod(), Set.of(Role.BACKUP, Role.ADMIN),
          BackupSourceGrpc.getReadRecordMethod(), Set.of(Role.BACKUP, Role.ADMIN),
          BackupSourceGrpc.getUpdateRecordMethod(), Set.of(Role.BACKUP, Role.ADMIN),
          BackupSourceGrpc.getOpenCheckpointMethod(),
              Set.of(Role.BACKUP, Role.ADMIN, Role.BALANCER),
          BackupSourceGrpc.getDigestCheckpointMethod(),
              Set.of(Role.BACKUP, Role.ADMIN, Role.BALANCER),
          BackupSourceGrpc.getReadCheckpointMethod(),
              Set.of(Role.BACKUP, Role.ADMIN, Role.BALANCER));

  private static final Map<MethodDescriptor<?, ?>, Set<Role>> EXPECTED_FOR_HEALTH =
      Map.of(HeartbeatsGrpc.getExchangeMethod(), Set.of(Role.NODE, Role.BALANCER));

  private NodeMethods() {}

  /** Calls each method, and closes the channel. */
  static void assertReachedAs(Role role, ManagedChannel channel) throws Exception {
    try {
      for (var table : List.of(EXPECTED, EXPECTED_FOR_HEALTH, EXPECTED_FOR_BACKUPS)) {
        for (Map.Entry<MethodDescriptor<?, ?>, Set<Role>> row : table.entrySet()) {
          assertThat(callOn(channel, row.getKey()).getCode() == Status.Code.PERMISSION_DENIED)
              .as("%s denied to %s", row.getKey().getFullMethodName(), role)
              .isEqualTo(!row.getValue().contains(role));
        }
      }
    } finally {
      channel.shutdownNow();
    }
  }

  static <Q, A> Status call(ManagedChannel channel, MethodDescriptor<Q, A> method)
      throws Exception {
    try {
      return callOn(channel, method);
    } finally {
      channel.shutdownNow();
    }
  }

  private static <Q, A> Status callOn(ManagedChannel channel, MethodDescriptor<Q, A> method)
      throws Exception {
    CompletableFuture<Status> end = new CompletableFuture<>();
    ClientCall<Q, A> call =
        channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(10, TimeUnit.SECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(A message) {
            end.complete(Status.OK);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(method.parseRequest(new ByteArrayInputStream(new byte[0])));
    call.halfClose();
    return end.get(20, TimeUnit.SECONDS);
  }

  /**
   * Sends a peer handshake and returns its status, which is OK if the node replies. Closes the
   * channel.
   */
  static Status greet(ManagedChannel channel, Hello hello) throws Exception {
    try {
      CompletableFuture<Status> end = new CompletableFuture<>();
      StreamObserver<MessageBatch> stream =
          PeerGrpc.newStub(channel)
              .withDeadlineAfter(10, TimeUnit.SECONDS)
              .messages(
                  new StreamObserver<>() {
                    @Override
                    public void onNext(MessageBatch answer) {
                      end.complete(Status.OK);
                    }

                    @Override
                    public void onError(Throwable failure) {
                      end.complete(Status.fromThrowable(failure));
                    }

                    @Override
                    public void onCompleted() {}
                  });
      stream.onNext(MessageBatch.newBuilder().setHello(hello).build());
      return end.get(20, TimeUnit.SECONDS);
    } finally {
      channel.shutdownNow();
    }
  }
}
