package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.StateDigest;

/**
 * The storage format. Replicas of different versions exchange it in snapshots.
 *
 * <pre>
 * key                                            value (first byte: version, now 2)
 * slot(2) 0x00                                   slot record     slotRev
 * slot(2) 0x10 clientHigh(8) clientLow(8)        session         lastActive indexedAt floor count
 *                                                                { seqDelta  length  answer }*
 * slot(2) 0x20 key                               data            revision createRevision changes expiresAt value…
 *                                                typed (version 3): revision createRevision changes expiresAt
 *                                                                type&lt;&lt;1|hasParts (1) [revision ordinal] value…
 * slot(2) 0x30 attempt                           locks           number preparedAt
 *                                                                { length key  expiresAt  write }*
 * slot(2) 0x31 attempt key                       intent          keyExists&lt;&lt;1|granted (1) stagedRevision nextPage(8),
 *                                                                then a record of locks with one entry and an empty key
 * slot(2) 0x32 attempt                           intents' header number createdAt start leaseUntil writtenAt
 *                                                                databases outcome(1) intents cursor…
 * slot(2) 0x40 attempt                           decision        decidedAt { slot number }*
 * slot(2) 0x41                                   fence           ballot floor
 * slot(2) 0x50 partsId number(8)                 part            content…
 * slot(2) 0x51 partsId                           garbage         dueAt nextPart(8)
 * 0xFFFA  escaped key 0x00 0x00 attempt          pending key     empty
 * 0xFFFB  key of locks, a header or a decision   unfinished      empty
 * 0xFFFC  key of a record                        deferred expiry millis(8)
 * 0xFFFD  key                                    key order      empty
 * 0xFFFF  0x00, the header's extension           key counters    (version 1) expired length cursor
 *                                                                { database(1) keys(8) withTtl(8) deadlineSeconds(8) }*
 * 0xFFFF  0x01                                   slot table      epoch settings(5) runs { from length state epoch }*
 * 0xFFFF  0x02                                   moves           outgoing, then incoming:
 *                                                                id phase count { slot }* pages digest(8) frozenIndex cursor
 * 0xFFFF  0x03                                   summaries' seal generation digest(8)
 * 0xFFFF  0x04  key of a large data record       summary         generation hash(8) length, the record up to its value
 * 0xFFFF  0x05                                   quotas          revision { id(1) length prefix flags(1) fullUntil }*
 * 0xFFFF  0x06  id(1)                            quota's progress evicted refused counting(1) [next key]
 * 0xFFFF  0x06  id(1) measure(1)                 quota's walk    next key
 * 0xFFFF  0x07  slot(2) id(1)                    quota in a slot bytes keys
 * 0xFFFF  0x10  slot(2) id(1)                    the same, with exact sizes
 * 0xFFFF  0x11  slot(2) id(1)                    the same, of the keys with a TTL
 * 0xFFFF  0x20  dueAt(8) key of a data record    due key         empty
 * </pre>
 *
 * {@link RecordKeys} describes the expiry index and the header. An answer in a session is {@code
 * fingerprint code&lt;&lt;1|existed (1) revision [number (8)] [value]}; that of a batch has a
 * {@code BatchResult} after the fingerprint, and that of a transaction a {@code TxnAnswer}. An
 * attempt is {@code ballot(8) random(8) anchorSlot(2)}. A lock's write is 0 for none, {@code 1
 * length data} for a value, {@code 2 expiresAt} for a new expiry, 3 for a removal, and {@code 4
 * length data count { number(8) edit }*} for a value with edits of its parts. {@code 5 length note}
 * may come before it. An edit is 0 for a delete, {@code 1 length content}, or {@code 2 count {
 * offset remove length bytes }*}. A partsId is {@code revision(8) ordinal(2)}. Locks, decisions,
 * fences, typed keys, parts and garbage records exist from level 5 on, and quotas from level 6. A
 * quota's flags are, from the lowest bit: evicts, only volatile, exact sizes, recounts, overfull.
 * All but the first exist from level 7 on, as do intents, their headers, the records of walks and
 * the counts under 0x10 and 0x11. So do due keys, which index the hashes whose values begin with a
 * {@link dev.flotilla.proto.expiry.FieldExpiry}. Numbers in keys are big endian, so that keys sort
 * by number. Numbers in values are varints (7 bits per byte, low first) unless a width is given.
 * Times are milliseconds of the replicated clock, 0 = never.
 *
 * <p><b>A slot is a range.</b> All records of a slot lie in {@code [slot, slot + 1)}, so that a
 * slot can be moved or dropped as one range. The slot table is not part of a slot, and the indexes,
 * of expiry, of keys in their order and of unfinished transactions, are derived from the slots'
 * records: the receiving group rebuilds them. So a move transfers exactly the records that {@link
 * StateDigest} counts per slot.
 *
 * <p><b>Revisions.</b> slotRev counts the effective writes of a slot; a key's revision is slotRev
 * at its last write. A new time to live counts as a write of the slot but leaves the key's revision
 * as it is; {@code changes} is the distance from the revision to the last change of either kind. A
 * step of a transaction raises slotRev once if it changes a key, a lock, a decision or the fence,
 * so the keys that it writes in one slot share a revision. All are independent of the Raft index
 * and stay comparable when the slot moves.
 */
public final class RecordFormat {
  public static final int VERSION = 2;

  /** Of the record of a typed key. A string keeps the bytes that every release writes for it. */
  static final int TYPED_VERSION = 3;

  /** Longest time to live. Keeps sums of times far from overflow. */
  public static final long MAX_TTL_MILLIS = 100L * 366 * 24 * 3_600 * 1_000;

  private RecordFormat() {}

  public static byte[] slotRecord(long slotRevision) {
    return new RecordWriter(1 + RecordWriter.sizeOf(slotRevision))
        .writeByte(VERSION)
        .writeNumber(slotRevision)
        .toArray();
  }

  public static long slotRevision(byte[] slotRecord) {
    return new RecordReader(slotRecord, VERSION).readNumber();
  }
}
