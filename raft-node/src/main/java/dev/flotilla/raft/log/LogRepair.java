package dev.flotilla.raft.log;

import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.core.LogReader;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Salvages the intact part of a damaged write-ahead log. Changes nothing before {@link
 * #replaceLog}.
 *
 * <p>A run is a series of {@link Batch}es without a gap that begins with a segment's checkpoint.
 * Damage ends a run; the next one begins with a later segment. The end of a run is a state that the
 * log really had at some time. So for each group:
 *
 * <ul>
 *   <li>If all its live entries are in a run that reaches the log's end, the group has lost
 *       nothing: everything else is in the checkpoint at the run's beginning.
 *   <li>Otherwise it may have lost something. The newest run that has its entries without a hole is
 *       kept. The replica must take a new incarnation before the log is replaced, so that its group
 *       no longer relies on its earlier votes and acknowledgements.
 * </ul>
 */
public final class LogRepair implements AutoCloseable {
  private static final long COPY_BYTES = 1L << 20;

  private final Disk disk;
  private final String directory;
  private final LogIdentity identity;
  private final List<SegmentScanner> scanners = new ArrayList<>();
  private final SegmentScanner.Window window = new SegmentScanner.Window();
  private final NavigableMap<Long, Segment> segments = new TreeMap<>();

  /** Positions in {@code scanners} of the segments with a valid header. */
  private final SortedSet<Integer> validHeaders = new TreeSet<>();

  /** The groups' states as rebuilt from each run, oldest first. */
  private final List<LogReplay> runs = new ArrayList<>();

  private boolean endReached;

  private final SortedMap<Integer, GroupState> intact = new TreeMap<>();

  /** Groups that may have lost records, with their remaining state. */
  private final SortedMap<Integer, GroupState> damaged = new TreeMap<>();

  private LogRepair(Disk disk, String directory, LogIdentity identity) {
    this.disk = disk;
    this.directory = directory;
    this.identity = identity;
  }

  /**
   * Reads a log that {@link WriteAheadLog#open} has refused.
   *
   * @throws ForeignLogException when a part of it belongs to another node or data directory
   */
  public static LogRepair read(Disk disk, String directory, LogIdentity identity)
      throws IOException {
    LogRepair repair = new LogRepair(disk, directory, identity);
    try {
      repair.openSegments();
      repair.findRuns();
      repair.classifyGroups();
      return repair;
    } catch (IOException | RuntimeException e) {
      DiskFiles.cleanUpAfterFailure(e, repair);
      throw e;
    }
  }

  /** Returns the groups that have lost nothing. */
  public SortedSet<Integer> intactGroups() {
    return Collections.unmodifiableSortedSet(new TreeSet<>(intact.keySet()));
  }

  /** Returns the groups that may have lost records, except those missing from the log entirely. */
  public SortedSet<Integer> damagedGroups() {
    return Collections.unmodifiableSortedSet(new TreeSet<>(damaged.keySet()));
  }

  /** Returns the group's last term and vote in the log, or else {@link HardState#INITIAL}. */
  public HardState hardState(int group) {
    GroupState state = intact.getOrDefault(group, damaged.get(group));
    return state == null ? HardState.INITIAL : state.hardState();
  }

  /** Returns the group's last membership in the log, or else {@link Membership#EMPTY}. */
  public Membership membership(int group) {
    GroupState state = intact.getOrDefault(group, damaged.get(group));
    return state == null
        ? Membership.EMPTY
        : new SalvagedLog(state, new EntryReader(segments, null)).membershipAt(state.lastIndex());
  }

  private record SalvagedLog(GroupState state, EntryReader reader) implements LogReader {
    @Override
    public SnapshotMeta base() {
      return state.base();
    }

    @Override
    public long lastIndex() {
      return state.lastIndex();
    }

    @Override
    public List<Entry> read(long from, long to, long maxBytes) {
      try {
        return reader.read(state, from, to, maxBytes);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Replaces the damaged log by a new one with all that was found. A crash at any moment leaves the
   * old log or the new one; {@link #finishReplacing} completes the replacement.
   */
  public void replaceLog(WalOptions options) throws IOException {
    String staging = stagingPath(directory);
    disk.deleteRecursively(staging);
    try (WriteAheadLog copy = WriteAheadLog.open(disk, staging, identity, options)) {
      EntryReader reader = new EntryReader(segments, null);
      SortedMap<Integer, GroupState> all = new TreeMap<>(intact);
      all.putAll(damaged);
      for (GroupState state : all.values()) {
        copy(state, reader, copy.create(state.group, state.base()), copy);
      }
      copy.sync();
    }
    close();
    disk.rename(staging, repairedPath(directory));
    disk.syncDirectory(DiskFiles.parent(directory));
    finishReplacing(disk, directory);
  }

  private static void copy(GroupState from, EntryReader reader, GroupLog to, WriteAheadLog log)
      throws IOException {
    to.setHardState(from.hardState());
    log.sync();
    SnapshotMeta base = from.base();
    long next = base.index() + 1;
    while (next <= from.lastIndex()) {
      List<Entry> page = reader.read(from, next, from.lastIndex(), COPY_BYTES);
      to.append(page);
      log.sync();
      next = page.getLast().index() + 1;
    }
  }

  /** Completes a replacement that a crash interrupted; does nothing when there is none. */
  static void finishReplacing(Disk disk, String directory) throws IOException {
    String repaired = repairedPath(directory);
    if (disk.exists(repaired)) {
      // Make the rename of the repaired log durable before the old log is deleted.
      disk.syncDirectory(DiskFiles.parent(directory));
      disk.deleteRecursively(directory);
      disk.syncDirectory(DiskFiles.parent(directory));
      disk.rename(repaired, directory);
      disk.syncDirectory(DiskFiles.parent(directory));
    }
  }

  static boolean isReplacing(Disk disk, String directory) throws IOException {
    return disk.exists(repairedPath(directory));
  }

  private static String stagingPath(String directory) {
    return directory + ".staging";
  }

  private static String repairedPath(String directory) {
    return directory + ".repaired";
  }

  private void openSegments() throws IOException {
    for (String name : disk.list(directory)) {
      if (!LogFormat.isSegmentName(name)) {
        continue;
      }
      long sequence = LogFormat.sequenceOf(name);
      if (sequence < 1 || sequence > LogPointer.MAX_SEQUENCE) {
        continue;
      }
      String path = directory + "/" + name;
      DiskFile file = disk.open(path, Disk.OpenMode.READ);
      Segment segment = new Segment(sequence, path, file, file.size(), file.size());
      segments.put(sequence, segment);
      scanners.add(new SegmentScanner(segment, window));
      try {
        SegmentHeader.check(file, path, identity, sequence);
        validHeaders.add(scanners.size() - 1);
      } catch (LogDamagedException e) {
        // The next run begins after this segment.
      }
    }
  }

  private void findRuns() throws IOException {
    int at = 0;
    while (at < scanners.size()) {
      Batch first = validHeaders.contains(at) ? firstBatch(at) : null;
      at = first == null ? at + 1 : replayRun(at, first);
    }
  }

  private @Nullable Batch firstBatch(int at) throws IOException {
    return scanners.get(at).batchAt(LogFormat.SEGMENT_HEADER_BYTES);
  }

  /** Follows the run that begins with this segment; returns where to look for the next one. */
  private int replayRun(int from, Batch firstOfRun) throws IOException {
    LogReplay replay = new LogReplay();
    runs.add(replay);
    long nextBatch = firstOfRun.number();
    int previousCrc = firstOfRun.previousCrc();
    int at = from;
    while (true) {
      int next = at + 1;
      Batch firstOfNext = null;
      while (next < scanners.size() && validHeaders.contains(next)) {
        firstOfNext = firstBatch(next);
        if (firstOfNext != null) {
          break;
        }
        next++;
      }
      // At startup, a node copies its last batches to a new segment, because they may not have been
      // synced. The next segment therefore supersedes the batches from its first batch number on.
      long limit = firstOfNext == null ? Long.MAX_VALUE : firstOfNext.number();
      long position = LogFormat.SEGMENT_HEADER_BYTES;
      while (nextBatch < limit) {
        Batch batch = scanners.get(at).batchAt(position);
        if (batch == null || batch.number() != nextBatch || batch.previousCrc() != previousCrc) {
          break;
        }
        if (!apply(replay, scanners.get(at).segment(), batch)) {
          return at + 1;
        }
        previousCrc = batch.crc();
        nextBatch++;
        position = batch.end();
      }
      if (nextBatch == limit) {
        at = next;
      } else if (next < scanners.size()) {
        return next;
      } else {
        endReached =
            scanners.get(at).segment().sequence >= new SegmentMarker(disk, directory).sequence()
                && isTornTail(at, position, nextBatch)
                && hasCompleteCheckpoint(replay);
        return next;
      }
    }
  }

  private static boolean apply(LogReplay replay, Segment segment, Batch batch) {
    try {
      for (LogRecovery.LocatedRecord record : LogRecovery.parseRecords(segment, batch)) {
        replay.apply(record.record(), record.path(), record.location());
      }
      return true;
    } catch (LogDamagedException e) {
      return false;
    }
  }

  /**
   * Returns whether the missing batch can be a torn write. Each batch records which earlier ones
   * had been synced, so a later batch may prove otherwise.
   */
  private boolean isTornTail(int at, long position, long missing) throws IOException {
    for (int i = at; i < scanners.size(); i++) {
      long from = i == at ? position : LogFormat.SEGMENT_HEADER_BYTES;
      if (scanners.get(i).findProofOfSync(from, missing) != null) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether the last checkpoint is complete, which is required to know all groups. */
  private static boolean hasCompleteCheckpoint(LogReplay replay) {
    try {
      replay.finishCheckpoint();
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private void classifyGroups() {
    if (endReached) {
      runs.getLast()
          .groups()
          .forEach((group, state) -> {
            if (isComplete(state)) {
              intact.put(group, state);
            } else {
              keepNewestComplete(group);
            }
          });
      boolean damageNotLocated =
          runs.size() == 1 && damaged.isEmpty() && validHeaders.size() == scanners.size();
      if (damageNotLocated && validHeaders.contains(0)) {
        // The log was refused as damaged, yet this scan has found no gap. Any group may be
        // affected, so none counts as intact.
        damaged.putAll(intact);
        intact.clear();
      }
      return;
    }
    for (LogReplay run : runs) {
      run.groups().keySet().forEach(this::keepNewestComplete);
    }
  }

  private void keepNewestComplete(int group) {
    for (LogReplay run : runs.reversed()) {
      GroupState state = run.groups().get(group);
      if (state != null && isComplete(state)) {
        damaged.put(group, state);
        return;
      }
    }
  }

  /** Returns whether the run has all of the group's entries. Earlier ones are {@code ABSENT}. */
  private static boolean isComplete(GroupState state) {
    return state.entries().isEmpty() || state.entries().firstLocation() != LogPointer.ABSENT;
  }

  @Override
  public void close() throws IOException {
    for (Segment segment : segments.values()) {
      segment.file.close();
    }
  }
}
