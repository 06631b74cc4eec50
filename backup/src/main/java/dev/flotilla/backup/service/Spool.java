package dev.flotilla.backup.service;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.StoredSegment;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.proto.archive.v1.LogSegment;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Segments on the agent's own disk that wait for the target, oldest first. Thread-safe. */
final class Spool {
  /** A week of rounds. */
  private static final int MAX_SEGMENTS = 120_000;

  private final ObjectStore store;
  private final long maxBytes;
  private final Deque<StoredSegment> waiting = new ArrayDeque<>();
  private long bytes;

  Spool(ObjectStore store, long maxBytes) {
    this.store = store;
    this.maxBytes = maxBytes;
  }

  /**
   * Keeps the segments of an earlier run that continue the target's log, and deletes the others. A
   * writer on another machine may have written other rounds with the same numbers since.
   */
  synchronized void load(Generation target) throws ArchiveException {
    Set<String> uploaded = new HashSet<>();
    target.objects().forEach(object -> uploaded.add(object.name()));
    Map<String, Long> next = new HashMap<>();
    for (Target.Listed object : store.list("")) {
      SegmentName name =
          SegmentName.parse(object.name())
              .filter(
                  it -> it.generation().equals(target.name()) && !uploaded.contains(it.object()))
              .orElse(null);
      if (name != null) {
        long wanted =
            next.getOrDefault(name.chain(), target.chain(name.chain()).lastSequence() + 1);
        boolean follows = name.first() == wanted;
        next.put(name.chain(), follows ? name.last() + 1 : 0);
        if (follows) {
          waiting.add(new StoredSegment(name, object.size()));
          bytes += object.size();
          continue;
        }
      }
      store.delete(object.name());
    }
  }

  void add(SegmentName name, LogSegment segment) throws ArchiveException {
    int size = store.put(name.object(), segment.toByteArray());
    synchronized (this) {
      waiting.add(new StoredSegment(name, size));
      bytes += size;
    }
  }

  byte[] read(SegmentName name) throws ArchiveException {
    return store.get(name.object());
  }

  synchronized Optional<SegmentName> oldest() {
    return Optional.ofNullable(waiting.peekFirst()).map(StoredSegment::name);
  }

  synchronized Optional<SegmentName> newest() {
    return Optional.ofNullable(waiting.peekLast()).map(StoredSegment::name);
  }

  /** Only the uploader calls it. */
  void removeOldest() throws ArchiveException {
    store.delete(oldest().orElseThrow().object());
    synchronized (this) {
      bytes -= waiting.removeFirst().size();
    }
  }

  synchronized long bytes() {
    return bytes;
  }

  synchronized boolean isFull() {
    return bytes >= maxBytes || waiting.size() >= MAX_SEGMENTS;
  }
}
