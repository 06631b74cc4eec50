package dev.flotilla.simulation.workload;

import dev.flotilla.client.history.DirectFeeds;
import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.KeyWatches;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.queue.Attempt;
import dev.flotilla.client.queue.QueueEvents;
import dev.flotilla.client.queue.QueueWorker;
import dev.flotilla.client.queue.StoredJob;
import dev.flotilla.client.queue.SuspectSlot;
import dev.flotilla.client.queue.WorkerHost;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated process with the production {@link QueueWorker}. It can be killed and paused, it
 * loses answers, and in some processes the watch never reports anything.
 */
final class WorkerProcess implements WorkerHost {
  private static final long MILLIS = 1_000_000L;
  private static final CallOptions CALL = new CallOptions(1_000 * MILLIS, null);

  private final World world;
  private final JobWorkload workload;
  private final JobChecker checker;
  private final SplittableRandom random;
  private final QueueWorker worker;
  private final boolean hasStuckWatch;
  private final SuspectSlot suspectSlot = new SuspectSlot();

  /** The attempts whose handlers run, and have not been interrupted. */
  private final List<Attempt> running = new ArrayList<>();

  private Cancellable watch = () -> {};
  private long pausedUntilNanos;
  private boolean killed;

  WorkerProcess(World world, JobWorkload workload, JobChecker checker, SplittableRandom random) {
    this.world = world;
    this.workload = workload;
    this.checker = checker;
    this.random = random;
    this.hasStuckWatch = random.nextInt(3) == 0;
    RouterEnvironment environment =
        new RouterEnvironment(world.timeline()::nowNanos, this::after, random.split());
    this.worker =
        new QueueWorker(
            JobChecker.KEYS,
            JobChecker.SETTINGS,
            "simulated",
            this,
            new TaskLoop(task -> after(0, task), environment),
            QueueEvents.NONE);
    var _ = worker.start();
  }

  private Cancellable after(long delayNanos, Runnable task) {
    boolean[] cancelled = new boolean[1];
    world
        .timeline()
        .after(
            delayNanos,
            () ->
                whenRunning(() -> {
                  if (!cancelled[0]) {
                    task.run();
                  }
                }));
    return () -> cancelled[0] = true;
  }

  private void whenRunning(Runnable task) {
    if (world.timeline().nowNanos() < pausedUntilNanos) {
      world.timeline().at(pausedUntilNanos, () -> whenRunning(task));
    } else if (!killed) {
      task.run();
    }
  }

  void kill() {
    killed = true;
    watch.cancel();
  }

  void pause(long millis) {
    long now = world.timeline().nowNanos();
    if (now <= pausedUntilNanos) {
      return;
    }
    pausedUntilNanos = now + millis * MILLIS;
    if (millis > JobChecker.SETTINGS.lease().toMillis()) {
      List<Attempt> before = List.copyOf(running);
      after(
          millis * MILLIS + 1,
          () -> {
            if (before.stream().anyMatch(running::contains)) {
              throw new Violation(
                  "a worker without its lock interrupts its handlers", millis + " ms");
            }
          });
    }
  }

  void stop(long graceMillis) {
    var _ = worker.stop(Duration.ofMillis(graceMillis)).thenRun(this::kill);
  }

  boolean isKilled() {
    return killed;
  }

  /** Returns the running jobs, unless the process cannot have noticed that it has lost them. */
  Stream<StoredJob> runningJobs() {
    return killed || world.timeline().nowNanos() <= pausedUntilNanos
        ? Stream.empty()
        : running.stream().map(Attempt::job);
  }

  @Override
  public CompletableFuture<KvAnswer> send(KvRequest request) {
    if (request instanceof KvRequest.Txn txn) {
      txn.ops().forEach(checker::onSend);
    }
    CompletableFuture<KvAnswer> answer = new CompletableFuture<>();
    Consumer<KvAnswer> deliver = result -> after(0, () -> answer.complete(result));
    if (workload.hasFaults() && request.isWrite() && random.nextInt(8) == 0) {
      // The caller gives up, and its request arrives late or never.
      deliver.accept(timedOut(request));
      if (random.nextInt(4) > 0) {
        world.afterMillis(random.nextInt(300), () -> call(world, random, request, _ -> {}));
      }
    } else {
      call(world, random, request, deliver);
    }
    return answer;
  }

