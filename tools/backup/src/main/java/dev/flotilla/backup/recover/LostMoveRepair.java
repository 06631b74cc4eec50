package dev.flotilla.backup.recover;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.control.v1.GroupSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Repairs a metadata group that is available, but was bootstrapped again without its data. Its
 * first leader took the cluster state from a node's cached copy, which lacks the moves that were
 * still copying. The groups still wait for those moves, and reject all later ones.
 */
final class LostMoveRepair implements RecoveryPlan {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final int MAX_COMPARE_ATTEMPTS = 10;
  private static final int MAX_PASSES = 1_500;

  /**
   * The correction derived from the groups' reports, and the metadata state whose slot table and
   * moves were unchanged while the reports were collected.
   */
  private record Comparison(ClusterState state, TableCorrection.Result corrected) {
    /** Returns whether the metadata lacks an unfinished move, or has a wrong owner or epoch. */
    boolean needsRepair() {
      return corrected.unrecordedMoves() > 0
          || !corrected.reassigned().isEmpty()
          || !corrected
              .table()
              .getGroupEpochsList()
              .equals(state.slotTableRecord().getGroupEpochsList());
    }
  }

  private final RecoveryPorts ports;

  private final Comparison initial;

  private LostMoveRepair(RecoveryPorts ports, Comparison initial) {
    this.ports = ports;
    this.initial = initial;
  }

  /** Returns empty if the metadata and the groups agree, or cannot currently be compared. */
  static Optional<RecoveryPlan> find(RecoveryPorts ports) throws IOException {
    for (int i = 0; i < MAX_COMPARE_ATTEMPTS; i++) {
      Optional<Comparison> comparison = compare(ports);
      if (comparison.isPresent()) {
        return comparison
            .filter(Comparison::needsRepair)
            .map(mismatch -> new LostMoveRepair(ports, mismatch));
      }
      ports.pause(POLL_INTERVAL);
    }
    return Optional.empty();
  }

  /** Returns empty if a sharded group has no leader, or a move progressed meanwhile. */
  private static Optional<Comparison> compare(RecoveryPorts ports) throws IOException {
    ClusterState state = ports.readMeta();
    ClusterSurvey survey = ClusterSurvey.collect(ports, List.of());
    List<ReportedSlots> ownerships = new ArrayList<>();
    for (GroupSpec group : MetaInitialState.shardedGroups(state)) {
      Optional<Integer> leader = QuorumStatus.of(survey, group.getId()).leader();
      if (leader.isEmpty()) {
        return Optional.empty();
      }
      int id = group.getId();
      ownerships.add(
          ReportedSlots.of(
              id, /* hasLeader= */ true, ports.readSlots(survey.address(leader.get()), id)));
    }
    ClusterState after = ports.readMeta();
    if (!after.slotMoves().equals(state.slotMoves())
        || !after.slotTableRecord().equals(state.slotTableRecord())) {
      return Optional.empty();
    }
    long epoch = state.slotTableRecord().getEpoch();
    for (ReportedSlots group : ownerships) {
      epoch = Math.max(epoch, group.report().getEpoch());
    }
    // The corrected table's epoch (version) must exceed that of every table that a client has. The
    // lost metadata group may have published epochs that no group has seen, so add a wide margin.
    return Optional.of(
        new Comparison(state, TableCorrection.of(state, ownerships, epoch + (1 << 20))));
  }

  @Override
  public List<String> describe() {
    return List.of(
        "meta has a majority, but has forgotten moves that the groups have started or finished.",
        "Its table is corrected from the groups, and the open moves are finished or aborted.",
        "No replica is stopped, and no write is lost.");
  }

  /**
   * Applies corrections until none is needed. Several passes may be required, because the metadata
   * holds only one move record per source group.
   */
  @Override
  public List<String> execute() throws IOException {
    Optional<Comparison> comparison = Optional.of(initial);
    for (int pass = 0; pass < MAX_PASSES; pass++) {
      if (comparison.isPresent()) {
        if (!comparison.get().needsRepair()) {
          return List.of("meta agrees with the groups again.");
        }
        var _ =
            ports.commit(
                MetaChanges.correct(comparison.get().state(), comparison.get().corrected()));
      }
      ports.pause(POLL_INTERVAL);
      comparison = compare(ports);
    }
    throw new RecoveryRefused(
        "meta and the groups still disagree.", "See flotilla status, and repeat the command.");
  }
}
