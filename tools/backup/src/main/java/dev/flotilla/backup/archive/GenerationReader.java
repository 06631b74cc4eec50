package dev.flotilla.backup.archive;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.storage.DirectoryTarget;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.proto.archive.v1.ArchivedFile;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.GroupBackup;
import dev.flotilla.proto.archive.v1.Inventory;
import dev.flotilla.proto.archive.v1.ObjectReference;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Loads a {@link Generation} from backup storage. Lists its directory, groups the log segments into
 * chains, and reads the backup manifests and the {@linkplain StoredInventory inventory}.
 */
final class GenerationReader {
  private static final Pattern FILE_NAME = Pattern.compile("[A-Za-z0-9_-][A-Za-z0-9._-]{0,199}");

  private GenerationReader() {}

  static Generation read(ObjectStore store, String name) throws ArchiveException {
    // Read the inventory before listing. In the other order, a running backup could store and
    // record an object in between, which would then appear to be missing.
    StoredInventory stored = StoredInventory.read(store, name);
    List<ArchiveException> problems = new ArrayList<>(stored.problems());
    Inventory inventory = stored.inventory();
    List<Target.ObjectInfo> objects = store.list(name + "/");
    // A backup process that was killed while it wrote its first inventory leaves only temporary
    // files or the marker. Such a generation is empty, not damaged.
    if (objects.stream()
        .map(Target.ObjectInfo::name)
        .allMatch(it ->
            it.endsWith(DirectoryTarget.TEMP_SUFFIX)
                || (stored.hasMarker() && it.equals(ObjectNames.inventory(name))))) {
      problems.clear();
    }
    if (stored.isNumbered() && hasHoleBeyond(inventory, chains(objects))) {
      // The listing has a hole among the newest segments, which the inventory does not record yet.
      // The absent segment is either lost, or was stored while the listing ran. Segments are stored
      // in order, so all up to the last one listed must exist by now. Add them to the inventory in
      // memory, and list again: a segment that is still absent is lost.
      Inventory.Builder extended = inventory.toBuilder();
      chains(objects)
          .forEach((chain, log) -> StoredInventory.extend(extended, chain, log.lastSequence()));
      inventory = extended.build();
      objects = store.list(name + "/");
    }
    String prefix = ObjectNames.backups(name);
    List<BackupManifest> backups = new ArrayList<>();
    for (String id : backupIds(name, inventory, objects)) {
      try {
        backups.add(validate(prefix + id, store.get(prefix + id, BackupManifest.parser())));
      } catch (ArchiveException e) {
        recordOrThrow(e, problems);
      }
    }
    return new Generation(name, inventory, backups, chains(objects), objects, problems);
  }

  private static boolean hasHoleBeyond(Inventory inventory, Map<String, LogChainListing> chains) {
    Map<String, Long> recorded = new HashMap<>();
    inventory.getChainsList().forEach(it -> recorded.put(it.getChain(), it.getLastSequence()));
    return chains.entrySet().stream()
        .anyMatch(chain ->
            chain.getValue().firstAbsent(recorded.getOrDefault(chain.getKey(), 0L) + 1)
                < chain.getValue().lastSequence());
  }

  static SortedSet<String> backupIds(
      String name, Inventory inventory, List<Target.ObjectInfo> objects) {
    String prefix = ObjectNames.backups(name);
    SortedSet<String> ids = new TreeSet<>(inventory.getBackupsList());
    objects.stream()
        .filter(object -> object.name().startsWith(prefix))
        .forEach(object -> ids.add(object.name().substring(prefix.length())));
    ids.removeIf(id -> !ObjectNames.BACKUP_ID.matcher(id).matches());
    return ids;
  }

  static SortedMap<String, LogChainListing> chains(List<Target.ObjectInfo> objects) {
    SortedMap<String, List<StoredSegment>> listed = new TreeMap<>();
    for (Target.ObjectInfo object : objects) {
      SegmentName.parse(object.name())
          .ifPresent(name ->
              listed
                  .computeIfAbsent(name.chain(), _ -> new ArrayList<>())
                  .add(new StoredSegment(name, object.size())));
    }
    SortedMap<String, LogChainListing> chains = new TreeMap<>();
    listed.forEach((chain, segments) -> chains.put(chain, LogChainListing.of(segments)));
    return chains;
  }

  private static void recordOrThrow(ArchiveException e, List<ArchiveException> problems)
      throws ArchiveException {
    if (!e.isUnreadableObject()) {
      throw e;
    }
    problems.add(e);
  }

  /** Validates a manifest's file and object names, to prevent path traversal. */
  private static BackupManifest validate(String object, BackupManifest manifest)
      throws ArchiveException {
    for (GroupBackup group : manifest.getGroupsList()) {
      List<ObjectReference> references = new ArrayList<>(group.getLogList());
      for (ArchivedFile file : group.getFilesList()) {
        if (!FILE_NAME.matcher(file.getName()).matches()) {
          throw ArchiveException.damaged(object, "it has an invalid file name");
        }
        references.addAll(file.getPartsList());
      }
      if (!references.stream()
          .allMatch(part -> ObjectNames.HASH.matcher(part.getName()).matches())) {
        throw ArchiveException.damaged(object, "it has an invalid object name");
      }
    }
    return manifest;
  }
}
