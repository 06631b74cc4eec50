package dev.flotilla.backup.write;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.storage.Target;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;

/**
 * What pruning has deleted, or in a dry run would delete, and what it had to leave.
 *
 * @param unreadable ids of kept backups whose manifest cannot be read, so that no object went
 * @param spared ids of old backups that stay because no later one is whole
 * @param damage the bad objects that it has met, by name
 * @param failures deletions that the target has refused, and merged segments that were damaged
 */
public record Pruned(
    SortedSet<String> backups,
    List<Target.Listed> objects,
    SortedSet<String> unreadable,
    SortedSet<String> spared,
    Map<String, ArchiveException> damage,
    List<ArchiveException> failures) {

  public long bytes() {
    return objects.stream().mapToLong(Target.Listed::size).sum();
  }

  /** Why the job is not wholly done, as lines for operators. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>();
    if (!unreadable.isEmpty()) {
      problems.add(
          "no object was deleted, because the manifest of %s is missing or damaged"
              .formatted(String.join(" and ", unreadable)));
    }
    if (!spared.isEmpty()) {
      problems.add(
          "the backup %s stays in spite of its age, because the one that would replace it is not whole: %s"
              .formatted(spared.getLast(), damage.values().iterator().next().getMessage()));
    }
    if (!failures.isEmpty()) {
      problems.add(
          failures.getFirst().getMessage()
              + (failures.size() > 1 ? ", and at least " + (failures.size() - 1) + " more" : ""));
    }
    return problems;
  }
}
