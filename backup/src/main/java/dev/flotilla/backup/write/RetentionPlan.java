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
 * The items that pruning deletes from a generation (timeline of the cluster), in the order of the
 * components.
 *
 * @param backups the ids of the backups to delete
 * @param chains the chains (gap-free runs of log segments) that no remaining backup needs
 * @param objects all other unneeded objects
 * @param unreadable the ids of kept backups whose manifest is unreadable. Their references are
 *     unknown, so no object of any backup is deleted
 */
record RetentionPlan(
    SortedSet<String> backups,
    SortedSet<String> chains,
    List<Target.Listed> objects,
    SortedSet<String> unreadable) {

  /**
   * Returns a plan that deletes the expired backups, and everything that no other backup needs.
   *
   * @param liveChain the chain to which the backup service is appending, or empty if there is none
   * @param marker the start marker of an interrupted backup, whose unreferenced objects must be
   *     kept, or empty if there is none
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
        // Keep a chain's last segment, from which the service resumes, and the temporary file of
        // the next one, which it may be writing.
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

  /**
   * Returns a plan that deletes only objects referenced by known manifests. Other objects may
   * belong to a backup that neither the listing nor the inventory (the stored catalog) has shown.
   */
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
