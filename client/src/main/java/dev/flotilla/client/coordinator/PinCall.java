package dev.flotilla.client.coordinator;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.proto.kv.v1.Pin;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Takes a pin in every group under one {@link RangeLock}. No key of the prefix changes or moves
 * meanwhile, so the pins together are one instant.
 */
final class PinCall {
  /** How often the lock may be lost, as in a failover, before the caller is told to retry. */
  private static final int MAX_LOSSES = 3;

  private final StepRouter router;
  private final ByteString prefix;
  private final CallOptions options;
  private final long deadlineNanos;

  PinCall(StepRouter router, ByteString prefix, CallOptions options) {
    this.router = router;
    this.prefix = prefix;
    this.options = new CallOptions(options.timeoutNanos(), null);
    this.deadlineNanos = router.now() + options.timeoutNanos();
  }

  CompletableFuture<KvAnswer> attempt(int losses) {
    RouterEnvironment environment =
        new RouterEnvironment(router::now, router.timer(), router.random());
    List<KeyPattern> patterns = List.of(KeyPatterns.of(prefix, ByteString.EMPTY));
    // With the age 0 it waits for transactions without yielding to them. It holds its lock briefly.
    RangeLock lock = RangeLock.forSnapshot(router.service(), environment, patterns, 0, losses);
    long leftNanos = Math.max(1, deadlineNanos - router.now());
    return lock.acquire(leftNanos, leftNanos)
        .thenCompose(failure ->
            failure.isPresent()
                ? CompletableFuture.completedFuture(failure.get())
                : pin(lock, losses));
  }

  private CompletableFuture<KvAnswer> pin(RangeLock lock, int losses) {
    Pin pin = Pin.newBuilder().setId(lock.attempt().getRandom()).setPrefix(prefix).build();
    List<CompletableFuture<GroupAnswer>> sent =
        lock.grants().stream()
            .map(grant -> {
              Pin.Builder take =
                  pin.toBuilder()
                      .setKind(Pin.Kind.KIND_TAKE)
                      .setAttempt(lock.attempt())
                      .setLock(grant.lock());
              StepRequest step =
                  StepRequest.of(
                      Command.newBuilder().setPin(take),
                      grant.lock().getSlot(),
                      /* largeAnswer= */ false);
              return router.execute(step, deadlineNanos);
            })
            .toList();
    return CompletableFuture.allOf(sent.toArray(CompletableFuture[]::new))
        .thenCompose(unused -> lock.release())
        .thenCompose(wasHeld -> {
          List<Status> statuses =
              sent.stream()
                  .map(each ->
                      each.join() instanceof StepAnswer step
                          ? step.result().getStatus()
                          : Status.STATUS_UNSPECIFIED)
                  .toList();
          if (wasHeld && statuses.stream().allMatch(Status.STATUS_OK::equals)) {
            return CompletableFuture.completedFuture(
                new KvAnswer.Committed(
                    0, 0, lock.grants().stream().map(grant -> describe(pin, grant)).toList()));
          }
          Pin release = pin.toBuilder().setKind(Pin.Kind.KIND_RELEASE).build();
          for (RangeLock.Grant grant : lock.grants()) {
            var unused =
                router.service().execute(new KvRequest.Pinning(grant.group(), release), options);
          }
          if (statuses.contains(Status.STATUS_TOO_MANY_LOCKS)) {
            return refuse(
                FailureCode.OVERLOADED, "a group has no room for the snapshot of another export");
          }
          return losses < MAX_LOSSES && deadlineNanos - router.now() > 0
              ? attempt(losses + 1)
              : refuse(
                  FailureCode.TIMEOUT, "the groups could not take their snapshots at one instant");
        });
  }

  private static CommandResult describe(Pin pin, RangeLock.Grant grant) {
    return CommandResult.newBuilder()
        .setRevision(pin.getId())
        .setNumber(grant.group())
        .setValue(ByteString.copyFrom(grant.slots().toByteArray()))
        .build();
  }

  private static CompletableFuture<KvAnswer> refuse(FailureCode code, String message) {
    return CompletableFuture.completedFuture(KvAnswer.Failed.notApplied(0, 0, code, message));
  }
}
