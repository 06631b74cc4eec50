package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.ManifestObjects;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.storage.DirectoryTarget;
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
 * The items that pruning deletes from a generation: first backups, then chains, then objects.
 *
 * @param chains the chains that no remaining backup needs
 * @param objects all other unneeded objects
 * @param unreadable the ids of kept backups whose manifest is unreadable. Their references are
 *     unknown, so no object of any backup is deleted
 */
record RetentionPlan(
    SortedSet<String> backups,
    SortedSet<String> chains,
    List<Target.ObjectInfo> objects,
    SortedSet<String> unreadable) {

  /**
   * Returns a plan that deletes the expired backups, and everything that no other backup needs.
   *
   * @param liveChain the chain to which log archiving is appending, or empty if there is none
   * @param marker the name of an interrupted backup's start marker, or empty if there is none
   */
  static RetentionPlan forExpired(
      Generation generation, SortedSet<String> expired, String liveChain, String marker) {
    List<BackupManifest> kept =
        generation.backups().stream().filter(backup -> !expired.contains(backup.getId())).toList();
    SortedSet<String> unreadable = new TreeSet<>(generation.backupIds());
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
    Set<String> referenced = referencedObjects(generation);
    SortedSet<String> chains = new TreeSet<>(generation.chains().keySet());
    generation.inventory().getChainsList().forEach(extent -> chains.add(extent.getChain()));
    chains.removeAll(firstNeeded.keySet());
    // Segments that have been merged into a larger one are redundant.
    Set<SegmentName> replaced = new HashSet<>();
    generation
        .chains()
        .values()
        .forEach(chain -> chain.supersededByMerge().forEach(it -> replaced.add(it.name())));

    List<Target.ObjectInfo> objects = new ArrayList<>();
    for (Target.ObjectInfo object : generation.objects()) {
      boolean isTemporary = object.name().endsWith(DirectoryTarget.TEMP_SUFFIX);
      String name = stripTempSuffix(object.name());
      Optional<SegmentName> segment = SegmentName.parse(name);
      String baseName = name.substring(name.lastIndexOf('/') + 1);
      boolean unused;
      if (segment.isPresent()) {
        SegmentName it = segment.get();
        long end = generation.chain(it.chain()).lastSequence();
        // Keep a chain's last segment, from which archiving resumes, and the temporary file of the
        // next segment, which the archiver may still be writing.
        unused =
            chains.contains(it.chain())
                || replaced.contains(it)
                || (isTemporary
                    ? it.first() <= end || !it.chain().equals(liveChain)
                    : it.last() < Math.min(end, firstNeeded.getOrDefault(it.chain(), 0L)));
      } else if (name.equals(ObjectNames.objects(generation.name()) + baseName)) {
        boolean wanted =
            needed.contains(baseName) || (!marker.isEmpty() && !referenced.contains(name));
        unused = ObjectNames.HASH.matcher(baseName).matches() && (isTemporary || !wanted);
      } else if (name.equals(ObjectNames.startMarkers(generation.name()) + baseName)) {
        unused = ObjectNames.BACKUP_ID.matcher(baseName).matches() && !object.name().equals(marker);
      } else {
        unused = isTemporary && name.startsWith(ObjectNames.backups(generation.name()));
      }
      if (unused) {
        objects.add(object);
      }
    }
    return new RetentionPlan(expired, chains, objects, unreadable);
  }

  /**
   * Returns a plan that deletes only objects referenced by known manifests. Other objects may
   * belong to a backup that neither the storage's object listing nor the inventory has shown.
   */
  RetentionPlan onlyReferencedObjects(Generation generation) {
    Set<String> referenced = referencedObjects(generation);
    List<Target.ObjectInfo> deletable =
        objects.stream().filter(it -> referenced.contains(it.name())).toList();
    return new RetentionPlan(backups, new TreeSet<>(), deletable, unreadable);
  }

  RetentionPlan onlyManifests() {
    return new RetentionPlan(backups, new TreeSet<>(), List.of(), unreadable);
  }

  private static Set<String> referencedObjects(Generation generation) {
    Set<String> referenced = new HashSet<>();
    for (BackupManifest backup : generation.backups()) {
      ManifestObjects.objects(backup)
          .forEach(
              object -> referenced.add(ObjectNames.objects(generation.name()) + object.getName()));
    }
    return referenced;
  }

  private static String stripTempSuffix(String name) {
    return name.endsWith(DirectoryTarget.TEMP_SUFFIX)
        ? name.substring(0, name.length() - DirectoryTarget.TEMP_SUFFIX.length())
        : name;
  }

  long bytes() {
    return objects.stream().mapToLong(Target.ObjectInfo::size).sum();
  }
}
