package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.gate.Permit;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.KvAnswer;
import dev.flotilla.client.routing.KvAnswer.FailureCode;
import dev.flotilla.client.routing.MvccAnswer;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.client.routing.MvccService;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.RenewLeases;
import io.grpc.Deadline;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * {@link LeaseRights} for a protocol other than etcd's. It is stricter in one point: a key may be
 * attached only to a lease of the caller's own.
 */
public final class OwnLeases {
  private OwnLeases() {}

  /**
   * Executes a command unless it uses another user's lease. The future always completes normally.
   *
   * @param command that the gate has permitted; a renewal has one lease
   */
  public static CompletableFuture<MvccAnswer> execute(
      MvccService service, int group, Command command, Permit permit, CallOptions options) {
    EtcdStore store = new EtcdStore(service, group, new EtcdIdentity(0, 0, ""));
    EtcdCall call =
        new EtcdCall(permit, Deadline.after(options.timeoutNanos(), TimeUnit.NANOSECONDS), false);
    return checked(store, call, command)
        .handle((allowed, error) ->
            error == null
                ? service.execute(
                    new MvccRequest.Execute(group, allowed),
                    new CallOptions(call.leftNanos(), options.identity()))
                : CompletableFuture.completedFuture(refusal(group, EtcdErrors.statusOf(error))))
        .thenCompose(Function.identity());
  }

  private static CompletableFuture<Command> checked(
      EtcdStore store, EtcdCall call, Command command) {
    if (!command.hasRenewLeases() || LeaseRights.mayUseAll(call)) {
      return LeaseRights.check(store, call, command, true).thenApply(_ -> command);
    }
    // No lease has the id 0, so another user's is answered like one that has ended.
    return LeaseRights.isOwn(store, call, command.getRenewLeases().getIds(0))
        .thenApply(own ->
            own
                ? command
                : Command.newBuilder().setRenewLeases(RenewLeases.newBuilder().addIds(0)).build());
  }

  private static MvccAnswer refusal(int group, Status status) {
    boolean denied = status.getCode() == Status.Code.PERMISSION_DENIED;
    return KvAnswer.Failed.unanswered(
        group,
        0,
        denied ? FailureCode.FORBIDDEN : FailureCode.NO_LEADER,
        false,
        denied
            ? "permission denied: the lease is another user's, or has keys of another user"
            : "the lease could not be read: " + status.getDescription());
  }
}
