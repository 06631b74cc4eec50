package dev.flotilla.backup.service;

import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.write.BackupJob;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.archive.v1.GroupEntries;
import dev.flotilla.proto.archive.v1.LogSegment;
import dev.flotilla.proto.raft.v1.Entry;
import dev.flotilla.proto.source.v1.LogPage;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Copies the groups' logs and the cuts into the spool. One thread collects; any may ask. */
final class LogCollector {
  /** Hears why a chain ends. */
  interface Listener {
    void gap(String reason);
  }

  private final WriterSession session;
  private final Spool spool;
  private final Listener listener;

  /** What the spool has durably; null before the first cut and after a gap. */
  private volatile @Nullable ChainEnd end;

  private String gapReason;
  private volatile String newestChain;

  // The segment that is being filled.
  private LogSegment.Builder segment = LogSegment.newBuilder();
  private SortedMap<Integer, CutPosition> positions = new TreeMap<>();
  private long segmentBytes;
  private int level;

  /**
   * @param resumed where an earlier run has stopped, if its chain can go on
   * @param newestChain the greatest name that any chain has; empty = there is none
   * @param gapReason why there is no chain to resume
   */
  LogCollector(
      WriterSession session,
      Spool spool,
      @Nullable ChainEnd resumed,
      String newestChain,
      String gapReason,
      Listener listener) {
    this.session = session;
    this.spool = spool;
    this.end = resumed;
    this.newestChain = newestChain;
    this.gapReason = gapReason;
    this.listener = listener;
  }

  @Nullable ChainEnd end() {
    return end;
  }

  String newestChain() {
    return newestChain;
  }

  void endChain(String reason) {
    end = null;
    gapReason = reason;
    listener.gap(reason);
  }

  /**
   * Collects what the groups have committed. A group that does not answer delays no other's
   * entries, but the cut is left out.
   *
   * @param cut just taken; null when none could be
   * @param afterSegment runs after each full segment, so that nodes can compact during a long round
   */
  void collect(@Nullable ArchivedCut cut, int clusterLevel, Runnable afterSegment)
      throws IOException {
    level = clusterLevel;
    ChainEnd from = end;
    if (from != null) {
      begin(from.positions());
      if (cut != null) {
        contradiction(cut).ifPresent(this::endChain);
      }
    }
    if (end != null) {
      SortedMap<Integer, CutPosition> wanted =
          ChainEnd.byGroup(cut == null ? List.of() : cut.getPositionsList());
      Optional<String> gap = readLogs(wanted, afterSegment);
      boolean sameGroups = positions.keySet().containsAll(wanted.keySet());
      if (cut != null && gap.isEmpty() && sameGroups && reached(wanted)) {
        // A group that a cut lacks was removed, and the others have its slots by now.
        positions.keySet().retainAll(wanted.keySet());
        if (cut.getMillis() > Objects.requireNonNull(end).lastCutMillis()) {
          segment.addCuts(cut);
        }
      }
      flush();
      if (gap.isPresent()) {
        endChain(gap.get());
      } else if (!sameGroups) {
        end = null;
        gapReason = "a group was added";
      }
    }
    if (end == null && cut != null) {
      beginChain(cut);
    }
  }

  private void begin(SortedMap<Integer, CutPosition> from) {
    positions = new TreeMap<>(from);
    segment = LogSegment.newBuilder();
    segmentBytes = 0;
  }

  private void beginChain(ArchivedCut cut) throws IOException {
    String chain = ObjectNames.backupId(cut.getMillis());
    if (chain.compareTo(newestChain) <= 0) {
      chain = ObjectNames.backupId(ObjectNames.millisOf(newestChain) + 1);
    }
    newestChain = chain;
    begin(ChainEnd.byGroup(cut.getPositionsList()));
    segment.addCuts(cut);
    flush(new ChainEnd(chain, 1, positions, 0, gapReason));
  }

  /** Committed entries never change, unless someone has put older folders under the nodes. */
  private Optional<String> contradiction(ArchivedCut cut) {
    for (CutPosition at : cut.getPositionsList()) {
      CutPosition known = positions.get(at.getGroup());
      if (known != null
          && (at.getIndex() < known.getIndex()
              || at.getTerm() < known.getTerm()
              || (at.getIndex() == known.getIndex() && at.getTerm() != known.getTerm()))) {
        return Optional.of("the log of group " + at.getGroup() + " is not the archived one");
      }
    }
    return Optional.empty();
  }

  private boolean reached(Map<Integer, CutPosition> wanted) {
    return wanted.values().stream()
        .allMatch(at -> position(at.getGroup()).getIndex() >= at.getIndex());
  }

  private CutPosition position(int group) {
    return Objects.requireNonNull(positions.get(group));
  }

  /** Reads a page of each group in turn. Returns the reason if entries are gone. */
  private Optional<String> readLogs(Map<Integer, CutPosition> wanted, Runnable afterSegment)
      throws IOException {
    // A group is read up to what it had applied at its first page, so that the round ends.
    SortedMap<Integer, Long> goals = new TreeMap<>();
    Deque<Integer> turns = new ArrayDeque<>(positions.keySet());
    while (!turns.isEmpty() && !spool.isFull()) {
      int group = turns.remove();
      CutPosition atCut = wanted.get(group);
      if (!wanted.isEmpty() && (atCut == null || atCut.getIndex() <= position(group).getIndex())) {
        continue;
      }
      LogPage page;
      try {
        page =
            session.source().readLog(group, position(group).getIndex() + 1, BackupJob.PAGE_BYTES);
      } catch (SourceException e) {
        switch (e.reason()) {
          case COMPACTED -> {
            return Optional.of(
                "the nodes have compacted entries of group " + group + " that the archive lacks");
          }
          case UNAVAILABLE, NO_SUCH_GROUP -> {
            continue;
          }
          default -> throw e;
        }
      }
      if (page.getEntriesCount() == 0) {
        continue;
      }
      add(group, page);
      if (position(group).getIndex() < goals.computeIfAbsent(group, _ -> page.getAppliedIndex())) {
        turns.add(group);
      }
      if (segmentBytes >= BackupJob.OBJECT_BYTES) {
        flush();
        afterSegment.run();
      }
    }
    return Optional.empty();
  }

  private void add(int group, LogPage page) {
    Entry last = page.getEntriesList().getLast();
    GroupEntries.Builder entries =
        segment.addLogsBuilder().setGroup(group).addAllEntries(page.getEntriesList());
    CutPosition.Builder position =
        CutPosition.newBuilder().setGroup(group).setIndex(last.getIndex()).setTerm(last.getTerm());
    if (page.hasStateHash()) {
      entries.setStateHash(page.getStateHash());
      position.setStateHash(page.getStateHash());
    }
    positions.put(group, position.build());
    segmentBytes += page.getSerializedSize();
  }

  private void flush() throws IOException {
    if (segment.getLogsCount() > 0 || segment.getCutsCount() > 0) {
      flush(Objects.requireNonNull(end));
    }
  }

  private void flush(ChainEnd from) throws IOException {
    LogSegment full = segment.setLevel(level).addAllEnds(positions.values()).build();
    long sequence = from.nextSequence();
    SegmentName name =
        SegmentName.of(session.generation(), from.chain(), sequence, sequence, full.getCutsList());
    spool.add(name, full);
    end =
        new ChainEnd(
            from.chain(),
            sequence + 1,
            positions,
            Math.max(from.lastCutMillis(), name.lastCutMillis()),
            from.reason());
    begin(positions);
  }
}
