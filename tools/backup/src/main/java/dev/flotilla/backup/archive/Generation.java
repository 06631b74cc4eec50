package dev.flotilla.backup.archive;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.ChainExtent;
import dev.flotilla.proto.archive.v1.Inventory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The contents of one generation in backup storage, as of one listing. A generation is a timeline
 * of a cluster; each restore starts a new one. It consists of backups and of chains of archived log
 * segments. Both contain cuts, which are identified by their timestamps.
 *
 * @param inventory the default instance if the inventory is unreadable
 * @param backups the readable manifests, oldest first
 * @param chains the chains by name, and therefore oldest first
 * @param objects all objects in the generation's directory, sorted by name
 * @param problems the failures to read the inventory and the manifests
 * @param damage the failures to read other objects, by object name. The backups, logs and ranges
 *     ignore this damage; {@link #intact} takes it into account
 */
public record Generation(
    String name,
    Inventory inventory,
    List<BackupManifest> backups,
    SortedMap<String, LogChainListing> chains,
    List<Target.ObjectInfo> objects,
    List<ArchiveException> problems,
    SortedMap<String, ArchiveException> damage) {

  Generation(
      String name,
      Inventory inventory,
      List<BackupManifest> backups,
      SortedMap<String, LogChainListing> chains,
      List<Target.ObjectInfo> objects,
      List<ArchiveException> problems) {
    this(name, inventory, backups, chains, objects, problems, new TreeMap<>());
  }

  public Generation withDamage(Map<String, ArchiveException> more) {
    SortedMap<String, ArchiveException> all = new TreeMap<>(more);
    all.putAll(damage);
    return new Generation(name, inventory, backups, chains, objects, problems, all);
  }

  /**
   * Returns a copy without the backups and segments that are known to be damaged. If a damaged
   * segment was merged from smaller ones that are still stored, those take its place.
   */
  public Generation intact() {
    if (damage.isEmpty()) {
      return this;
    }
    SortedMap<String, LogChainListing> intactChains = new TreeMap<>(chains);
    intactChains.replaceAll((_, chain) ->
        LogChainListing.of(
            Stream.concat(chain.segments().stream(), chain.supersededByMerge().stream())
                .filter(segment -> !damage.containsKey(segment.name().objectName()))
                .toList()));
    List<BackupManifest> intactBackups =
        backups.stream().filter(it -> damageOf(it).isEmpty()).toList();
    return new Generation(name, inventory, intactBackups, intactChains, objects, problems, damage);
  }

  /** Returns the cluster's name, which is empty if no manifest or inventory is readable. */
  public String cluster() {
    return backups.isEmpty() ? inventory.getCluster() : backups.getLast().getCluster();
  }

  /** Returns whether the inventory was readable. A stored inventory always has a lease name. */
  public boolean hasInventory() {
    return !inventory.getLease().isEmpty();
  }

  public long storedBytes() {
    return objects.stream().mapToLong(Target.ObjectInfo::size).sum();
  }

  /** Returns the ids of all backups, including backups whose manifest is missing or damaged. */
  public SortedSet<String> backupIds() {
    return GenerationReader.backupIds(name, inventory, objects);
  }

  public Optional<Target.ObjectInfo> findObject(String object) {
    int index =
        Collections.binarySearch(
            objects,
            new Target.ObjectInfo(object, 0),
            Comparator.comparing(Target.ObjectInfo::name));
    return index < 0 ? Optional.empty() : Optional.of(objects.get(index));
  }

  /** Returns the known damage, if any, to a backup's manifest or objects. */
  public Optional<ArchiveException> damageOf(BackupManifest backup) {
    if (damage.isEmpty()) {
      return Optional.empty();
    }
    return Stream.concat(
            Stream.of(ObjectNames.backups(name) + backup.getId()),
            ManifestObjects.objects(backup).stream()
                .map(object -> ObjectNames.objects(name) + object.getName()))
        .flatMap(object -> Stream.ofNullable(damage.get(object)))
        .findFirst();
  }

  /** Returns the sequence number of the chain's last segment in the inventory, or 0. */
  public long recordedSequence(String chain) {
    return inventory.getChainsList().stream()
        .filter(extent -> extent.getChain().equals(chain))
        .mapToLong(ChainExtent::getLastSequence)
        .sum();
  }

  public LogChainListing chain(String chain) {
    return chains.getOrDefault(chain, LogChainListing.EMPTY);
  }

  /** Returns the log segments that follow a backup, up to the first missing segment. */
  public List<StoredSegment> logAfter(BackupManifest backup) {
    return chain(backup.getChain()).contiguousFrom(backup.getNextSequence());
  }

  /** Returns an exception if a missing segment truncates the log after a backup. */
  public Optional<ArchiveException> missingLogSegmentAfter(BackupManifest backup) {
    if (backup.getChain().isEmpty()) {
      return Optional.empty();
    }
    LogChainListing chain = chain(backup.getChain());
    // Prefer the inventory: a listing that races with a writer may include a segment but miss its
    // predecessor.
    long lastExpected = hasInventory() ? recordedSequence(backup.getChain()) : chain.lastSequence();
    long absent = chain.firstAbsent(backup.getNextSequence());
    return absent > lastExpected
        ? Optional.empty()
        : Optional.of(
            ArchiveException.missing(SegmentName.describe(name, backup.getChain(), absent)));
  }

  /** Returns the {@link #problems}, the segments missing after each backup, and the damage. */
  public List<ArchiveException> allProblems() {
    Map<String, ArchiveException> all = new LinkedHashMap<>();
    Stream.concat(
            problems.stream(), backups.stream().flatMap(it -> missingLogSegmentAfter(it).stream()))
        .forEach(problem -> all.putIfAbsent(String.valueOf(problem.getMessage()), problem));
    damage.values().forEach(it -> all.putIfAbsent(String.valueOf(it.getMessage()), it));
    return List.copyOf(all.values());
  }

  /** Returns a backup's restorable ranges, oldest first. Over a minute without a cut ends one. */
  public List<RestorableRange> ranges(BackupManifest backup) {
    List<RestorableRange> ranges = new ArrayList<>();
    long from = backup.getCut().getMillis();
    long to = from;
    for (StoredSegment segment : logAfter(backup)) {
      SegmentName name = segment.name();
      if (name.lastCutMillis() > to) {
        if (name.firstCutMillis() - to > RestorableRange.MAX_CUT_DISTANCE_MILLIS) {
          ranges.add(new RestorableRange(from, to));
          from = name.firstCutMillis();
        }
        to = name.lastCutMillis();
      }
    }
    ranges.add(new RestorableRange(from, to));
    return ranges;
  }

  /** Returns the disjoint time ranges that can be restored from any backup, oldest first. */
  public List<RestorableRange> ranges() {
    List<RestorableRange> all = new ArrayList<>();
    backups.forEach(backup -> all.addAll(ranges(backup)));
    all.sort(Comparator.comparingLong(RestorableRange::fromMillis));
    List<RestorableRange> merged = new ArrayList<>();
    for (RestorableRange range : all) {
      if (!merged.isEmpty() && range.fromMillis() <= merged.getLast().toMillis()) {
        RestorableRange last = merged.removeLast();
        merged.add(
            new RestorableRange(last.fromMillis(), Math.max(last.toMillis(), range.toMillis())));
      } else {
        merged.add(range);
      }
    }
    return merged;
  }

  /** Returns the timestamp of the newest restorable cut, or 0 if there is none. */
  public long newestMillis() {
    List<RestorableRange> ranges = ranges();
    return ranges.isEmpty() ? 0 : ranges.getLast().toMillis();
  }
}
