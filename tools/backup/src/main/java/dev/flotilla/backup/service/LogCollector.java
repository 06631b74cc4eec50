package dev.flotilla.backup.service;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.write.BackupJob;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.AddedGroup;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.archive.v1.GroupEntries;
import dev.flotilla.proto.archive.v1.LogSegment;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.raft.v1.Entry;
import dev.flotilla.proto.raft.v1.EntryKind;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.CutGroup;
import dev.flotilla.proto.source.v1.LogPage;
import dev.flotilla.raft.request.CommandFrame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Copies the groups' committed log entries and cuts into segments in the {@link Spool}. Consecutive
 * segments form a chain; a gap in any group's log ends the chain, and the next cut begins a new
 * one. Only one thread may collect, but any thread may call {@link #end()} and {@link
 * #newestChain()}.
 */
final class LogCollector {
  /** Receives the reason when a gap ends a chain. */
  interface Listener {
    void onGap(String reason);
  }

  private final WriterSession session;
  private final OrderedExecutor reads;
  private final Spool spool;
  private final Listener listener;

  /** The end of the durably spooled log, or null before the first cut and after a gap. */
  private volatile @Nullable ChainEnd end;

  private String gapReason;
  private volatile String newestChain;

  private LogSegment.Builder segment = LogSegment.newBuilder();
  private SortedMap<Integer, CutPosition> positions = new TreeMap<>();
  private long segmentBytes;
  private int featureLevel;

  /** The groups of the newest cut, by id. */
  private Map<Integer, CutGroup> groups = Map.of();

  /** The failure that prevented reading a group in the current round, if any. */
  private @Nullable SourceException readFailure;

  /**
   * Creates a collector.
   *
   * @param resumed where an earlier run stopped, or null if its chain cannot be continued
   * @param newestChain the greatest chain name, or empty if there is no chain
   * @param gapReason why there is no chain to resume
   */
  LogCollector(
      WriterSession session,
      OrderedExecutor reads,
      Spool spool,
      @Nullable ChainEnd resumed,
      String newestChain,
      String gapReason,
      Listener listener) {
    this.session = session;
    this.reads = reads;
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

  /** Records the names and kinds of the cut's groups. */
  void updateGroups(Cut cut) {
    groups = cut.getGroupsList().stream().collect(Collectors.toMap(CutGroup::getGroup, it -> it));
  }

  void endChain(String reason) {
    end = null;
    gapReason = reason;
    listener.onGap(reason);
  }

  /**
   * Runs one round of collecting committed entries. An unresponsive group does not delay the other
   * groups' entries, but causes the cut to be omitted.
   *
   * @param cut the cut that was just taken, or null if taking it failed
   * @param afterSegment reports progress after each full segment, so that nodes can compact their
   *     logs during a long round
   * @throws DivergedHistoryException if a log has diverged; no diverged entry is spooled
   */
  void collect(@Nullable ArchivedCut cut, int clusterLevel, Runnable afterSegment)
      throws IOException {
    featureLevel = Math.max(featureLevel, clusterLevel);
    readFailure = null;
    ChainEnd from = end;
    if (from != null) {
      beginSegment(from.positions());
      if (cut != null) {
        requireSameHistory(cut);
        followAddedGroups(cut, from.nextSequence());
      }
    }
    if (end != null) {
      SortedMap<Integer, CutPosition> wanted =
          ChainEnd.byGroup(cut == null ? List.of() : cut.getPositionsList());
      Optional<String> gap = readLogs(wanted, afterSegment);
      if (cut != null && gap.isEmpty() && reached(wanted)) {
        // A group that is missing from the cut was removed, and its slots have migrated.
        positions.keySet().retainAll(wanted.keySet());
        if (cut.getMillis() > Objects.requireNonNull(end).lastCutMillis()) {
          segment.addCuts(withAddedGroups(cut));
        }
      }
      flush();
      gap.ifPresent(this::endChain);
    }
    if (end == null && cut != null) {
      beginChain(cut);
    }
  }

  /** Returns the failure that prevented the last round from reading a group, if any. */
  Optional<SourceException> readFailure() {
    return Optional.ofNullable(readFailure);
  }

  private void beginSegment(SortedMap<Integer, CutPosition> from) {
    positions = new TreeMap<>(from);
    segment = LogSegment.newBuilder();
    segmentBytes = 0;
  }

  /**
   * Adds the cut's new groups to the chain, from their first entry. A new group starts empty, and
   * the nodes retain its whole log until the service first reports how far it has archived that
   * group.
   */
  private void followAddedGroups(ArchivedCut cut, long sequence) {
    for (CutPosition at : cut.getPositionsList()) {
      CutGroup group = Objects.requireNonNull(groups.get(at.getGroup()));
      positions.computeIfAbsent(
          group.getGroup(),
          id ->
              CutPosition.newBuilder()
                  .setGroup(id)
                  .setAdded(
                      AddedGroup.newBuilder()
                          .setName(group.getName())
                          .setKind(group.getKind())
                          .setSequence(sequence))
                  .build());
    }
  }

  private ArchivedCut withAddedGroups(ArchivedCut cut) {
    ArchivedCut.Builder marked = cut.toBuilder();
    marked.getPositionsBuilderList().forEach(this::markIfAdded);
    return marked.build();
  }

  private void markIfAdded(CutPosition.Builder at) {
    CutPosition known = position(at.getGroup());
    if (known.hasAdded()) {
      at.setAdded(known.getAdded());
    }
  }

  /** Begins a chain. Like a backup, a chain is named by its timestamp, so names sort by time. */
  private void beginChain(ArchivedCut cut) throws IOException {
    String chain = ObjectNames.backupId(cut.getMillis());
    if (chain.compareTo(newestChain) <= 0) {
      chain = ObjectNames.backupId(ObjectNames.millisOf(newestChain) + 1);
    }
    newestChain = chain;
    beginSegment(ChainEnd.byGroup(cut.getPositionsList()));
    reads.forEach(
        cut.getPositionsList(), this::withChecksum, (_, at) -> positions.put(at.getGroup(), at));
    segment.addCuts(cut);
    flush(new ChainEnd(chain, 1, positions, 0, gapReason));
  }

  private CutPosition withChecksum(CutPosition at) {
    try {
      LogPage page = session.source().readLog(at.getGroup(), at.getIndex(), 1);
      return page.getEntriesCount() == 0
          ? at
          : ChainEnd.positionOf(at.getGroup(), page.getEntries(0)).mergeFrom(at).build();
    } catch (SourceException _) {
      return at; // the checksum is set with the group's next entry
    }
  }

  /**
   * Checks that the cut extends the archived logs. Committed entries change only if the nodes' data
   * directories were rolled back to a copy.
   */
  private void requireSameHistory(ArchivedCut cut) throws DivergedHistoryException {
    for (CutPosition at : cut.getPositionsList()) {
      CutPosition known = positions.get(at.getGroup());
      if (known != null
          && (at.getIndex() < known.getIndex()
              || at.getTerm() < known.getTerm()
              || (at.getIndex() == known.getIndex() && !isSameState(at, known)))) {
        throw new DivergedHistoryException(at.getGroup());
      }
    }
  }

  private static boolean isSameState(CutPosition one, CutPosition other) {
    return one.getTerm() == other.getTerm()
        && (!one.hasStateHash()
            || !other.hasStateHash()
            || one.getStateHash() == other.getStateHash());
  }

  /**
   * Reads the entries after {@code last}. A diverged log may have the same indexes and terms, so
   * the last archived entry is read again and its checksum compared.
   */
  private LogPage readAfter(CutPosition last) throws IOException {
    int group = last.getGroup();
    try {
      if (last.hasEntryCrc()) {
        LogPage page = session.source().readLog(group, last.getIndex(), BackupJob.PAGE_BYTES);
        if (page.getEntriesCount() == 0) {
          return page;
        }
        if (ChainEnd.positionOf(group, page.getEntries(0)).getEntryCrc() != last.getEntryCrc()) {
          throw new DivergedHistoryException(group);
        }
        // A large entry fills a page alone, in which case the following entries need a second read.
        if (page.getEntriesCount() > 1 || page.getAppliedIndex() <= last.getIndex()) {
          return page.toBuilder().removeEntries(0).build();
        }
      }
    } catch (SourceException e) {
      if (e.reason() != SourceException.Reason.COMPACTED) {
        throw e;
      }
    }
    return session.source().readLog(group, last.getIndex() + 1, BackupJob.PAGE_BYTES);
  }

  private boolean reached(Map<Integer, CutPosition> wanted) {
    return wanted.values().stream()
        .allMatch(at -> position(at.getGroup()).getIndex() >= at.getIndex());
  }

  private CutPosition position(int group) {
    return Objects.requireNonNull(positions.get(group));
  }

  /**
   * Reads one page from every group concurrently, and repeats for the groups that have more. A
   * distant cluster thus costs one round trip per page of the busiest group, not per group. Returns
   * the reason for a gap if needed entries have been compacted.
   */
  private Optional<String> readLogs(Map<Integer, CutPosition> wanted, Runnable afterSegment)
      throws IOException {
    Round round = new Round(afterSegment);
    round.laggingGroups.addAll(positions.keySet());
    while (!round.laggingGroups.isEmpty() && !round.isOver()) {
      List<CutPosition> due =
          round.laggingGroups.stream()
              .map(this::position)
              .filter(at -> needsRead(at, wanted))
              .toList();
      round.laggingGroups.clear();
      reads.forEach(due, round::read, (last, result) -> round.accept(last.getGroup(), result));
    }
    return Optional.ofNullable(round.gap);
  }

  private static boolean needsRead(CutPosition last, Map<Integer, CutPosition> wanted) {
    CutPosition atCut = wanted.get(last.getGroup());
    return wanted.isEmpty() || (atCut != null && atCut.getIndex() > last.getIndex());
  }

  /** The result of reading one page of a log. The page is empty if the read failed. */
  private record ReadResult(LogPage page, @Nullable SourceException failure) {}

  /** One pass over all groups' logs. Only {@link #read} runs outside the collector's thread. */
  private final class Round {
    final List<Integer> laggingGroups = new ArrayList<>();
    volatile @Nullable String gap;

    /** Each group's applied index at its first page. Reading stops there, so the round ends. */
    private final SortedMap<Integer, Long> targetIndexes = new TreeMap<>();

    private final Runnable afterSegment;

    Round(Runnable afterSegment) {
      this.afterSegment = afterSegment;
    }

    boolean isOver() {
      return gap != null || spool.isFull();
    }

    ReadResult read(CutPosition last) throws IOException {
      try {
        return new ReadResult(isOver() ? LogPage.getDefaultInstance() : readAfter(last), null);
      } catch (SourceException e) {
        return new ReadResult(LogPage.getDefaultInstance(), e);
      }
    }

    void accept(int group, ReadResult result) throws IOException {
      if (isOver()) {
        return;
      }
      SourceException failure = result.failure();
      if (failure != null) {
        switch (failure.reason()) {
          case COMPACTED ->
              gap =
                  "the nodes have compacted entries of group " + group + " that the archive lacks";
          case UNAVAILABLE -> readFailure = failure;
          case NO_SUCH_GROUP -> {}
          default -> throw failure;
        }
      }
      LogPage page = result.page();
      if (page.getEntriesCount() == 0) {
        return;
      }
      add(group, page);
      if (position(group).getIndex()
          < targetIndexes.computeIfAbsent(group, _ -> page.getAppliedIndex())) {
        laggingGroups.add(group);
      }
      if (segmentBytes >= BackupJob.OBJECT_BYTES) {
        flush();
        afterSegment.run();
      }
    }
  }

  private void add(int group, LogPage page) {
    Entry last = page.getEntriesList().getLast();
    GroupEntries.Builder entries =
        segment.addLogsBuilder().setGroup(group).addAllEntries(page.getEntriesList());
    CutPosition.Builder position = ChainEnd.positionOf(group, last);
    if (page.hasStateHash()) {
      entries.setStateHash(page.getStateHash());
      position.setStateHash(page.getStateHash());
    }
    markIfAdded(position);
    positions.put(group, position.build());
    segmentBytes += page.getSerializedSize();
    GroupKind kind = groups.getOrDefault(group, CutGroup.getDefaultInstance()).getKind();
    if (featureLevel < Levels.NEWEST && kind == GroupKind.GROUP_KIND_KV) {
      page.getEntriesList().forEach(this::raiseLevel);
    }
  }

  /**
   * Raises the segment's feature level to the level that the entry's commands need, so that the
   * previous release rejects the segment. The cluster's level may have risen since it was last
   * queried.
   */
  private void raiseLevel(Entry entry) {
    if (entry.getKind() != EntryKind.ENTRY_KIND_COMMAND) {
      return;
    }
    for (byte[] command : CommandFrame.decode(entry.getPayload().toByteArray())) {
      featureLevel = Math.max(featureLevel, CommandOperation.levelOf(ByteString.copyFrom(command)));
    }
  }

  private void flush() throws IOException {
    if (segment.getLogsCount() > 0 || segment.getCutsCount() > 0) {
      flush(Objects.requireNonNull(end));
    }
  }

  private void flush(ChainEnd from) throws IOException {
    LogSegment full = segment.setLevel(featureLevel).addAllEnds(positions.values()).build();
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
            from.gapReason());
    beginSegment(positions);
  }
}
