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
 * What a target holds of one history of a cluster, as one listing found it.
 *
 * @param inventory the default instance when it cannot be read
 * @param backups those with a readable manifest, oldest first
 * @param chains by name, which sorts them by age
 * @param objects everything in the generation's folder, by name
 * @param problems with the inventory and the manifests
 * @param damage what is wrong with other objects that were read, by their names. Backups, logs and
 *     ranges are what the names promise; {@link #intact} has what is left of them
 */
public record Generation(
    String name,
    Inventory inventory,
    List<BackupManifest> backups,
    SortedMap<String, LogChainListing> chains,
    List<Target.Listed> objects,
    List<ArchiveException> problems,
    SortedMap<String, ArchiveException> damage) {

  Generation(
      String name,
      Inventory inventory,
      List<BackupManifest> backups,
      SortedMap<String, LogChainListing> chains,
      List<Target.Listed> objects,
      List<ArchiveException> problems) {
    this(name, inventory, backups, chains, objects, problems, new TreeMap<>());
  }

  public Generation withDamage(Map<String, ArchiveException> more) {
    SortedMap<String, ArchiveException> all = new TreeMap<>(more);
    all.putAll(damage);
    return new Generation(name, inventory, backups, chains, objects, problems, all);
  }

  /** Without the backups and the segments that are known to be damaged. */
  public Generation intact() {
    if (damage.isEmpty()) {
      return this;
    }
    SortedMap<String, LogChainListing> left = new TreeMap<>(chains);
    left.replaceAll((_, chain) ->
        LogChainListing.of(
            Stream.concat(chain.segments().stream(), chain.replaced().stream())
                .filter(segment -> !damage.containsKey(segment.name().object()))
                .toList()));
    List<BackupManifest> whole = backups.stream().filter(it -> damageOf(it).isEmpty()).toList();
    return new Generation(name, inventory, whole, left, objects, problems, damage);
  }

  /** The cluster's name; empty when no object that has it can be read. */
  public String cluster() {
    return backups.isEmpty() ? inventory.getCluster() : backups.getLast().getCluster();
  }

  public boolean hasInventory() {
    return !inventory.getLease().isEmpty();
  }

  public long storedBytes() {
    return objects.stream().mapToLong(Target.Listed::size).sum();
  }

  /** The ids of all backups, also of those whose manifest is missing or damaged. */
  public SortedSet<String> backupIds() {
    return GenerationReader.backupIds(name, inventory, objects);
  }

  public Optional<Target.Listed> listed(String object) {
    int at =
        Collections.binarySearch(
            objects, new Target.Listed(object, 0), Comparator.comparing(Target.Listed::name));
    return at < 0 ? Optional.empty() : Optional.of(objects.get(at));
  }

  /** Why a backup's own cut cannot be restored, if that is known. */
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

  /** The last round of a chain that the inventory knows; 0 = none. */
  public long recordedSequence(String chain) {
    return inventory.getChainsList().stream()
        .filter(extent -> extent.getChain().equals(chain))
        .mapToLong(ChainExtent::getLastSequence)
        .sum();
  }

  public LogChainListing chain(String chain) {
    return chains.getOrDefault(chain, LogChainListing.EMPTY);
  }

  /** The segments that continue a backup, up to the first that is missing. */
  public List<StoredSegment> logAfter(BackupManifest backup) {
    return chain(backup.getChain()).from(backup.getNextSequence());
  }

  /** The segment whose absence ends the log after a backup too early, if there is one. */
  public Optional<ArchiveException> missingAfter(BackupManifest backup) {
    if (backup.getChain().isEmpty()) {
      return Optional.empty();
    }
    LogChainListing chain = chain(backup.getChain());
    // A listing may have a segment that was written meanwhile, yet lack the one before it.
    long certain = hasInventory() ? recordedSequence(backup.getChain()) : chain.lastSequence();
    long absent = chain.firstAbsent(backup.getNextSequence());
    return absent > certain
        ? Optional.empty()
        : Optional.of(
            ArchiveException.missing(SegmentName.describe(name, backup.getChain(), absent)));
  }

  /** The {@link #problems}, the segments that are missing after a backup, and the damage. */
  public List<ArchiveException> allProblems() {
    Map<String, ArchiveException> all = new LinkedHashMap<>();
    Stream.concat(problems.stream(), backups.stream().flatMap(it -> missingAfter(it).stream()))
        .forEach(problem -> all.putIfAbsent(String.valueOf(problem.getMessage()), problem));
    damage.values().forEach(it -> all.putIfAbsent(String.valueOf(it.getMessage()), it));
    return List.copyOf(all.values());
  }

  /** The times that can be restored from one backup, oldest first. */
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

  /** The times that can be restored, oldest first. Between two of them is a gap. */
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

  /** The label of the newest cut that can be restored; 0 = there is none. */
  public long newestMillis() {
    List<RestorableRange> ranges = ranges();
    return ranges.isEmpty() ? 0 : ranges.getLast().toMillis();
  }
}
