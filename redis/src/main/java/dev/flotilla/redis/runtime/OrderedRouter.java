package dev.flotilla.redis.runtime;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Command;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The router of all Redis commands, which keeps their requests from overtaking the {@link
 * TimedOutWrites}. A request for a key of such a write waits briefly, and then fails without effect
 * as if the key's group were down. Thread-safe.
 */
public record OrderedRouter(
    KvService router, TimedOutWrites timedOut, EngineEnvironment environment) implements KvService {
  /** The time in which a group that works again answers a cancellation. */
  private static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  @Override
  public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    return timedOut.isEmpty()
        ? router.execute(request, options)
        : whenFree(
            () -> blockerOf(request), () -> router.execute(request, options), failed -> failed);
  }

  @Override
  public CompletableFuture<KvAnswer> executeCombined(
      KvRequest.Write write, CallOptions options, Consumer<Runnable> sender) {
    return timedOut.isEmpty() || !timedOut.contains(write.key())
        ? router.executeCombined(write, options, sender)
        : execute(write, options);
  }

  @Override
  public CompletableFuture<GroupAnswer> executeStep(StepRequest step, CallOptions options) {
    if (timedOut.isEmpty() || !step.isWrite()) {
      return router.executeStep(step, options);
    }
    Command command = parse(step);
    List<Command> ops =
        command.hasCommit()
            ? command.getCommit().getPart().getOpsList()
            : command.getLargeStep().getOpsList();
    return whenFree(
        () -> blockerOf(ops), () -> router.executeStep(step, options), failed -> failed);
  }

  private static Command parse(StepRequest step) {
    try {
      return Command.parseFrom(step.body());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("this process has encoded the step", e);
    }
  }

  private <A> CompletableFuture<A> whenFree(
      Supplier<Optional<ByteString>> blocker,
      Supplier<CompletableFuture<A>> send,
      Function<Failed, A> toAnswer) {
    if (blocker.get().isEmpty()) {
      return send.get();
    }
    CompletableFuture<Boolean> elapsed = new CompletableFuture<>();
    environment.after(WAIT_NANOS, environment.loop(), () -> elapsed.complete(true));
    return elapsed.thenCompose(_ ->
        blocker
            .get()
            .map(key -> CompletableFuture.completedFuture(toAnswer.apply(refusal(key))))
            .orElseGet(send));
  }

  private Failed refusal(ByteString key) {
    return Failed.notApplied(
        groupOf(key),
        0,
        FailureCode.NO_LEADER,
        "a group has not answered an earlier write of its keys");
  }

  private int groupOf(ByteString key) {
    return slots().groupOf(Slots.of(key));
  }

  /** Returns a key of a write that timed out, which the request would read or change. */
  private Optional<ByteString> blockerOf(KvRequest request) {
    return switch (request) {
      case KvRequest.SingleKey single -> Optional.of(single.key()).filter(timedOut::contains);
      case KvRequest.Txn txn -> blockerOf(txn.ops());
      case KvRequest.Scan scan -> timedOut.find(scan.range()::contains);
      // A flush begins with this request too.
      case KvRequest.Count count -> timedOut.find(key -> groupOf(key) == count.group());
      default -> Optional.empty();
    };
  }

  private Optional<ByteString> blockerOf(List<Command> ops) {
    return ops.stream()
        .map(op -> CommandOperation.of(op).key(op))
        .filter(timedOut::contains)
        .findFirst();
  }

  @Override
  public Layout layout() {
    return router.layout();
  }

  @Override
  public boolean knowsLevel() {
    return router.knowsLevel();
  }

  @Override
  public CompletableFuture<Void> refreshLevel() {
    return router.refreshLevel();
  }

  @Override
  public long wanRttNanos() {
    return router.wanRttNanos();
  }

  @Override
  public Liveness liveness() {
    return router.liveness();
  }

  @Override
  public List<GroupView> groups() {
    return router.groups();
  }
}
