package dev.flotilla.backup.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.archive.ManifestObjects;
import dev.flotilla.backup.fixture.FaultyTarget;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.ObjectReference;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A test oracle for which backups writers may delete. The oracle knows the true time and checks
 * backups independently of the code under test.
 */
final class RetentionRules {
  /** The true time, and how often each clock has jumped until then. */
  record Moment(long millis, int clusterJumps, int commandJumps) {}

  private final Set<Situation> reached;

  /** When each backup was taken, by manifest name, oldest first. */
  private final Map<String, Moment> taken = new LinkedHashMap<>();

  RetentionRules(Set<Situation> reached) {
    this.reached = reached;
  }

  private static List<String> manifests(FaultyTarget target) {
    return target.objects.list("").stream()
        .map(Target.ObjectInfo::name)
        .filter(name -> name.matches(".*/backups/[0-9-]+"))
        .toList();
  }

  static boolean isWhole(FaultyTarget target, String manifest) {
    ObjectStore store = new ObjectStore(target, null);
    try {
      for (ObjectReference object :
          ManifestObjects.objects(store.get(manifest, BackupManifest.parser()))) {
        var _ = store.get(generationOf(manifest), object);
      }
      return true;
    } catch (ArchiveException _) {
      return false;
    }
  }

  private static String generationOf(String manifest) {
    return manifest.substring(0, manifest.indexOf('/'));
  }

  /** Returns the intact backups, oldest first. */
  List<String> wholeBackups(FaultyTarget target, Moment now) {
    List<String> stored = manifests(target);
    stored.forEach(name -> taken.putIfAbsent(name, now));
    return taken.keySet().stream()
        .filter(name -> stored.contains(name) && isWhole(target, name))
        .toList();
  }

  void checkDrop(List<String> before, List<String> after) {
    assertThat(before.isEmpty() || !after.isEmpty()).as("a whole backup remains").isTrue();
  }

  void checkPruning(List<String> before, List<String> after, Duration keep, Moment now) {
    List<String> order = List.copyOf(taken.keySet());
    for (String gone : before.stream().filter(name -> !after.contains(name)).toList()) {
      assertThat(order.subList(order.indexOf(gone), order.size()))
          .as("a later backup than %s is whole", gone)
          .anyMatch(it -> after.contains(it) && generationOf(it).equals(generationOf(gone)));
      Moment then = taken.get(gone);
      boolean clusterJumped = now.clusterJumps() > then.clusterJumps();
      boolean commandJumped = now.commandJumps() > then.commandJumps();
      if (!clusterJumped || !commandJumped) {
        // Allow slack: a backup is recorded a few cuts after its own, and each cut takes a
        // millisecond.
        assertThat(now.millis() - then.millis() + 100)
            .as("one wrong clock does not delete %s", gone)
            .isGreaterThan(keep.toMillis());
      }
      reached.add(
          clusterJumped != commandJumped ? Situation.PRUNED_WITH_A_WRONG_CLOCK : Situation.PRUNED);
    }
  }
}
