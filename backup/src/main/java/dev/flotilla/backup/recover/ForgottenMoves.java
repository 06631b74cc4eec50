package dev.flotilla.backup.recover;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.control.v1.GroupSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Repairs a metadata group ({@code meta}) that is available, but was bootstrapped again without its
 * data. Its first leader took the cluster state from a node's cached copy, which lacks the moves
 * (slot migrations) that were still copying. The groups still wait for those moves, and reject all
 * later ones.
 */
final class ForgottenMoves implements RecoveryPlan {
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final int MAX_LOOKS = 10;
  private static final int MAX_PASSES = 1_500;

  /**
   * The correction derived from the groups' reports, and the metadata state whose table and moves
   * were unchanged while the reports were collected.
   */
  private record Look(ClusterState state, TableCorrection.Result corrected) {
    boolean isWrong() {
      return corrected.forgotten() > 0
          || !corrected.reassigned().isEmpty()
          || !corrected.table().getGroupEpochsList().equals(state.table().getGroupEpochsList());
    }
  }

  private final RecoveryPorts ports;
  private final Look first;

  private ForgottenMoves(RecoveryPorts ports, Look first) {
    this.ports = ports;
    this.first = first;
  }

  /**
   * Returns a repair plan, or empty if the metadata and the groups agree or cannot currently be
   * compared.
   */
  static Optional<RecoveryPlan> find(RecoveryPorts ports) throws IOException {
    for (int i = 0; i < MAX_LOOKS; i++) {
      Optional<Look> look = look(ports);
      if (look.isPresent()) {
        return look.filter(Look::isWrong).map(wrong -> new ForgottenMoves(ports, wrong));
      }
      ports.pause(PAUSE);
    }
    return Optional.empty();
  }

  /**
   * Compares the metadata with the groups. Returns empty if a group has no leader, or a move
   * progressed during the comparison.
   */
  private static Optional<Look> look(RecoveryPorts ports) throws IOException {
    ClusterState state = ports.readMeta();
    ClusterSurvey survey = ClusterSurvey.take(ports, List.of());
    List<SlotClaims> claims = new ArrayList<>();
    for (GroupSpec group : MetaFirstState.shardedGroups(state)) {
      Optional<Integer> leader = GroupStanding.of(survey, group.getId()).leader();
      if (leader.isEmpty()) {
        return Optional.empty();
      }
      int id = group.getId();
      claims.add(SlotClaims.of(id, true, ports.slots(survey.address(leader.get()), id)));
    }
    ClusterState after = ports.readMeta();
    if (!after.moves().equals(state.moves()) || !after.table().equals(state.table())) {
      return Optional.empty();
    }
    long epoch = state.table().getEpoch();
    for (SlotClaims group : claims) {
      epoch = Math.max(epoch, group.report().getEpoch());
    }
    // Skip many epochs, because a client may have seen a newer slot table from the lost metadata
    // group than any group has.
    return Optional.of(new Look(state, TableCorrection.of(state, claims, epoch + (1 << 20))));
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
  public List<String> carryOut() throws IOException {
    Optional<Look> look = Optional.of(first);
    for (int pass = 0; pass < MAX_PASSES; pass++) {
      if (look.isPresent()) {
        if (!look.get().isWrong()) {
          return List.of("meta agrees with the groups again.");
        }
        var _ = ports.commit(MetaChanges.correct(look.get().state(), look.get().corrected()));
      }
      ports.pause(PAUSE);
      look = look(ports);
    }
    throw new RecoveryRefused(
        "meta and the groups still disagree.", "See flotilla status, and repeat the command.");
  }
}
