package dev.flotilla.simulation.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.simulation.world.Protobufs;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Decorates the router (which sends each request to its group's leader) to shorten the timeout of
 * some requests to a few milliseconds, and to reject writes of selected keys. With the Redis
 * engine's normal timeout, the router's retries resolve almost every request, so a simulation would
 * hardly ever see an unknown outcome.
 *
 * @param shortTimeoutPercent the percentage of requests that get a short timeout
 * @param unavailable the stored keys whose writes fail as if their group had no leader
 * @param hurried the stored keys whose writes time out while they are on their way
 * @param onLargeStep observes each request of a large transaction, which uses two-phase locking
 *     under a lease
 * @param onFailedMark runs when the mark of a watched key may not have been stored
 * @param wanRtt supplies {@link #wanRttNanos}
 */
record FaultInjectingRouter(
    KvService router,
    SplittableRandom random,
    int shortTimeoutPercent,
    Set<ByteString> unavailable,
    Set<ByteString> hurried,
    Consumer<StepRequest> onLargeStep,
    Runnable onFailedMark,
    LongSupplier wanRtt)
    implements KvService {
  private static final int MAX_SHORT_TIMEOUT_NANOS = 10_000_000;
  private static final int HURRIED_TIMEOUT_NANOS = 50_000;
  private static final int MAX_SHORT_LEASE_MILLIS = 30;

  private static boolean writesAny(KvRequest request, Set<ByteString> keys) {
    return switch (request) {
      case KvRequest.Write write -> keys.contains(write.key());
      case KvRequest.Txn txn ->
          txn.ops().stream().anyMatch(op -> keys.contains(op.getPut().getKey()));
      default -> false;
    };
  }

  private CallOptions optionsOf(KvRequest request, CallOptions options) {
    return writesAny(request, hurried)
        ? new CallOptions(HURRIED_TIMEOUT_NANOS, options.identity(), options.retryPolicy())
        : maybeShortenTimeout(options);
  }

  private CallOptions maybeShortenTimeout(CallOptions options) {
    return random.nextInt(100) < shortTimeoutPercent
        ? new CallOptions(
            random.nextInt(1, MAX_SHORT_TIMEOUT_NANOS), options.identity(), options.retryPolicy())
        : options;
  }

  @Override
  public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    if (writesAny(request, unavailable)) {
      return CompletableFuture.completedFuture(
          KvAnswer.Failed.notApplied(0, 0, KvAnswer.FailureCode.NO_LEADER, "injected"));
    }
    return router.execute(request, optionsOf(request, options));
  }

  @Override
  public CompletableFuture<KvAnswer> executeCombined(
      KvRequest.Write write, CallOptions options, Consumer<Runnable> sender) {
    CompletableFuture<KvAnswer> answer =
        writesAny(write, unavailable)
            ? execute(write, options)
            : router.executeCombined(write, optionsOf(write, options), sender);
    return !write.message().hasMarkAbsent()
        ? answer
        : answer.whenComplete((result, _) -> {
          if (result instanceof KvAnswer.Failed) {
            onFailedMark.run();
          }
        });
  }

  /**
   * Sends a step (one request) of a large transaction, and shortens half of the leases requested
   * for its locks, as a wrong clock would.
   */
  @Override
  public CompletableFuture<GroupAnswer> executeStep(StepRequest step, CallOptions options) {
    onLargeStep.accept(step);
    if (shortTimeoutPercent > 0 && step.isWrite()) {
      Command.Builder command = Protobufs.parse(Command.parser(), step.body()).toBuilder();
      if (command.getLargeStep().getLeaseMillis() > 0 && random.nextBoolean()) {
        command.getLargeStepBuilder().setLeaseMillis(random.nextInt(MAX_SHORT_LEASE_MILLIS));
        // largeAnswer refers to the response's size in bytes, not to the kind of transaction.
        return router.executeStep(
            StepRequest.of(command, step.slot(), /* largeAnswer= */ false),
            maybeShortenTimeout(options));
      }
    }
    return router.executeStep(step, maybeShortenTimeout(options));
  }

  @Override
  public long wanRttNanos() {
    return wanRtt.getAsLong();
  }

  @Override
  public Liveness liveness() {
    return router.liveness();
  }

  /** Returns the router's slot table and group members. */
  @Override
  public Layout layout() {
    return router.layout();
  }

  @Override
  public List<GroupView> groups() {
    return router.groups();
  }
}
