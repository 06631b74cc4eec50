package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.StateDigest;

/**
 * The storage format of a key-value group. Replicas of different versions exchange this format in
 * snapshots.
 *
 * <pre>
 * key                                            value (first byte: format version 2)
 * slot(2) 0x00                                   slot record     slotRev
 * slot(2) 0x01                                   tombstone       databases { revision }* cursor…
 * slot(2) 0x10 clientHigh(8) clientLow(8)        session         lastActive indexedAt floor count
 *                                                                { seqDelta  length  response }*
 * slot(2) 0x20 key                               data            revision createRevision changes expiresAt value…
 *                                                collection (version 3): revision createRevision changes expiresAt
 *                                                                type&lt;&lt;1|hasParts (1) [revision ordinal] value…
 *                                                paged string: like a collection of type 0, with size(4) as its value
 * slot(2) 0x28 slot and hash of a key(8)         mark            absentSince expiresAt
 * slot(2) 0x30 attempt                           locks           number preparedAt
 *                                                                { length key  expiresAt  write }*
 * slot(2) 0x31 attempt key                       intent          keyExists&lt;&lt;1|granted (1) stagedRevision nextPage(8),
 *                                                                then a lock record with one entry and an empty key
 * slot(2) 0x32 attempt                           intent header   number createdAt start leaseUntil writtenAt
 *                                                                databases outcome(1) intents cursor…
 * slot(2) 0x33 attempt                           flush lock      number preparedAt databases
 * slot(2) 0x34 attempt                           range lock      number createdAt start lockedAt leaseUntil
 *                                                                { length prefix  length infix }*
 * slot(2) 0x40 attempt                           decision        decidedAt { slot number }*
 * slot(2) 0x41                                   fence           ballot restoreRevision
 * slot(2) 0x50 partsId number(8)                 part            content…
 * slot(2) 0x51 partsId                           garbage         dueAt nextPart(8)
 * 0xFFF9  0x30 attempt                           prepared        preparedAt
 *                                                                { slot number count { length key  expiresAt  write }* }*
 * 0xFFFA  escaped key 0x00 0x00 attempt          pending key     empty
 * 0xFFFB  key of a lock, decision or tombstone   txn index       empty
 * 0xFFFC  key of a record                        deferred expiry millis(8)
 * 0xFFFD  key                                    ordered index   empty
 * 0xFFFF  0x00, the header's extension           key counters    (version 1) expired length cursor
 *                                                                { database(1) keys(8) withTtl(8) deadlineSeconds(8) }*
 * 0xFFFF  0x01                                   slot table      epoch settings(5) runs { from length state epoch }*
 * 0xFFFF  0x02                                   slot migrations outgoing, then incoming:
 *                                                                id phase count { slot }* pages digest(8) frozenIndex cursor
 * 0xFFFF  0x03                                   summary digest  generation digest(8)
 * 0xFFFF  0x04  key of a large data record       summary         generation hash(8) length, the record up to its value
 * 0xFFFF  0x05                                   quotas          revision { id(1) length prefix flags(1) fullUntil }*
 * 0xFFFF  0x06  id(1)                            quota progress  evicted refused counting(1) [next key]
 * 0xFFFF  0x06  id(1) measure(1)                 quota scan      next key
 * 0xFFFF  0x07  slot(2) id(1)                    quota usage     bytes keys
 * 0xFFFF  0x10  slot(2) id(1)                    quota usage with exact sizes
 * 0xFFFF  0x11  slot(2) id(1)                    quota usage of the keys with a TTL
 * 0xFFFF  0x20  dueAt(8) key of a data record    due key         empty
 * 0xFFFF  0x21                                   flushes         sweepSlot, for each database: length pendingSlots
 * </pre>
 *
 * <p><b>Terms.</b> A <i>session</i> stores a client's responses to deduplicate retries.
 * <i>Locks</i> and <i>decisions</i> are the prepare and commit records of an <i>attempt</i> of a
 * two-phase commit, and a <i>fence</i> keeps aborted attempts from committing. An <i>intent</i> is
 * the lock on one key of a transaction that spans several log entries, and a <i>pending key</i> is
 * a key that an intent will create. A <i>part</i> is a sub-record of a collection, such as a B+tree
 * page, and a <i>garbage</i> record schedules parts for deletion. A <i>summary</i> copies the
 * metadata of a large record, and is valid only if its generation is the current one. The
 * generation rises when a release that does not maintain summaries has changed the records. <i>Due
 * keys</i> index the hashes with expiring fields, whose values begin with a {@link
 * dev.flotilla.common.expiry.FieldExpiry}. {@link RecordKeys} describes the expiry index and the
 * group's header record, whose extension holds the key counts of the Redis databases.
 *
 * <p>The <i>number</i> of a lock is the slot's revision when the lock was taken. A <i>deferred
 * expiry</i> is an entry of the expiry index that is withheld until a slot migration ends, and the
 * <i>epoch</i> is the version of the slot table. A <i>quota</i> limits the storage under a key
 * prefix, and a <i>measure</i> selects one of its three usage counts. <i>Exact sizes</i> include
 * the Redis stream entries that release 0.5 did not count. The classes that encode the records
 * document the remaining fields.
 *
 * <p><b>Encoding.</b> Numbers in keys are big-endian, so that keys sort numerically. Numbers in
 * values are varints (7 bits per byte, low bits first) unless a width is given. Times are
 * milliseconds on the replicated clock, which the timestamps of log entries advance, and 0 means
 * never.
 *
 * <ul>
 *   <li>A response in a session is {@code fingerprint code<<1|existed (1) revision [number (8)]
 *       [value]}, where the fingerprint is a hash of the command. For a batch the fingerprint is
 *       followed by a {@code BatchResult}, and for a transaction by a {@code TxnAnswer}.
 *   <li>An attempt is {@code ballot(8) random(8) primarySlot(2)}, where the ballot orders
 *       transactions by age.
 *   <li>A lock's write is 0 for none, {@code 1 length data} for a value, {@code 2 expiresAt} for a
 *       new expiry, 3 for a removal, and {@code 4 length data count { number(8) edit }*} for a
 *       value with edits of its parts. A payload for watchers, {@code 5 length note}, may precede
 *       the write.
 *   <li>An edit is 0 for a delete, {@code 1 length content}, or {@code 2 count { offset remove
 *       length bytes }*}.
 *   <li>A partsId is {@code revision(8) ordinal(2)}.
 *   <li>A quota's flags are those of {@code QuotaRule} in quota.proto, from the lowest bit: evicts
 *       keys, evicts only keys with a TTL, enforces exact sizes, is being recounted with exact
 *       sizes, has reached 1.5 times its limit.
 * </ul>
 *
 * <p><b>Feature levels.</b> A record is written only once the cluster-wide feature level allows it.
 * Locks, decisions, fences, collections, parts and garbage records require level 5, and quotas
 * level 6. Level 7 adds all quota flags but the first, intents and their headers, quota scans, the
 * usage under 0x10 and 0x11, and due keys. Level 8 adds flush locks and tombstones, and level 9
 * range locks, {@linkplain MarkTable marks}, {@linkplain PagedStrings paged strings} and
 * {@linkplain PreparedRecord prepared records}.
 *
 * <p><b>A slot is a range.</b> All records of a slot are in {@code [slot, slot + 1)}, so that a
 * slot can be migrated or dropped as one range. The slot table is not part of a slot. The expiry
 * index, the ordered key index and the transaction index are derived from the slots' records, and
 * the receiving group rebuilds them. A migration therefore transfers exactly the records that
 * {@link StateDigest} covers for each slot. A prepared record holds locks of many slots, so it is
 * split into their lock records before one of them migrates.
 *
 * <p><b>Revisions.</b> slotRev counts the effective writes to a slot, and a key's revision is
 * slotRev at its last write. A new time to live counts as a write to the slot but leaves the key's
 * revision unchanged; {@code changes} is the distance from the revision to the last change of
 * either kind. A transaction step increments slotRev once if it changes a key, a lock, a decision
 * or the fence, so the keys that it writes in one slot share a revision. Revisions are independent
 * of the Raft index, and stay comparable when the slot migrates. A slot's revision is the higher of
 * the stored slotRev and its lock numbers in prepared records.
 */
public final class RecordFormat {
  public static final int VERSION = 2;

  /** The format version of a record with a type. Other strings keep every release's encoding. */
  static final int COLLECTION_VERSION = 3;

  /** The maximum time to live, which keeps sums of times far from overflow. */
  public static final long MAX_TTL_MILLIS = 100L * 366 * 24 * 3_600 * 1_000;

  private RecordFormat() {}

  /** Encodes the record that stores a slot's revision. */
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
