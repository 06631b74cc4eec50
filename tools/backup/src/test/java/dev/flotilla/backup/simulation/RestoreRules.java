package dev.flotilla.backup.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.archive.CutTimes;
import dev.flotilla.backup.archive.DamageFallback;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.ManifestObjects;
import dev.flotilla.backup.archive.RestorableRange;
import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.FakeSource;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.verify.ArchiveVerifier;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks that the reports of {@code list} and {@code verify} match what a restore actually does.
 */
final class RestoreRules {
  private static final RestoreGoal NEWEST = new RestoreGoal.NewestCut();
  private static final Pattern ADVICE =
      Pattern.compile("is whole. Restore it with (?:--generation (\\w+) )?--to ([0-9-]+)");

  private final Set<Situation> reached;

  /** The state hashes by the cut's label. Two histories may use one label. */
  private final Map<Long, Set<Map<Integer, Long>>> states = new HashMap<>();

  /** The objects that were corrupted without a change in size. */
  final Set<String> flipped = new HashSet<>();

  RestoreRules(Set<Situation> reached) {
    this.reached = reached;
  }

  void remember(FakeSource cluster) {
    cluster.hashesAtCuts.forEach(
        (label, hashes) -> states.computeIfAbsent(label, _ -> new HashSet<>()).add(hashes));
    cluster.hashesAtCuts.clear();
  }

  /**
   * Checks that a restore right after a backup either yields that backup's state or is refused. It
   * must never pick another history.
   */
  void checkNewestIs(ArchiveRig rig, Map<Integer, Long> hashes) throws IOException {
    restoreNewest(rig)
        .ifPresent(it -> assertThat(it).as("the newest backup is restored").isEqualTo(hashes));
  }

  void compare(ArchiveRig rig) throws IOException {
    List<Generation> listed = rig.archive.generations();
    ArchiveVerifier.Findings verified =
        ArchiveVerifier.verify(rig.archive, listed, null, ArchiveRig.SILENT);
    for (int i = 0; i < listed.size(); i++) {
      checkMarks(rig, listed.get(i));
      checkPoints(rig, verified.generations().get(i));
      checkTimes(rig, listed.get(i), verified.generations().get(i));
    }
    Optional<Map<Integer, Long>> restored = restoreNewest(rig);
    checkForecast("verify", rig, verified.generations(), restored);
    if (verified.problems().isEmpty()) {
      checkForecast("list", rig, listed, restored);
    } else if (restored.isPresent()) {
      reached.add(Situation.RESTORED_BESIDE_DAMAGE);
    }
  }

  private void checkMarks(ArchiveRig rig, Generation generation) {
    for (BackupManifest backup : generation.backups()) {
      boolean marked = generation.damageOf(backup).isPresent();
      boolean hidden =
          ManifestObjects.objects(backup).stream()
              .anyMatch(
                  it -> flipped.contains(ObjectNames.objects(generation.name()) + it.getName()));
      if (marked || !hidden) {
        assertThat(marked)
            .as("list marks %s", backup.getId())
            .isNotEqualTo(isWhole(rig, generation, backup));
      }
      if (marked) {
        reached.add(Situation.BACKUP_MARKED);
      }
    }
  }

  private static boolean isWhole(ArchiveRig rig, Generation generation, BackupManifest backup) {
    return RetentionRules.isWhole(
        rig.target, ObjectNames.backups(generation.name()) + backup.getId());
  }

  private void checkPoints(ArchiveRig rig, Generation generation) throws IOException {
    Generation intact = generation.intact();
    assertThat(intact.backups())
        .as("verify names the whole backups")
        .isEqualTo(
            generation.backups().stream().filter(it -> isWhole(rig, generation, it)).toList());
    for (RestorableRange range : lastTwo(intact.ranges())) {
      RestoreGoal goal = new RestoreGoal.Label(range.toMillis());
      assertThat(states.get(range.toMillis()))
          .as("verify promises %s", goal)
          .contains(rig.restoreAroundDamage(goal, generation.name()));
      if (rig.archive.choose(goal, List.of(intact)).groups().stream()
          .anyMatch(group -> group.getIndex() == 0)) {
        reached.add(Situation.ADDED_GROUP_RESTORED_FROM_LOG);
      }
    }
  }

  /**
   * Checks that the times printed by {@code list} are restorable, unless {@code verify} finds
   * different ranges.
   */
  private void checkTimes(ArchiveRig rig, Generation listed, Generation verified)
      throws IOException {
    if (listed.intact().ranges().equals(verified.intact().ranges())) {
      for (RestorableRange range :
          lastTwo(new CutTimes(rig.archive.store(), listed.intact()).ranges())) {
        RestoreGoal goal = new RestoreGoal.Time(range.toMillis());
        Map<Integer, Long> restored = rig.restoreAroundDamage(goal, listed.name());
        assertThat(states.values())
            .as("list promises %s", goal)
            .anyMatch(it -> it.contains(restored));
      }
    }
  }

  private static List<RestorableRange> lastTwo(List<RestorableRange> ranges) {
    return ranges.reversed().stream().limit(2).toList();
  }

  private void checkForecast(
      String command,
      ArchiveRig rig,
      List<Generation> generations,
      Optional<Map<Integer, Long>> restored)
      throws IOException {
    long label;
    try {
      label = DamageFallback.previewNewest(rig.archive, generations).cut().getMillis();
    } catch (ArchiveException e) {
      assertThat(restored).as("%s foresees a refusal: %s", command, e.getMessage()).isEmpty();
      return;
    }
    assertThat(restored).as("%s foresees a restore", command).isPresent();
    assertThat(states.get(label)).as("%s foresees the cut", command).contains(restored.get());
  }

  /**
   * Restores the newest cut and returns its hashes, or empty if the restore is refused. A backup
   * that the refusal recommends must be restorable.
   */
  private Optional<Map<Integer, Long>> restoreNewest(ArchiveRig rig) throws IOException {
    try {
      return Optional.of(rig.restoreAroundDamage(NEWEST));
    } catch (ArchiveException e) {
      reached.add(Situation.RESTORE_REFUSED);
      Matcher advice = ADVICE.matcher(e.getMessage());
      if (advice.find()) {
        var _ = rig.restoreAroundDamage(new RestoreGoal.Backup(advice.group(2)), advice.group(1));
        reached.add(Situation.ADVICE_FOLLOWED);
      }
      return Optional.empty();
    }
  }
}
