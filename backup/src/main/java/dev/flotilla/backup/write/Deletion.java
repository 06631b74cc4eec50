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

/** Deletes from one generation as far as the target allows, and notes what has really gone. */
final class Deletion {
  /** A bucket may lock millions of objects, so a folder is left after so many refusals in a row. */
  private static final int MAX_REFUSALS = 20;

  private final WriterSession session;
  private final Generation found;
  private final ProgressMeter progress;
  private final List<Target.Listed> deleted = new ArrayList<>();
  private final List<ArchiveException> failures = new ArrayList<>();

  Deletion(WriterSession session, Generation found, ProgressMeter progress) {
    this.session = session;
    this.found = found;
    this.progress = progress;
  }

  List<Target.Listed> deleted() {
    return deleted;
  }

  List<ArchiveException> failures() {
    return failures;
  }

  /** Returns the ids of those that have gone. */
  SortedSet<String> deleteManifests(SortedSet<String> ids) throws IOException {
    SortedSet<String> gone = new TreeSet<>();
    for (String id : ids) {
      delete(ObjectNames.backups(found.name()) + id)
          .ifPresentOrElse(failures::add, () -> gone.add(id));
    }
    return gone;
  }

  void deleteObjects(RetentionPlan plan) throws IOException {
    Map<String, Target.Listed> left = new LinkedHashMap<>();
    plan.objects().forEach(object -> left.put(object.name(), object));
    List<Map<StoredSegment, List<Target.Listed>>> merges = new ArrayList<>();
    found.chains().values().forEach(chain -> merges.add(takeOriginals(chain, left)));
    Map<String, List<Target.Listed>> folders = new LinkedHashMap<>();
    left.forEach((name, object) ->
        folders
            .computeIfAbsent(name.substring(0, name.lastIndexOf('/')), _ -> new ArrayList<>())
            .add(object));
    progress.begin("deleting", plan.bytes());
    try {
      for (List<Target.Listed> folder : folders.values()) {
        var _ = deleteAll(folder);
      }
      for (Map<StoredSegment, List<Target.Listed>> chain : merges) {
        for (var merge : chain.entrySet()) {
          // Locks end in the order of age, so later segments are locked too.
          if (isIntact(merge.getKey()) && !deleteAll(merge.getValue())) {
            break;
          }
        }
      }
    } finally {
      progress.end();
    }
  }

  /** Takes out the segments that go because a merged one stays, by that one. */
  private static Map<StoredSegment, List<Target.Listed>> takeOriginals(
      LogChainListing chain, Map<String, Target.Listed> objects) {
    NavigableMap<Long, StoredSegment> byFirst = new TreeMap<>();
    chain.segments().forEach(segment -> byFirst.put(segment.name().first(), segment));
    Map<StoredSegment, List<Target.Listed>> originals = new LinkedHashMap<>();
    for (StoredSegment original : chain.replaced()) {
      StoredSegment merged =
          Objects.requireNonNull(byFirst.floorEntry(original.name().first())).getValue();
      String name = original.name().object();
      if (objects.containsKey(name) && !objects.containsKey(merged.name().object())) {
        originals.computeIfAbsent(merged, _ -> new ArrayList<>()).add(objects.remove(name));
      }
    }
    return originals;
  }

  /** A merged segment is about to become the only copy. If it is damaged, it goes instead. */
  private boolean isIntact(StoredSegment merged) throws IOException {
    try {
      var _ = session.archive().store().get(merged.name().object());
      return true;
    } catch (ArchiveException e) {
      if (!e.concernsOneObject()) {
        throw e;
      }
      failures.add(e);
      LogChainListing originals = LogChainListing.of(found.chain(merged.name().chain()).replaced());
      if (e.reason() == ArchiveException.Reason.DAMAGED
          && originals.firstAbsent(merged.name().first()) > merged.name().last()) {
        delete(merged.name().object()).ifPresent(failures::add);
      }
      return false;
    }
  }

  /** Returns whether the target has let them all go. */
  private boolean deleteAll(List<Target.Listed> objects) throws IOException {
    record Attempt(boolean made, Optional<ArchiveException> refusal) {}
    int before = failures.size();
    AtomicInteger refusals = new AtomicInteger();
    session
        .archive()
        .work()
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
              } else if (attempt.made()) {
                refusals.set(0);
                deleted.add(object);
              }
              progress.advance(object.size());
            });
    return failures.size() == before;
  }

  /** Returns the target's refusal. */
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
