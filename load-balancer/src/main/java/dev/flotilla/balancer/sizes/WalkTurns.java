package dev.flotilla.balancer.sizes;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.SizeStep;
import dev.flotilla.proto.kv.v1.SizeSums;
import dev.flotilla.proto.task.BackgroundBudget;
import dev.flotilla.proto.task.RequestRate;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a balancer's walks as background work. They take turns, one round at a time, and while
 * clients keep a group busy each round is followed by a rest. So any number of walks cost the nodes
 * no more than one. Thread-safe.
 */
final class WalkTurns {
  interface Observer {
    /** Called before each round. Returns why the walk must end, or null. */
    KvAnswer.@Nullable Failed beforeRound();
  }

  private final KvService service;
  private final LongSupplier nanoTime;
  private final RouterEnvironment.Timer timer;
  private final IntSupplier floorPercent;
  private final BackgroundBudget budget;

  /** The first has its turn. The gate's memory limits their number. Guarded by itself. */
  private final Queue<Turn> turns = new ArrayDeque<>();

  private record Turn(
      SizeWalk walk,
      CallOptions options,
      Observer observer,
      Map<Integer, RequestRate> rates,
      CompletableFuture<Optional<KvAnswer.Failed>> end) {}

  /**
   * @param floorPercent the share of the time that is left to the walks under load
   */
  WalkTurns(
      KvService service,
      LongSupplier nanoTime,
      RouterEnvironment.Timer timer,
      IntSupplier floorPercent) {
    this.service = service;
    this.nanoTime = nanoTime;
    this.timer = timer;
    this.floorPercent = floorPercent;
    this.budget = new BackgroundBudget(nanoTime);
  }

  /**
   * @param options of each step
   * @return the failure, if there is one. Completing it ends the walk
   */
  CompletableFuture<Optional<KvAnswer.Failed>> run(
      SizeWalk walk, CallOptions options, Observer observer) {
    Turn turn = new Turn(walk, options, observer, new HashMap<>(), new CompletableFuture<>());
    synchronized (turns) {
      turns.add(turn);
      if (turns.size() == 1) {
        scheduleFirst();
      }
    }
    return turn.end;
  }

  private void scheduleFirst() {
    Turn first = turns.element();
    timer.after(budget.restNanos(), () -> take(first));
  }

  private void take(Turn turn) {
    var _ =
        CompletableFuture.completedFuture(turn)
            .thenCompose(this::round)
            .whenComplete((_, bug) -> {
              if (bug != null) {
                turn.end.completeExceptionally(bug);
              }
              pass(turn);
            });
  }

  private void pass(Turn turn) {
    synchronized (turns) {
      turns.remove();
      turns.removeIf(waiting -> waiting.end.isDone());
      if (!turn.end.isDone()) {
        turns.add(turn);
      }
      if (!turns.isEmpty()) {
        scheduleFirst();
      }
    }
  }

  private CompletableFuture<Void> round(Turn turn) {
    KvAnswer.Failed refusal = turn.end.isDone() ? null : turn.observer.beforeRound();
    if (refusal != null || turn.walk.isDone()) {
      turn.end.complete(Optional.ofNullable(refusal));
    }
    if (turn.end.isDone()) {
      return CompletableFuture.allOf();
    }
    long startNanos = nanoTime.getAsLong();
    List<SizeStep> steps = turn.walk.nextRound(service.slots());
    List<CompletableFuture<KvAnswer>> answers =
        steps.stream()
            .map(step -> service.execute(new KvRequest.Sizes(step), turn.options))
            .toList();
    // The answers come on an event loop, which the tally must not hold up.
    return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
        .thenRunAsync(
            () -> {
              for (int i = 0; i < steps.size(); i++) {
                add(turn, steps.get(i), answers.get(i).join());
              }
              charge(turn, nanoTime.getAsLong() - startNanos);
            },
            task -> timer.after(0, task));
  }

  private void add(Turn turn, SizeStep step, KvAnswer answer) {
    if (answer instanceof KvAnswer.Sums(int group, _, SizeSums sums)) {
      turn.walk.add(step, sums);
      turn.rates.computeIfAbsent(group, _ -> new RequestRate(nanoTime)).observe(sums.getRequests());
    } else {
      turn.end.complete(Optional.of((KvAnswer.Failed) answer));
    }
  }

  private void charge(Turn turn, long nanos) {
    double busiest =
        turn.rates.values().stream()
            .mapToDouble(rate -> rate.perSecond().orElse(0))
            .max()
            .orElse(0);
    budget.setFloorPercent(floorPercent.getAsInt());
    budget.spend(nanos, busiest);
  }
}
