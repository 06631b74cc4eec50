package dev.flotilla.backup.write;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.storage.Target;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;

/**
 * The backups and objects that pruning has deleted, or would delete in a dry run, and what it had
 * to keep.
 *
 * @param unreadable the ids of kept backups whose manifest is unreadable, which prevents deleting
 *     any object
 * @param keptAsFallback the ids of old backups that are kept because no later backup is intact
 * @param damage the unreadable objects that pruning found, by name
 * @param failures the rejected deletions, and the errors from verifying merged log segments
 */
public record PruneResult(
    SortedSet<String> backups,
    List<Target.ObjectInfo> objects,
    SortedSet<String> unreadable,
    SortedSet<String> keptAsFallback,
    Map<String, ArchiveException> damage,
    List<ArchiveException> failures) {

  public long bytes() {
    return objects.stream().mapToLong(Target.ObjectInfo::size).sum();
  }

  /** Returns messages for operators that explain why pruning was incomplete. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>();
    if (!unreadable.isEmpty()) {
      problems.add(
          "no object was deleted, because the manifest of %s is missing or damaged"
              .formatted(String.join(" and ", unreadable)));
    }
    if (!keptAsFallback.isEmpty()) {
      problems.add(
          "the backup %s stays in spite of its age, because the one that would replace it is not whole: %s"
              .formatted(keptAsFallback.getLast(), damage.values().iterator().next().getMessage()));
    }
    if (!failures.isEmpty()) {
      problems.add(
          failures.getFirst().getMessage()
              + (failures.size() > 1 ? ", and at least " + (failures.size() - 1) + " more" : ""));
    }
    return problems;
  }
}
