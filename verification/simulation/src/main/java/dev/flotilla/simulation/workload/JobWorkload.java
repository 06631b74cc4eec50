package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.queue.JobRecord;
import dev.flotilla.client.queue.JobState;
import dev.flotilla.client.queue.StoredJob;
import dev.flotilla.client.queue.Transitions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Enqueues jobs together with their orders, while workers are killed, paused and stopped. After the
 * faults, every job must end with its effect or be dead.
 */
final class JobWorkload extends SequentialClient {
  private static final WorkloadPlan PLAN = new WorkloadPlan(1, 60, 1, 50, 0, 0, 0, 0, 0, 1);
  private static final int WORKERS = 3;
  private static final long SUPERVISE_MILLIS = 250;
  private static final long DRAIN_NANOS = TimeUnit.SECONDS.toNanos(40);

  final JobChecker checker;
  private final Transitions transitions = new Transitions(JobChecker.KEYS);
  private final List<WorkerProcess> workers = new ArrayList<>();
  private int jobs;
  private @Nullable Long stoppedNanos;
  private boolean drained;

  JobWorkload(World world) {
    // The arbitrary number selects an independent random stream.
    super(world, PLAN, world.randomStream(27_000, /* sequence= */ 0));
    this.checker = new JobChecker(world);
  }

  @Override
  void begin() {
    if (jobs++ == 0) {
      supervise();
    }
    enqueue(
        switch (jobs % 10) {
          case 3 -> JobChecker.Kind.FAILS_ONCE;
          case 5 -> jobs == 5 ? JobChecker.Kind.CRASHES : JobChecker.Kind.SOUND;
          case 7 -> JobChecker.Kind.HANGS_ONCE;
          case 9 -> JobChecker.Kind.UNREADABLE;
          default -> JobChecker.Kind.SOUND;
        });
    scheduleNext();
  }

  private void enqueue(JobChecker.Kind kind) {
    String id = JobChecker.KEYS.newId(null, world.balancers().getFirst().router().slots(), random);
    long delayMillis = random.nextInt(4) == 0 ? random.nextInt(3_000) : 0;
    long dueMillis = HostClock.wallMillisAt(world.timeline().nowNanos()) + delayMillis;
    String unique =
        kind == JobChecker.Kind.SOUND && random.nextInt(4) == 0 ? "k" + random.nextInt(3) : "";
    Command job =
        transitions.enqueue(
            id,
            new JobRecord(unique, ByteString.copyFromUtf8(kind.name())),
            delayMillis == 0 ? JobState.READY : JobState.DELAYED,
            dueMillis);
    List<Command> ops = new ArrayList<>();
    ops.add(
        Writes.put(
                Operations.bytes(JobChecker.ORDER + id),
                Operations.bytes(kind.name()),
                Conditions.NONE,
                0)
            .message());
    ops.add(
        kind == JobChecker.Kind.UNREADABLE
            ? job.toBuilder().setPut(job.getPut().toBuilder().clearValue()).build()
            : job);
    if (!unique.isEmpty()) {
      ops.add(transitions.reserve(unique, id));
    }
    checker.onEnqueue(id, dueMillis);
    WorkerProcess.call(world, random, new KvRequest.Txn(ops), _ -> {});
  }

  /** Replaces the workers that have ended, and harms one of the others. */
  private void supervise() {
    if (drained) {
      return;
    }
    workers.removeIf(WorkerProcess::isKilled);
    while (workers.size() < WORKERS) {
      workers.add(new WorkerProcess(world, this, checker, random.split()));
    }
    if (hasFaults()) {
      WorkerProcess victim = workers.get(random.nextInt(WORKERS));
      switch (random.nextInt(10)) {
        case 0 -> victim.kill();
        case 1 -> victim.pause(random.nextInt(4_000));
        case 2, 3 -> victim.stop(random.nextInt(100));
        default -> {}
      }
    }
    world.afterMillis(SUPERVISE_MILLIS, this::supervise);
  }

  boolean hasFaults() {
    return stoppedNanos == null;
  }

  List<StoredJob> runningJobs() {
    return workers.stream().flatMap(WorkerProcess::runningJobs).toList();
  }

  @Override
  void stop() {
    super.stop();
    long now = world.timeline().nowNanos();
    stoppedNanos = now;
    busy = true;
    awaitDrained(now + DRAIN_NANOS, List.of());
  }

  /** A scan is no snapshot, but two in a row that find the same revisions are. */
  private void awaitDrained(long deadlineNanos, List<String> before) {
    WorkerProcess.call(
        world,
        random,
        new KvRequest.Scan(JobChecker.ALL_KEYS, 1_000, /* withValues= */ true),
        answer -> {
          SortedMap<String, ByteString> keys = new TreeMap<>();
          List<String> revisions = new ArrayList<>();
          boolean whole = answer instanceof KvAnswer.Keys page && page.next() == null;
          for (KvAnswer.Key key :
              whole ? ((KvAnswer.Keys) answer).keys() : List.<KvAnswer.Key>of()) {
            keys.put(key.name().toStringUtf8(), Objects.requireNonNull(key.value()));
            revisions.add(key.name().toStringUtf8() + "@" + key.revision());
          }
          List<String> unfinished = JobChecker.unfinished(keys);
          if (whole && unfinished.isEmpty() && revisions.equals(before)) {
            checker.checkSnapshot(keys);
            workers.forEach(WorkerProcess::kill);
            drained = true;
            busy = false;
          } else if (world.timeline().nowNanos() > deadlineNanos) {
            throw new Violation(
                "no job is stuck", whole ? unfinished.toString() : answer.toString());
          } else {
            world.afterMillis(2 * SUPERVISE_MILLIS, () -> awaitDrained(deadlineNanos, revisions));
          }
        });
  }
}
