package dev.flotilla.simulation.world;

import dev.flotilla.client.routing.Layout;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.client.v1.Members;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.apply.ApplyExecutor;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.SeededStreams;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.env.Transport;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.log.BackgroundWork;
import dev.flotilla.raft.node.NodeRuntime;
import dev.flotilla.raft.recovery.NodeRecovery;
import dev.flotilla.raft.replica.ReplicaView;
import dev.flotilla.raft.transport.CurrentMembers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated machine, whose disk and clocks outlive the node processes that run on it. The node's
 * threads run in passes: each pass is one iteration of a thread's loop, executed as a single
 * simulation event.
 */
public final class Host {
  /** The name of the thread that runs the node's event loop. */
  public static final String LOOP = "loop";

  /** The size of one percent of a disk that is shared with other programs. */
  private static final long DISK_PERCENT_BYTES = 1L << 30;

  /**
   * The spacing that keeps the random stream ids of a node's apply threads distinct from each other
   * and from all other streams.
   */
  private static final long APPLIER_STREAM_STEP = 1L << 40;

  /** A running node process, identified by the host's start count when it started. */
  private record NodeProcess(
      int startNumber,
      NodeEnvironment environment,
      NodeRuntime runtime,
      SimulatedTransport transport,
      List<SimulatedThread> threads) {}

  /** The exit code and reason of a process that exited without being killed. */
  public record Exit(int code, String reason) {}

  /**
   * The whole simulation. Its {@code plan()} is the cluster's configuration, and its {@code
   * observer()} checks invariants as events occur.
   */
  private final World world;

  private final int id;
  private final SimulatedDisk disk = new SimulatedDisk();
  private final HostDiskFaults diskFaults = new HostDiskFaults(this);

  /**
   * The faults that affect only health monitoring and replica placement, such as late status
   * reports.
   */
  private final HostHealthFaults healthFaults = new HostHealthFaults();

  /**
   * Holds back some of the balancers' cache validation requests (roll calls), so that they arrive
   * in the middle of a pass, as they can on a real node's network threads.
   */
  final DelayedRollCalls delayedRollCalls;

  private final HostClock clock;
  private final HostReplicas replicas;
  private @Nullable RouterProcess router;
  private @Nullable NodeProcess process;
  private int startCount;
  private long pausedUntilNanos;
  private long startedNanos;
  private boolean off;
  private @Nullable Exit exit;
  private boolean powerCut;
  private boolean storageFailed;
  private boolean spaceLimited;
  private long minFreeBytes = Long.MAX_VALUE;
  private boolean damaged;
  private boolean isInPass;

  Host(World world, int id, HostClock clock, World.StateMachineFactory machines) {
    this.world = world;
    this.id = id;
    this.clock = clock;
    this.delayedRollCalls = new DelayedRollCalls(world, id);
    this.replicas = new HostReplicas(world, this, machines);
    this.off = id > world.topology().initialNodes();
    disk.setFaults(diskFaults);
  }

  public int id() {
    return id;
  }

  /** Returns the groups that have a replica on this host, even while the node is down. */
  public List<Integer> groups() {
    return world.groupsOf(id);
  }

  public boolean isUp() {
    return process != null;
  }

  public HostClock clock() {
    return clock;
  }

  public HostDiskFaults diskFaults() {
    return diskFaults;
  }

  public HostHealthFaults healthFaults() {
    return healthFaults;
  }

  /** Returns whether the machine has not joined the cluster yet or has been destroyed. */
  public boolean isOff() {
    return off;
  }

  public boolean isDestroyed() {
    return off && startCount > 0;
  }

  /** Starts a machine that has never run. */
  public void join() {
    off = isDestroyed();
    start();
  }

  /** Destroys the machine permanently, without notifying its peers. */
  public void destroy() {
    off = true;
    losePower(/* silently= */ true);
  }

  /** Returns the time since the node started, or 0 while it is down. */
  public long uptimeNanos() {
    return process == null ? 0 : world.timeline().nowNanos() - startedNanos;
  }

  public boolean isPaused() {
    return pausedUntilNanos > world.timeline().nowNanos();
  }

