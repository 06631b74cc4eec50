package dev.flotilla.simulation.backup;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.service.ArchiveService;
import dev.flotilla.backup.service.ServiceSettings;
import dev.flotilla.backup.service.ServiceTask;
import dev.flotilla.backup.storage.MemoryTarget;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.simulation.check.CommandChecker;
import dev.flotilla.simulation.check.MetadataChecker;
import dev.flotilla.simulation.control.SimulatedControlPlane;
import dev.flotilla.simulation.redis.RedisWorkload;
import dev.flotilla.simulation.workload.TxnWorkload;
import dev.flotilla.simulation.workload.WriteChain;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the agent (the production backup service of {@code backup run}) in a simulation, and checks
 * its backups. The agent stores backups, logs and consistent cuts (one log position per group) in a
 * target, its storage location. Restores are checked against the numbered sequential writes of a
 * {@link WriteChain}.
 */
public final class SimulatedBackups {
  private static final long RESTART_NANOS = 300_000_000L;

  /**
   * The time limit for the archive (the target's contents) to catch up once the cluster has
   * converged, that is, recovered from all injected faults.
   */
  private static final long CATCH_UP_NANOS = 15_000_000_000L;

  private static final long POLL_NANOS = 100_000_000L;

  private final World world;
  private final WriteChain sequentialWriter;
  private final @Nullable TxnWorkload transactions;
  private final @Nullable RedisWorkload redis;
  private final CommittedLogs logs = new CommittedLogs();

  /** The agent's access to the simulated cluster, which also records the cuts that were taken. */
  private final SimulatedSource source;

  private final AgentClock clock;

  /**
   * An in-memory target that injects faults, and checks that each write leaves the backups
   * complete.
   */
  private final CheckedTarget target;

  /** Checks the recovery of a group from a single surviving replica. */
  private final RecoveryCheck recovery;

  private final ServiceSettings settings;
  private final SplittableRandom random;

  /** The agent's local disk, which buffers log entries until they are uploaded. */
  private MemoryTarget spool = new MemoryTarget();

  /** The agent's periodic tasks, or an empty list while the agent is down. */
  private List<ServiceTask> tasks = List.of();

  /**
   * The time at which each task is due. While the agent is down, the only element is its restart
   * time.
   */
  private long[] dueNanos = {RESTART_NANOS};

  /**
   * Creates the agent's environment.
   *
   * @param transactions the transactional clients, or null if there are none
   * @param redis the Redis clients, or null if there are none
   */
  public SimulatedBackups(
      World world,
      SimulatedControlPlane controlPlane,
      MetadataChecker metaChecker,
      @Nullable TxnWorkload transactions,
      @Nullable RedisWorkload redis) {
    this.redis = redis;
    this.transactions = transactions;
    this.world = world;
    this.sequentialWriter = new WriteChain(world);
    // BackupNodes runs the nodes' side of a backup: serving checkpoints and taking cuts.
    this.source =
        new SimulatedSource(
            world,
            controlPlane,
            metaChecker,
            new BackupNodes(world, controlPlane, sequentialWriter));
    this.clock = new AgentClock(world);
    this.target = new CheckedTarget(world, this::checkRetention);
    this.recovery = new RecoveryCheck(world, sequentialWriter);
    // The arbitrary id keeps this generator independent of the simulation's others.
    this.random = world.randomStream(22_004, /* sequence= */ 0);
    // Arguments: backup interval, retention, cut interval, pruning interval, spool size, and
    // whether a backup verifies the objects that it shares with earlier ones.
    this.settings =
        new ServiceSettings(
            Duration.ofMillis(1_500 + random.nextInt(3_000)),
            Duration.ofMillis(1_500L << random.nextInt(4)),
            Duration.ofMillis(400 + random.nextInt(400)),
            Duration.ofSeconds(1),
            8L << 10 << random.nextInt(8),
            random.nextBoolean());
  }

  public WriteChain sequentialWriter() {
    return sequentialWriter;
  }

  public AgentClock clock() {
    return clock;
  }

