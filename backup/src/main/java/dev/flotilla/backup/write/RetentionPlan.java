package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.ManifestObjects;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.storage.FolderTarget;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What to delete from a generation, in the order of the fields.
 *
 * @param backups ids
 * @param chains that no backup needs any more
 * @param objects names of everything else that nothing needs
 * @param unreadable ids of kept backups whose manifest cannot be read. What they name is unknown,
 *     so no object of any backup is deleted
 */
public record RetentionPlan(
    SortedSet<String> backups,
    SortedSet<String> chains,
    List<Target.Listed> objects,
    SortedSet<String> unreadable) {

  /**
   * Keeps every restorable time from the horizon on, and the newest complete backup however old.
   *
   * @param liveChain the chain that the service is extending; empty = none
   */
  static RetentionPlan keepingFrom(Generation found, long horizonMillis, String liveChain) {
    SortedSet<String> expired = new TreeSet<>();
    List<BackupManifest> complete = found.backups().stream().filter(found::hasObjectsOf).toList();
    if (!complete.isEmpty()) {
      expired.addAll(found.backupIds().headSet(ObjectNames.backupId(horizonMillis)));
      expired.removeIf(id -> id.compareTo(complete.getLast().getId()) >= 0);
      // A later backup may stand alone, or its log may have a gap that an earlier one's has not.
      long covered = horizonMillis - 1;
      for (BackupManifest backup : complete.reversed()) {
        long reach = found.ranges(backup).getLast().toMillis();
        if (backup.getCut().getMillis() < horizonMillis && reach > covered) {
          expired.remove(backup.getId());
          covered = reach;
        }
      }
    }
    return without(found, expired, liveChain);
  }

  /** Deletes these backups, and all that only they need. */
  static RetentionPlan without(Generation found, SortedSet<String> expired, String liveChain) {
    List<BackupManifest> kept =
        found.backups().stream().filter(backup -> !expired.contains(backup.getId())).toList();
    SortedSet<String> unreadable = new TreeSet<>(found.backupIds());
    unreadable.removeAll(expired);
    kept.forEach(backup -> unreadable.remove(backup.getId()));
    if (!unreadable.isEmpty()) {
      return new RetentionPlan(expired, new TreeSet<>(), List.of(), unreadable);
    }
    Set<String> needed = new HashSet<>();
    Map<String, Long> firstNeeded = new HashMap<>();
    for (BackupManifest backup : kept) {
      ManifestObjects.objects(backup).forEach(object -> needed.add(object.getName()));
      firstNeeded.merge(backup.getChain(), backup.getNextSequence(), Math::min);
    }
    firstNeeded.putIfAbsent(liveChain, 1L);
    SortedSet<String> chains = new TreeSet<>(found.chains().keySet());
    found.inventory().getChainsList().forEach(extent -> chains.add(extent.getChain()));
    chains.removeAll(firstNeeded.keySet());
    Set<SegmentName> replaced = new HashSet<>();
    found
        .chains()
        .values()
        .forEach(chain -> chain.replaced().forEach(it -> replaced.add(it.name())));

    List<Target.Listed> objects = new ArrayList<>();
    for (Target.Listed object : found.objects()) {
      boolean unfinished = object.name().endsWith(FolderTarget.UNFINISHED);
      String name = finishedName(object.name());
      Optional<SegmentName> segment = SegmentName.parse(name);
      String last = name.substring(name.lastIndexOf('/') + 1);
      boolean unused;
      if (segment.isPresent()) {
        SegmentName it = segment.get();
        long end = found.chain(it.chain()).lastSequence();
        // The service goes on after a chain's last segment, and may be writing the next one.
        unused =
            chains.contains(it.chain())
                || replaced.contains(it)
                || (unfinished
                    ? it.first() <= end || !it.chain().equals(liveChain)
                    : it.last() < Math.min(end, firstNeeded.getOrDefault(it.chain(), 0L)));
      } else if (name.equals(ObjectNames.objects(found.name()) + last)) {
        unused = ObjectNames.HASH.matcher(last).matches() && (unfinished || !needed.contains(last));
      } else {
        unused = unfinished && name.startsWith(ObjectNames.backups(found.name()));
      }
      if (unused) {
        objects.add(object);
      }
    }
    return new RetentionPlan(expired, chains, objects, unreadable);
  }

  private static String finishedName(String name) {
    return name.endsWith(FolderTarget.UNFINISHED)
        ? name.substring(0, name.length() - FolderTarget.UNFINISHED.length())
        : name;
  }

  public long bytes() {
    return objects.stream().mapToLong(Target.Listed::size).sum();
  }
}