  /** Returns whether one of the node's threads is running. */
  public boolean isInPass() {
    return isInPass;
  }

  public int startCount() {
    return startCount;
  }

  public SimulatedDisk disk() {
    return disk;
  }

  /** Returns the current state of a replica, or null if the node is down. */
  public @Nullable ReplicaView view(int group) {
    return process == null ? null : process.runtime().loop().view(group);
  }

  public @Nullable CoreStatus status(int group) {
    ReplicaView view = view(group);
    return view == null ? null : view.status();
  }

  public @Nullable StateMachine stateMachine(int group) {
    return view(group) == null ? null : replicas.stateMachine(group);
  }

  public HostReplicas replicas() {
    return replicas;
  }

  /**
   * Creates a router, which sends the node's own requests to the groups' leaders, from a layout
   * (slot table and group members). The router lives as long as the running process.
   */
  public RouterProcess openRouter(Layout layout) {
    router =
        new RouterProcess(
            world, id, layout, clock::nanoTime, world.randomStream(20_000 + id, startCount));
    return router;
  }

  /** Returns the router, or null if the node is down or the cluster has no metadata group. */
  public @Nullable RouterProcess router() {
    return router;
  }

  public NodeRuntime runtime() {
    return running().runtime();
  }

  public NodeEnvironment environment() {
    return running().environment();
  }

  private NodeProcess running() {
    if (process == null) {
      throw new IllegalStateException("node " + id + " is down");
    }
    return process;
  }

  /** Returns why the last process exited, or null if it was killed or is still running. */
  public @Nullable Exit exit() {
    return exit;
  }

  /** Returns whether an I/O error was injected since the last start, or disk space is limited. */
  public boolean hasStorageFault() {
    return storageFailed || spaceLimited;
  }

  /** Returns whether the node has lost or corrupt data and has not rejoined its groups yet. */
  public boolean isDamaged() {
    return damaged;
  }

  public void setDamaged(boolean damaged) {
    this.damaged = damaged;
  }

  void recordStorageFailure() {
    storageFailed = true;
  }

  public World world() {
    return world;
  }

  long pausedUntilNanos() {
    return pausedUntilNanos;
  }

  /**
   * Runs the action after the simulated time that the current pass has spent on disk operations,
   * unless the process has died by then.
   */
  void afterDiskDelay(int startNumber, Runnable action) {
    long waited = clock.diskDelayNanos();
    if (waited == 0) {
      action.run();
      return;
    }
    world
        .timeline()
        .after(
            waited,
            () -> {
              if (isRunning(startNumber)) {
                action.run();
              }
            });
  }

  boolean isRunning(int startNumber) {
    return process != null && process.startNumber() == startNumber && !powerCut;
  }

  Transport.@Nullable Receiver receiver() {
    return process == null ? null : process.transport().receiver();
  }

  /**
   * Reports the committed, non-joint ("settled") memberships of the groups that this node leads, as
   * a real node does to the metadata group.
   */
  void reportMembers(BiConsumer<Integer, Members> listener) {
    if (process != null) {
      var _ =
          process
              .runtime()
              .status(/* stateHash= */ false)
              .thenAccept(status -> {
                for (ReplicaStatus replica : status.getReplicasList()) {
                  if (replica.getRole() == Role.ROLE_LEADER && replica.getMembershipSettled()) {
                    listener.accept(replica.getGroup(), CurrentMembers.of(id, replica));
                  }
                }
              });
    }
  }

  /** Suspends the whole process, as SIGSTOP does. */
  public void pause(long nanos) {
    pausedUntilNanos = Math.max(pausedUntilNanos, world.timeline().nowNanos() + nanos);
  }

  /** Limits the disk's free space. A negative value removes the limit. */
  public void setFreeBytes(long bytes) {
    disk.setQuotaBytes(Long.MAX_VALUE);
    spaceLimited = bytes >= 0;
    if (spaceLimited) {
      minFreeBytes = Math.min(minFreeBytes, bytes);
      long used = Long.MAX_VALUE - disk.usableBytes();
      disk.setQuotaBytes(used + bytes);
    } else if (healthFaults.usedDiskPercent() > 0) {
      disk.setQuotaBytes((100 - healthFaults.usedDiskPercent()) * DISK_PERCENT_BYTES);
    }
    boolean shared = !spaceLimited && healthFaults.usedDiskPercent() > 0;
    disk.setTotalBytes(shared ? 100 * DISK_PERCENT_BYTES : 0);
  }

