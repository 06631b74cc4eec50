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
record RetentionPlan(
    SortedSet<String> backups,
    SortedSet<String> chains,
    List<Target.Listed> objects,
    SortedSet<String> unreadable) {

  /**
   * Deletes these backups, and all that only they need.
   *
   * @param liveChain the chain that the service is extending; empty = none
   * @param marker of an interrupted backup, whose objects no manifest names; empty = none
   */
  static RetentionPlan without(
      Generation found, SortedSet<String> expired, String liveChain, String marker) {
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
    Set<String> named = namedObjects(found);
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
        boolean wanted = needed.contains(last) || (!marker.isEmpty() && !named.contains(name));
        unused = ObjectNames.HASH.matcher(last).matches() && (unfinished || !wanted);
      } else if (name.equals(ObjectNames.started(found.name()) + last)) {
        unused = ObjectNames.BACKUP_ID.matcher(last).matches() && !object.name().equals(marker);
      } else {
        unused = unfinished && name.startsWith(ObjectNames.backups(found.name()));
      }
      if (unused) {
        objects.add(object);
      }
    }
    return new RetentionPlan(expired, chains, objects, unreadable);
  }

  /** Leaves all that a backup may need which neither the listing nor an inventory has shown. */
  RetentionPlan onlyWhatItsBackupsName(Generation found) {
    Set<String> named = namedObjects(found);
    List<Target.Listed> certain = objects.stream().filter(it -> named.contains(it.name())).toList();
    return new RetentionPlan(backups, new TreeSet<>(), certain, unreadable);
  }

  RetentionPlan onlyManifests() {
    return new RetentionPlan(backups, new TreeSet<>(), List.of(), unreadable);
  }

  private static Set<String> namedObjects(Generation found) {
    Set<String> named = new HashSet<>();
    for (BackupManifest backup : found.backups()) {
      ManifestObjects.objects(backup)
          .forEach(object -> named.add(ObjectNames.objects(found.name()) + object.getName()));
    }
    return named;
  }

  private static String finishedName(String name) {
    return name.endsWith(FolderTarget.UNFINISHED)
        ? name.substring(0, name.length() - FolderTarget.UNFINISHED.length())
        : name;
  }

  long bytes() {
    return objects.stream().mapToLong(Target.Listed::size).sum();
  }
}
