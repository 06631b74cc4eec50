package dev.flotilla.mvcc;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.StateDigest;

/**
 * The hashes and counts of an MVCC store, recomputed from all records. Tests and the simulator
 * verify that they equal the incrementally maintained values at every log position.
 *
 * @param stateHash the hash of the whole state, including history
 * @param keyspaceHash the hash of the current keys and values only
 */
public record MvccAudit(long stateHash, long keyspaceHash, long keys, long keyBytes) {

  /**
   * Scans all records except the index of expiry times and the metadata, which sort last. A current
   * value whose delete is deferred does not count as a key.
   */
  static MvccAudit of(KvEngine engine, MvccState state) {
    // The digest of all records, the hash of the current keys, their number, and their size.
    long[] sums = new long[4];
    engine.scan(
        new byte[0],
        (key, value) -> {
          int area = RecordKeys.area(key);
          if (area >= RecordKeys.EXPIRY) {
            return false;
          }
          // The digest is a sum of hashes, so the change from no record is the record's hash.
          long change = StateDigest.change(key, null, value);
          sums[0] += change;
          ByteString userKey = MvccKeys.userKeyOfCurrent(key);
          if (area == MvccKeys.CURRENT && engine.get(MvccKeys.deferred(userKey)) == null) {
            sums[1] += change;
            sums[2]++;
            sums[3] += userKey.size() + VersionedValue.parse(value).valueBytes();
          }
          return true;
        });
    // The state hash combines the digest with the store's clock and metadata.
    return new MvccAudit(state.stateHash(sums[0]), sums[1], sums[2], sums[3]);
  }
}