  /** Returns the lowest limit that {@link #setFreeBytes} has set in this run. */
  public long minFreeBytes() {
    return minFreeBytes;
  }

  /** Simulates other programs using part of a large disk. The node still has space to write. */
  public void setUsedDiskPercent(int percent) {
    healthFaults.setUsedDiskPercent(percent);
    setFreeBytes(-1);
  }

  /** Ends all faults, and starts the node if it is down. */
  public void heal() {
    diskFaults.heal();
    healthFaults.heal();
    setFreeBytes(-1);
    pausedUntilNanos = Math.min(pausedUntilNanos, world.timeline().nowNanos());
    if (process == null) {
      start();
    } else {
      process.threads().forEach(SimulatedThread::wake);
    }
  }

  /** Starts the node. If that fails, tries again later. */
  public void start() {
    if (process != null || off) {
      return;
    }
    int startNumber = ++startCount;
    startedNanos = world.timeline().nowNanos();
    powerCut = false;
    storageFailed = false;
    exit = null;
    SimulatedTransport transport = new SimulatedTransport(world, this, startNumber);

    NodeEnvironment environment =
        new NodeEnvironment(
            clock,
            disk,
            transport,
            new SeededStreams(world.random().longAt(id, startNumber) ^ startCount));
    NodeRuntime runtime;
    try {
      runtime =
          NodeRecovery.recover(
              world.plan().nodeOptions(id),
              environment,
              replicas.specsForStart(),
              (code, reason, cause) -> exit = new Exit(code, reason + ": " + cause),
              BackgroundWork.INLINE);
    } catch (HostDiskFaults.PowerCut e) {
      clock.takeDiskDelayNanos();
      world.trace().message(id, "power cut while starting");
      startLater();
      return;
    } catch (IOException | RuntimeException e) {
      clock.takeDiskDelayNanos();
      world.observer().onEnded(this, "could not start: " + e);
      disk.kill();
      if (damaged && !hasStorageFault()) {
        wipe(); // as the manual advises operators to do
      }
      startLater();
      return;
    }
    long from = world.timeline().nowNanos() + clock.takeDiskDelayNanos();
    SimulatedThread loop =
        new SimulatedThread(this, LOOP, id * 10L + 1, from, runtime.loop()::pass);
    SimulatedThread snapshots =
        new SimulatedThread(this, "snapshots", id * 10L + 3, from, runtime.snapshots()::pass);
    runtime.loop().setWakeUp(loop::wake);
    runtime.snapshots().onWork(snapshots::wake);
    List<SimulatedThread> threads = new ArrayList<>(List.of(loop));
    for (ApplyExecutor.Worker worker : runtime.applier().workers()) {
      long stream = id * 10L + 2 + (threads.size() - 1) * APPLIER_STREAM_STEP;
      threads.add(new SimulatedThread(this, "applier", stream, from, worker::pass));
      worker.onWork(threads.getLast()::wake);
    }
    threads.add(snapshots);
    process = new NodeProcess(startNumber, environment, runtime, transport, threads);
    replicas.onRecovered(runtime);
    world.trace().event(id, "start", startNumber, 0, 0);
    withoutDiskFaults(() -> world.observer().onStarted(this));
    transport.start(runtime.receiver());
    world.notifyConnected(this);
    threads.forEach(SimulatedThread::wake);
  }

  private void startLater() {
    world.afterMillis(world.plan().restartMillis(), this::start);
  }

  /** Kills the process. All written data survives, even if it was not synced. */
  public void kill() {
    disk.kill();
    end("killed", /* notifyPeers= */ true);
  }

  /**
   * Cuts the power. A random part of the unsynced data survives.
   *
   * @param silently if true, peers are not notified of closed connections
   */
  public void losePower(boolean silently) {
    crashDisk();
    end("power loss", !silently);
  }

