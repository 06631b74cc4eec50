package dev.flotilla.mvcc;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.mvcc.v1.Status;

/**
 * The replicated metadata of an etcd-style MVCC store: its revisions, its settings, and the start
 * time of the current Raft term, at which the TTLs of leases restart.
 */
final class MvccState extends ReplicatedState {
  private static final int FORMAT = 1;

  private static final long FIRST_REVISION = 1;

  private final DeferredDeletes deferredDeletes = new DeferredDeletes(this);

  /** Whether a log entry has set the settings. Until then, the defaults apply. */
  private boolean configured;

  private MvccSettings settings = MvccSettings.DEFAULT;
  private long revision;

  /** The oldest revision that can be read. */
  private long compactRevision;

  /** The revision and offset up to which compacted history has been physically removed. */
  private long removedRevision;

  private int removedOffset;

  /** Whether cleanup runs in short steps. A tick of level 8 turns this on for good. */
  private boolean paced;

  /** The compact revision before the latest compaction. It is 0 unless cleanup is paced. */
  private long previousCompactRevision;

  /** The counter from which lease ids are generated. */
  private long grantedLeases;

  private long term;
  private long termStartMillis;

  /** The hash of the current keys and values, without history. */
  private long keyspaceHash;

  /** The number of changes in the revision that is being written. */
  private int changes;

  private long totalChanges;
  private long savedRevision;
  private long savedHash;

  MvccState(KvEngine engine) {
    super(engine);
    load();
    beforeCommit(() -> stagedWrites().put(MvccKeys.STORE, groupMetadataRecord()));
  }

  @Override
  public void load() {
    super.load();
    deferredDeletes.load();
    changes = 0;
    byte[] record = get(MvccKeys.STORE);
    if (record == null) {
      configured = false;
      settings = MvccSettings.DEFAULT;
      revision = FIRST_REVISION;
      compactRevision = removedRevision = grantedLeases = term = termStartMillis = 0;
      keyspaceHash = 0;
      removedOffset = 0;
      paced = false;
      previousCompactRevision = 0;
      return;
    }
    RecordReader reader = new RecordReader(record, FORMAT);
    configured = reader.readByte() != 0;
    revision = reader.readNumber();
    compactRevision = reader.readNumber();
    removedRevision = reader.readNumber();
    removedOffset = reader.readInt();
    grantedLeases = reader.readNumber();
    term = reader.readNumber();
    termStartMillis = reader.readNumber();
    keyspaceHash = reader.readFixedLong();
    settings = MvccSettings.readFrom(reader);
    paced = !reader.atEnd();
    previousCompactRevision = paced ? reader.readNumber() : 0;
  }

  @Override
  protected byte[] groupMetadataRecord() {
    RecordWriter writer =
        new RecordWriter(80)
            .writeByte(FORMAT)
            .writeByte(configured ? 1 : 0)
            .writeNumber(revision)
            .writeNumber(compactRevision)
            .writeNumber(removedRevision)
            .writeNumber(removedOffset)
            .writeNumber(grantedLeases)
            .writeNumber(term)
            .writeNumber(termStartMillis)
            .writeFixedLong(keyspaceHash);
    settings.writeTo(writer);
    if (paced) {
      writer.writeNumber(previousCompactRevision);
    }
    return writer.toArray();
  }

  @Override
  public void setSavepoint() {
    super.setSavepoint();
    savedRevision = revision;
    savedHash = keyspaceHash;
  }

  @Override
  public void rollback() {
    super.rollback();
    revision = savedRevision;
    keyspaceHash = savedHash;
  }

  DeferredDeletes deferredDeletes() {
    return deferredDeletes;
  }

  boolean isConfigured() {
    return configured;
  }

  MvccSettings settings() {
    return settings;
  }

  void configure(MvccSettings newSettings) {
    configured = true;
    settings = newSettings;
  }

  boolean isPaced() {
    return paced;
  }

  void enablePacing() {
    paced = true;
  }

  long revision() {
    return revision;
  }

  /** Makes the next change start a new revision. Without a change, the revision stays. */
  void beginRevision() {
    changes = 0;
  }

  boolean isRevisionFull() {
    return changes == settings.maxChanges();
  }

  RefusedException tooManyChanges() {
    return new RefusedException(
        Status.STATUS_TOO_LARGE, "more than " + changes + " keys would change at once");
  }

  /**
   * Counts a change and returns its offset within the revision being written.
   *
   * @throws RefusedException when one revision would change too many keys
   */
  int nextChange() {
    if (isRevisionFull()) {
      throw tooManyChanges();
    }
    if (changes == 0) {
      revision++;
    }
    totalChanges++;
    return changes++;
  }

  /** Returns the changes that this instance has counted. Replicas agree only on differences. */
  long totalChanges() {
    return totalChanges;
  }

  void addToKeyspaceHash(long change) {
    keyspaceHash += change;
  }

  long keyspaceHash() {
    return keyspaceHash;
  }

  long compactRevision() {
    return compactRevision;
  }

  void compact(long atRevision) {
    previousCompactRevision = paced ? compactRevision : 0;
    compactRevision = atRevision;
  }

  /** Advances the revision to at least the given one, without changing any key. */
  void raiseRevision(long atLeast) {
    revision = Math.max(revision, atLeast);
  }

  long removedRevision() {
    return removedRevision;
  }

  int removedOffset() {
    return removedOffset;
  }

  void setRemovedUpTo(long eventRevision, int eventOffset) {
    removedRevision = eventRevision;
    removedOffset = eventOffset;
  }

  boolean hasHistoryToRemove() {
    return removedRevision < compactRevision;
  }

  /** Returns whether the removal of history is more than one compaction behind. */
  boolean isRemovalOverdue() {
    return removedRevision < previousCompactRevision;
  }

  long grantedLeases() {
    return grantedLeases;
  }

  void raiseGrantedLeases(long atLeast) {
    grantedLeases = Math.max(grantedLeases, atLeast);
  }

  long nextLeaseNumber() {
    return ++grantedLeases;
  }

  /**
   * Records the start of a term at its first entry that has a timestamp, which a leader's no-op
   * lacks. The store's clock follows the entries' timestamps. Leases restart at the recorded time,
   * so the period without a leader does not count against them.
   */
  void recordTermStart(long entryTerm, long timestampMillis) {
    if (entryTerm > term && timestampMillis > 0) {
      term = entryTerm;
      termStartMillis = clockMillis();
    }
  }

  /** Returns whether the current term has had no timestamped entry yet. */
  boolean awaitsTermStart() {
    return applied().term() > term;
  }

  /** Returns when the current leader started accepting commands. */
  long termStartMillis() {
    return termStartMillis;
  }
}