  /** Sends a request through a random balancer, which may die meanwhile. */
  static void call(
      World world, SplittableRandom random, KvRequest request, Consumer<KvAnswer> then) {
    Balancer balancer = world.balancers().get(random.nextInt(world.balancers().size()));
    Router router = balancer.router();
    RouterEnvironment environment = balancer.process().environment();
    balancer.<KvAnswer>call(
        onAnswer -> {
          CompletableFuture<KvAnswer> answer =
              request instanceof KvRequest.Scan scan
                  ? new MergingScan(router, environment.ticker(), environment.timer())
                      .page(scan, CALL)
                  : router.execute(request, CALL);
          var _ = answer.thenAccept(result -> world.check(() -> onAnswer.accept(result)));
        },
        /* timeoutMillis= */ 1_200,
        then,
        () -> then.accept(timedOut(request)));
  }

  private static KvAnswer timedOut(KvRequest request) {
    return KvAnswer.Failed.unanswered(
        0, 0, KvAnswer.FailureCode.TIMEOUT, request.isWrite(), "no answer");
  }

  @Override
  public Cancellable watchNames(KeyInterval keys, KeyWatch.Listener listener) {
    if (hasStuckWatch) {
      return () -> {};
    }
    RouterProcess process =
        world.balancers().get(random.nextInt(world.balancers().size())).process();
    Router router = process.router();
    TaskLoop loop = new TaskLoop(process, process.environment());
    KeyWatches watches =
        new KeyWatches(
            router,
            router,
            new DirectFeeds(router, loop, CallOptions.DEFAULT),
            loop,
            CallOptions.DEFAULT);
    watches.watch(keys, Optional.empty(), EventFilter.NOTES, listener).start();
    watch = watches::close;
    return watch;
  }

  @Override
  public Cancellable start(Attempt attempt) {
    StoredJob job = attempt.job();
    boolean first =
        checker.onStart(job, running.stream().map(Attempt::job).toList(), workload.runningJobs());
    running.add(attempt);
    long startNanos = world.timeline().nowNanos();
    JobChecker.Kind kind = JobChecker.Kind.valueOf(job.record().payload().toStringUtf8());
    boolean hangs = first && kind == JobChecker.Kind.HANGS_ONCE;
    if (!hangs) {
      after(
          random.nextLong(random.nextInt(4) == 0 ? 900 : 100) * MILLIS,
          () -> {
            if (kind == JobChecker.Kind.CRASHES) {
              kill();
            } else if (first && kind == JobChecker.Kind.FAILS_ONCE) {
              finish(attempt, "an exception");
            } else {
              complete(attempt);
            }
          });
    }
    // A handler ignores the interrupt, and one that hangs wakes up soon after it.
    return () -> {
      running.remove(attempt);
      if (world.timeline().nowNanos() - startNanos >= JobChecker.SETTINGS.timeout().toNanos()) {
        checker.onFailure(job.key().id());
      }
      if (hangs) {
        after(random.nextLong(500) * MILLIS, () -> complete(attempt));
      }
    };
  }

  @Override
  public SuspectSlot suspectSlot() {
    return suspectSlot;
  }

  private void complete(Attempt attempt) {
    String id = attempt.job().key().id();
    List<Command> ops = new ArrayList<>();
    ops.add(
        Writes.add(Operations.bytes(JobChecker.EFFECT + id), 1, Long.MIN_VALUE, Long.MAX_VALUE, 0)
            .message());
    ops.addAll(attempt.completion());
    var _ =
        send(new KvRequest.Txn(ops))
            .thenAccept(answer -> {
              if (answer instanceof KvAnswer.Committed done) {
                done.results().stream()
                    .limit(1)
                    .forEach(add -> world.check(() -> checker.onEffect(id, add.getNumber())));
                attempt.markCompleted();
              }
              finish(attempt, attempt.isCompleted() ? null : "the commit has failed");
            });
  }

  private void finish(Attempt attempt, @Nullable String error) {
    if (running.remove(attempt) && error != null) {
      checker.onFailure(attempt.job().key().id());
    }
    attempt.finish(error);
  }
}
