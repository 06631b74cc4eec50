package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.LockedKey;
import dev.flotilla.proto.kv.v1.SlotLock;

/**
 * The in-memory form of a transaction's lock on one key.
 *
 * @param lock the key's slot and the lock number, which is the value of the slot's revision counter
 *     when the lock was taken
 * @param writes whether the lock has a pending write
 * @param expiresAtMillis the expiry time of the key's stored record, or 0 if it never expires
 */
public record KeyLock(
    ByteString key, Attempt attempt, SlotLock lock, boolean writes, long expiresAtMillis) {

  /** Returns whether the key would have expired if it were not locked. */
  public boolean isPastExpiry(long nowMillis) {
    return expiresAtMillis != 0 && expiresAtMillis <= nowMillis;
  }

  /**
   * Returns whether a read must wait for this lock. A key past its expiry time always blocks: it is
   * too late to report the key as present, but the transaction saw it as present and may still
   * commit, so it cannot be reported as absent either. Otherwise only a pending write blocks,
   * because the transaction may already have committed in another group. A lock that was taken
   * after the read began does not block, since the read can be ordered before that transaction.
   *
   * @param firstEncountered for a retried read, the lock that first blocked it; a higher number in
   *     that slot was taken after the read began. For a first attempt, a lock with number 0
   */
  public boolean blocksRead(SlotLock firstEncountered, long nowMillis) {
    if (isPastExpiry(nowMillis)) {
      return true;
    }
    boolean hasWaited =
        firstEncountered.getNumber() != 0 && firstEncountered.getSlot() == lock.getSlot();
    boolean isNewerThanRead = hasWaited && lock.getNumber() > firstEncountered.getNumber();
    return writes && !isNewerThanRead;
  }

  public LockedKey toProto() {
    return LockedKey.newBuilder().setKey(key).setAttempt(attempt).setLock(lock).build();
  }
}
