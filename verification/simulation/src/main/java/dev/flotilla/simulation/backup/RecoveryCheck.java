package dev.flotilla.simulation.backup;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.recover.LogSource;
import dev.flotilla.backup.recover.SurvivorLog;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Role;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.replica.ReplicaCopies;
import dev.flotilla.simulation.workload.WriteChain;
import dev.flotilla.simulation.workload.WriteChain.Write;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Checks disaster recovery from a single surviving replica. Stops all other nodes of a group just
 * after a write is acknowledged, before the followers learn of the commit, and requires that the
 * state recovered from a follower that stored the entry contains the write. The recovered state is
 * only inspected, not installed: the stopped nodes restart, and the simulation continues with the
 * original group.
 */
public final class RecoveryCheck {
  /** The simulation run, whose coverage marks count the noteworthy situations that it reaches. */
  private final World world;

  private final List<Consumer<List<Host>>> scheduledChecks = new ArrayList<>();

  /**
   * Creates a check that observes a {@link WriteChain}, a simulated client that makes sequential
   * writes. {@link ChainReader} looks those up in a state machine.
   */
  RecoveryCheck(World world, WriteChain sequentialWriter) {
    this.world = world;
    sequentialWriter.onAcked(this::onWriteAcked);
  }

  /**
   * Schedules the check for the next acknowledged write.
   *
   * @param stopNodes stops the given nodes
   */
  public void atNextWrite(Consumer<List<Host>> stopNodes) {
    scheduledChecks.add(stopNodes);
  }

  private void onWriteAcked(Write write, int group) {
    CoreStatus leader = scheduledChecks.isEmpty() ? null : world.leaderStatus(group);
    if (leader == null) {
      return;
    }
    List<Host> hosts = world.hostsOf(group).stream().map(world::host).toList();
    for (Host host : hosts) {
      CoreStatus status = host.status(group);
      if (status != null
          && status.role() == Role.FOLLOWER
          && status.lastTerm() == leader.term()
          && status.durableIndex() >= leader.commitIndex()) {
        scheduledChecks
            .removeFirst()
            .accept(hosts.stream().filter(other -> !other.equals(host)).toList());
        // Copy the survivor's state and log. The RouterProcess runs their replay as a task of the
        // survivor's simulated process.
        RouterProcess process = Objects.requireNonNull(host.router());
        var _ =
            host.runtime()
                .copyReplica(group, /* stateOnly= */ false)
                .thenAccept(copy ->
                    process.execute(
                        () -> host.withoutDiskFaults(() -> recover(host, copy, write))));
        return;
      }
    }
  }

  private void recover(Host survivor, ReplicaCopy copy, Write write) {
    ReplicaCopies files = new ReplicaCopies(survivor.disk());
    LogSource log =
        new SurvivorLog(
            "n" + survivor.id(),
            copy,
            request -> files.read(request.getFolder(), request.getFile(), request.getOffset()));
    GroupSpec group =
        GroupSpec.newBuilder()
            .setId(copy.getGroup())
            .setName("g" + copy.getGroup())
            .setKind(write.isInEtcdKeyspace() ? GroupKind.GROUP_KIND_MVCC : GroupKind.GROUP_KIND_KV)
            .build();
    try (Replay replay =
        log.replay(group, Workspace.inMemory(new SimulatedDisk()), ProgressMeter.silent())) {
      // The result is empty if the group does not serve the key's slot.
      if (!ChainReader.contains(replay.machine(), write).orElse(true)) {
        throw new Violation(
            "a recovery keeps what the survivor has acknowledged",
            "%s of g%d lacks %s".formatted(log.description(), copy.getGroup(), write));
      }
      world.coverage().hit(CoverageMark.SURVIVOR_RECOVERED);
      world
          .coverage()
          .hitIf(
              log.committed().getIndex() < log.end().getIndex(),
              CoverageMark.UNCOMMITTED_ENTRY_RECOVERED);
      files.drop(copy.getFolder());
    } catch (IOException e) {
      throw new Violation("a survivor's copy can be replayed", e.toString(), e);
    }
  }
}