  /**
   * Checks that a deleted backup was older than the retention period. This is required as long as
   * either the agent's clock or all nodes' clocks are correct.
   */
  private void checkRetention(String backup) {
    if (clock.hasJumped() && world.hosts().stream().anyMatch(host -> host.clock().hasJumped())) {
      return;
    }
    long cutMillis = ObjectNames.millisOf(backup);
    // The agent deletes a backup only if it is old by both the agent's clock and the metadata
    // group's replicated clock. If the former has jumped, only the latter protects the backup. That
    // clock may have lagged when it timestamped the backup, which then looks older than it is, so
    // allow an earlier deletion.
    long retentionNanos = Objects.requireNonNull(settings.retention()).toNanos();
    long slackNanos = clock.hasJumped() ? retentionNanos / 2 : 0;
    long retentionStartNanos = world.timeline().nowNanos() - retentionNanos + slackNanos;
    source.cuts().stream()
        .filter(cut -> cut.cut().getLabelMillis() == cutMillis)
        .findFirst()
        .filter(cut -> cut.beganNanos() > retentionStartNanos)
        .ifPresent(_ -> {
          throw new Violation("one wrong clock deletes no young backup", backup);
        });
  }

  public CheckedTarget target() {
    return target;
  }

  public RecoveryCheck recovery() {
    return recovery;
  }

  /** Makes the agent's first task, which takes a cut and archives the logs, due immediately. */
  public void requestCut() {
    dueNanos[0] = 0;
  }

  /**
   * Wraps a group's checker so that the applied entries are also recorded for the restore checks.
   */
  public CommandChecker withRecording(int group, CommandChecker checker) {
    return logs.withRecording(group, checker);
  }

  /**
   * Runs the agent and the cluster until the given time. A task that has started by then runs to
   * completion.
   *
   * @param runCluster runs only the cluster until a given time
   */
  public void runUntil(long untilNanos, LongConsumer runCluster) {
    while (world.violation() == null && world.timeline().nowNanos() < untilNanos) {
      int next = 0;
      for (int i = 1; i < dueNanos.length; i++) {
        next = dueNanos[i] < dueNanos[next] ? i : next;
      }
      runCluster.accept(Math.min(untilNanos, dueNanos[next]));
      if (world.violation() == null && dueNanos[next] <= untilNanos) {
        runTask(next);
      }
    }
  }

  private void runTask(int task) {
    try {
      if (tasks.isEmpty()) {
        start();
      } else {
        long pauseNanos = tasks.get(task).step().toNanos();
        dueNanos[task] = world.timeline().nowNanos() + Math.max(1, pauseNanos);
      }
    } catch (IOException e) {
      if (!tasks.isEmpty()) {
        throw new Violation("the backup service outlasts faults", e.toString(), e);
      }
      restartLater();
    } catch (CheckedTarget.AgentKilled _) {
      world.coverage().hit(CoverageMark.AGENT_KILLED);
      spool = random.nextBoolean() ? spool : new MemoryTarget();
      restartLater();
    }
  }

  /** Starts the agent, whose {@link WriterSession} is its lease on writing to the archive. */
  private void start() throws IOException {
    Archive archive = new Archive(new ObjectStore(target, null), OrderedExecutor.SERIAL);
    tasks =
        new ArchiveService(
                WriterSession.open(source, archive, "agent", clock),
                OrderedExecutor.SERIAL,
                spool,
                settings,
                clock,
                ProgressMeter.silent(),
                line -> {
                  world.trace().message(0, line);
                  world.coverage().hitIf(line.contains("has a gap"), CoverageMark.GAP_IN_ARCHIVE);
                })
            .tasks();
    dueNanos = new long[tasks.size()];
  }

  private void restartLater() {
    tasks = List.of();
    dueNanos = new long[] {world.timeline().nowNanos() + RESTART_NANOS};
  }

  /**
   * Waits for the archive to catch up, and then restores and checks each cut. Must be called after
   * the cluster has converged.
   */
  public void check(LongConsumer runCluster) {
    long beganNanos = world.timeline().nowNanos();
    try {
      while (world.violation() == null && !hasCaughtUp()) {
        if (world.timeline().nowNanos() - beganNanos > CATCH_UP_NANOS) {
          throw new Violation("the archive catches up in time", source.cuts().size() + " cuts");
        }
        runUntil(world.timeline().nowNanos() + POLL_NANOS, runCluster);
      }
      if (world.violation() == null) {
        new RestoreCheck(
                world, target.archive(), logs, sequentialWriter.writes(), transactions, redis)
            .check(source.cuts());
      }
    } catch (IOException e) {
      throw new Violation("every cut can be restored", e.toString(), e);
    }
  }

  /**
   * Returns whether any generation (history of the cluster between restores) in the archive can
   * restore a cut that began after the last write.
   */
  private boolean hasCaughtUp() throws IOException {
    long lastNanos = sequentialWriter.writes().getLast().ackedNanos();
    long newestMillis =
        target.archive().generations().stream().mapToLong(Generation::newestMillis).max().orElse(0);
    return source.cuts().stream()
        .anyMatch(it -> it.beganNanos() > lastNanos && it.cut().getLabelMillis() == newestMillis);
  }
}
