package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.LogChainListing;
import dev.flotilla.backup.archive.StoredSegment;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.storage.Target;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;

/** Executes a pruning run's deletions in one generation, and records which were rejected. */
final class Deletion {
  /**
   * The number of consecutive rejections after which the rest of a directory is skipped, because a
   * bucket may protect millions of objects with S3 Object Lock.
   */
  private static final int MAX_REFUSALS = 20;

  private final WriterSession session;

  private final Generation generation;
  private final ProgressMeter progress;
  private final List<Target.ObjectInfo> deleted = new ArrayList<>();
  private final List<ArchiveException> failures = new ArrayList<>();

  Deletion(WriterSession session, Generation generation, ProgressMeter progress) {
    this.session = session;
    this.generation = generation;
    this.progress = progress;
  }

  List<Target.ObjectInfo> deleted() {
    return deleted;
  }

  List<ArchiveException> failures() {
    return failures;
  }

  /** Deletes backup manifests, and returns the ids of the backups that were deleted. */
  SortedSet<String> deleteManifests(SortedSet<String> ids) throws IOException {
    SortedSet<String> deletedIds = new TreeSet<>();
    for (String id : ids) {
      delete(ObjectNames.backups(generation.name()) + id)
          .ifPresentOrElse(failures::add, () -> deletedIds.add(id));
    }
    return deletedIds;
  }

  void deleteObjects(RetentionPlan plan) throws IOException {
    Map<String, Target.ObjectInfo> remaining = new LinkedHashMap<>();
    plan.objects().forEach(object -> remaining.put(object.name(), object));
    List<Map<StoredSegment, List<Target.ObjectInfo>>> merges = new ArrayList<>();
    generation.chains().values().forEach(chain -> merges.add(extractOriginals(chain, remaining)));
    Map<String, List<Target.ObjectInfo>> byDirectory = new LinkedHashMap<>();
    remaining.forEach((name, object) ->
        byDirectory
            .computeIfAbsent(name.substring(0, name.lastIndexOf('/')), _ -> new ArrayList<>())
            .add(object));
    progress.begin("deleting", plan.bytes());
    try {
      for (List<Target.ObjectInfo> directory : byDirectory.values()) {
        var _ = deleteAll(directory);
      }
      for (Map<StoredSegment, List<Target.ObjectInfo>> chain : merges) {
        for (var merge : chain.entrySet()) {
          // Object locks expire in order of age, so the later segments are locked too.
          if (verifyMerged(merge.getKey()) && !deleteAll(merge.getValue())) {
            break;
          }
        }
      }
    } finally {
      progress.end();
    }
  }

  /**
   * Removes from {@code objects} the log segments that a retained merged segment replaces, and
   * returns them grouped by that merged segment.
   */
  private static Map<StoredSegment, List<Target.ObjectInfo>> extractOriginals(
      LogChainListing chain, Map<String, Target.ObjectInfo> objects) {
    NavigableMap<Long, StoredSegment> byFirstSequence = new TreeMap<>();
    chain.segments().forEach(segment -> byFirstSequence.put(segment.name().first(), segment));
    Map<StoredSegment, List<Target.ObjectInfo>> originals = new LinkedHashMap<>();
    for (StoredSegment original : chain.supersededByMerge()) {
      StoredSegment merged =
          Objects.requireNonNull(byFirstSequence.floorEntry(original.name().first())).getValue();
      String name = original.name().objectName();
      if (objects.containsKey(name) && !objects.containsKey(merged.name().objectName())) {
        originals.computeIfAbsent(merged, _ -> new ArrayList<>()).add(objects.remove(name));
      }
    }
    return originals;
  }

  /**
   * Returns whether a merged segment, which is about to become the only copy, is intact. A damaged
   * one is deleted instead of its originals, if those are complete.
   */
  private boolean verifyMerged(StoredSegment merged) throws IOException {
    try {
      var _ = session.archive().store().get(merged.name().objectName());
      return true;
    } catch (ArchiveException e) {
      if (!e.isUnreadableObject()) {
        throw e;
      }
      failures.add(e);
      LogChainListing originals =
          LogChainListing.of(generation.chain(merged.name().chain()).supersededByMerge());
      if (e.reason() == ArchiveException.Reason.DAMAGED
          && originals.firstAbsent(merged.name().first()) > merged.name().last()) {
        delete(merged.name().objectName()).ifPresent(failures::add);
      }
      return false;
    }
  }

  /** Deletes the objects, and returns whether all deletions succeeded. */
  private boolean deleteAll(List<Target.ObjectInfo> objects) throws IOException {
    record Attempt(boolean attempted, Optional<ArchiveException> refusal) {}
    int before = failures.size();
    AtomicInteger refusals = new AtomicInteger();
    session
        .archive()
        .executor()
        .forEach(
            objects,
            object ->
                refusals.get() < MAX_REFUSALS
                    ? new Attempt(true, delete(object.name()))
                    : new Attempt(false, Optional.empty()),
            (object, attempt) -> {
              if (attempt.refusal().isPresent()) {
                refusals.incrementAndGet();
                failures.add(attempt.refusal().get());
              } else if (attempt.attempted()) {
                refusals.set(0);
                deleted.add(object);
              }
              progress.advance(object.size());
            });
    return failures.size() == before;
  }

  /** Deletes an object, and returns the failure if the object is protected. */
  private Optional<ArchiveException> delete(String name) throws IOException {
    try {
      session.delete(name);
      return Optional.empty();
    } catch (ArchiveException e) {
      if (e.reason() == ArchiveException.Reason.PROTECTED) {
        return Optional.of(e);
      }
      throw e;
    }
  }
}