  /** Kills the process and deletes all data of the machine. */
  public void wipe() {
    kill();
    setFreeBytes(-1);
    damaged = true;
    replicas.onDiskLost();
    changeDisk(() -> {
      for (String name : disk.list("")) {
        disk.deleteRecursively(name);
      }
      disk.syncDirectory("");
    });
    world.trace().message(id, "wipe");
  }

  /**
   * Kills the process and flips a bit of a file.
   *
   * @param randomBits a random number that selects the file, the byte and the bit
   */
  public void flipBit(long randomBits) {
    // Skip the WAL unless it is sealed (a later record proves each record durable). Recovery would
    // mistake damage in an unsealed tail for a torn write, and silently drop the tail.
    boolean sealed = process != null && process.runtime().loop().isLogSealed();
    kill();
    changeDisk(this::syncAllFiles);
    List<Map.Entry<String, Long>> files =
        disk.files().entrySet().stream()
            .filter(file -> file.getValue() > 0)
            .filter(file -> sealed || !file.getKey().startsWith("wal/"))
            .toList();
    if (files.isEmpty()) {
      return;
    }
    Map.Entry<String, Long> file =
        files.get((int) DeterministicRandom.below(randomBits, files.size()));
    long at = DeterministicRandom.below(DeterministicRandom.next(randomBits), file.getValue());
    damaged = true;
    changeDisk(() ->
        disk.flipBit(file.getKey(), at, (int) DeterministicRandom.below(randomBits >>> 7, 8)));
    world.trace().event(id, "bit flipped in " + file.getKey(), at, file.getValue(), 0);
  }

  /** Syncs all files. On a real machine, background write-back happens long before bit rot. */
  private void syncAllFiles() throws IOException {
    for (String path : disk.files().keySet()) {
      try (DiskFile file = disk.open(path, Disk.OpenMode.READ_WRITE)) {
        file.sync();
      }
    }
  }

  private interface DiskChange {
    void run() throws IOException;
  }

  private void changeDisk(DiskChange change) {
    withoutDiskFaults(() -> {
      try {
        change.run();
      } catch (IOException e) {
        throw new IllegalStateException("changing a simulated disk", e);
      }
    });
  }

  private void crashDisk() {
    SplittableRandom random = world.randomStream(id * 1_000L + 7, startCount);
    disk.setTearWholeSectors(random.nextBoolean());
    disk.crash(random);
  }

  void losePowerDuringIo() {
    powerCut = true;
    crashDisk();
  }

  private void end(String reason, boolean notifyPeers) {
    NodeProcess stopped = process;
    if (stopped == null) {
      return;
    }
    process = null;
    pausedUntilNanos = 0;
    if (router != null) {
      router.end();
      router = null;
    }
    stopped.threads().forEach(SimulatedThread::end);
    world.trace().event(id, reason, stopped.startNumber(), 0, 0);
    world.observer().onEnded(this, reason);
    if (notifyPeers) {
      world.notifyDisconnected(this);
    }
  }

  /** Runs a pass of a thread and checks the result. */
  long runPass(String thread, LongSupplier pass) {
    long delay;
    isInPass = true;
    try {
      delay = pass.getAsLong();
    } catch (HostDiskFaults.PowerCut e) {
      delay = Long.MAX_VALUE;
    } finally {
      isInPass = false;
    }
    if (powerCut) {
      exit = null; // the node may have treated the power cut as an error
      end("power cut inside a pass", /* notifyPeers= */ true);
      startLater();
      return Long.MAX_VALUE;
    }
    Exit exited = exit;
    if (exited != null) {
      disk.kill();
      end("exit " + exited.code() + ", " + exited.reason(), /* notifyPeers= */ true);
      startLater();
      return Long.MAX_VALUE;
    }
    withoutDiskFaults(() -> world.observer().afterPass(this, thread));
    return delay;
  }

  /**
   * Runs an invariant check, or the simulator's own work on the disk, without disk faults. A
   * violation is recorded instead of being thrown into the node's code.
   */
  public void withoutDiskFaults(Runnable check) {
    diskFaults.setSuspended(true);
    try {
      world.check(check);
    } finally {
      diskFaults.setSuspended(false);
    }
  }
}
