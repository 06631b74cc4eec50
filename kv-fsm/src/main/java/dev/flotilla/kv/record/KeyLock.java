package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.LockedKey;
import dev.flotilla.proto.kv.v1.SlotLock;

/**
 * The lock on one key, as a replica keeps it in memory.
 *
 * @param expiresAtMillis of the key's stored record; 0 = never
 */
public record KeyLock(
    ByteString key, Attempt attempt, SlotLock lock, boolean writes, long expiresAtMillis) {

  /** Whether the key would have expired without its lock. */
  public boolean isDue(long nowMillis) {
    return expiresAtMillis != 0 && expiresAtMillis <= nowMillis;
  }

  /**
   * Whether a read must wait. A key that is due may be neither absent, because the transaction may
   * yet commit with its value, nor present.
   *
   * @param met the first lock that the read has met; the number 0 if none
   */
  public boolean blocksRead(SlotLock met, long nowMillis) {
    if (isDue(nowMillis)) {
      return true;
    }
    boolean hasWaited = met.getNumber() != 0 && met.getSlot() == lock.getSlot();
    boolean passes = hasWaited && lock.getNumber() > met.getNumber();
    return writes && !passes;
  }

  public LockedKey toProto() {
    return LockedKey.newBuilder().setKey(key).setAttempt(attempt).setLock(lock).build();
  }
}
