package dev.flotilla.balancer.lease;

import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.QueuedCalls;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RenewLeases;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Executes commands on an etcd keyspace after checking the caller's {@link LeasePermissions}. This
 * class serves protocols other than etcd's, and one rule is stricter than in the etcd API: a key
 * may be attached only to a lease that the caller created.
 */
public record LeaseCheckingExecutor(
    MvccService service, int group, Supplier<CallOptions> remainingOptions)
    implements LeasePermissions.Protocol {

  /**
   * Executes a command unless it uses another user's lease. The future always completes normally.
   * Admission control must have authorised the command, and a renewal must have exactly one lease.
   */
  public CompletableFuture<MvccAnswer> execute(Command command, Permit permit) {
    return authorize(new LeasePermissions(permit, group, this), command)
        .handle((allowed, error) ->
            error == null
                ? QueuedCalls.send(
                    permit,
                    service,
                    new MvccRequest.Execute(group, allowed),
                    remainingOptions.get())
                : CompletableFuture.completedFuture(refusal(error)))
        .thenCompose(Function.identity());
  }

  private static CompletableFuture<Command> authorize(
      LeasePermissions permissions, Command command) {
    if (!command.hasRenewLeases() || permissions.mayUseAll()) {
      return permissions.check(command, /* mustOwn= */ true).thenApply(_ -> command);
    }
    // Another user's lease is replaced by id 0, which never exists, so it is reported as expired.
    return permissions
        .isOwnedByCaller(command.getRenewLeases().getIds(0))
        .thenApply(isOwner ->
            isOwner
                ? command
                : Command.newBuilder().setRenewLeases(RenewLeases.newBuilder().addIds(0)).build());
  }

  @Override
  public CompletableFuture<MvccAnswer.Read> read(Query query) {
    return service
        .execute(
            new MvccRequest.Read(group, query, Consistency.LINEARIZABLE, 0, /* large= */ false),
            new CallOptions(remainingOptions.get().timeoutNanos(), null))
        .thenApply(answer ->
            switch (answer) {
              case MvccAnswer.Read read when read.result().getStatus() == Status.STATUS_OK -> read;
              case MvccAnswer.Read read -> throw readFailure(read.result().getMessage());
              case KvAnswer.Failed failed ->
                  throw failed.code() == FailureCode.FORBIDDEN
                      ? denied()
                      : readFailure(failed.message());
              case MvccAnswer.Executed _ ->
                  throw new IllegalStateException("got a command result for a query");
            });
  }

  @Override
  public RuntimeException denied() {
    return new Refusal(
        FailureCode.FORBIDDEN,
        "permission denied: the lease is another user's, or has keys of another user");
  }

  @Override
  public RuntimeException tooManyLeases() {
    return new Refusal(FailureCode.TOO_LARGE, "the request uses too many leases");
  }

  private static Refusal readFailure(String reason) {
    return new Refusal(FailureCode.NO_LEADER, "the lease could not be read: " + reason);
  }

  /** Converts a failed lease check to a failure that reports the command as not applied. */
  private MvccAnswer refusal(Throwable error) {
    Throwable cause = error instanceof CompletionException ? error.getCause() : error;
    Refusal refusal = cause instanceof Refusal known ? known : readFailure("internal error");
    return KvAnswer.Failed.unanswered(
        group, 0, refusal.code, /* isWrite= */ false, String.valueOf(refusal.getMessage()));
  }

  private static final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final FailureCode code;

    Refusal(FailureCode code, String message) {
      super(message, null, false, false);
      this.code = code;
    }
  }
}
