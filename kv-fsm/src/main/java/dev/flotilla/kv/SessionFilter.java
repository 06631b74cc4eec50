package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.state.ReplicatedState;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * A per-slot Bloom filter of retry sessions, with one bit per client. Sessions are stored per slot,
 * so most writes of a new client create a session. The filter saves the storage lookup for those
 * writes. It exists only in memory and affects no result. With very many clients all bits are set,
 * and every lookup goes to the storage engine.
 */
final class SessionFilter {
  static final int MAX_BITS = 512;
  static final int BYTES_PER_BIT = Slots.COUNT / Byte.SIZE;

  /** A slot's sessions are loaded after this many clients, whose lookups cost about as much. */
  private static final int CLIENTS_BEFORE_SCAN = 3;

  private final ReplicatedState state;

  /**
   * The slots in which each filter bit is set. With this transposed layout, a busy client's 2 KiB
   * stay in the CPU cache, which one set per slot would not.
   */
  private final @Nullable BitSet[] slotsByBit;

  /** The number of bits set in each slot, capped at {@link #CLIENTS_BEFORE_SCAN}. */
  private final byte[] clients = new byte[Slots.COUNT];

  /** The slots whose stored sessions have been scanned, or that had none. */
  private final BitSet scanned = new BitSet();

  /** The slots whose bits cover all stored sessions. */
  private final BitSet complete = new BitSet();

  SessionFilter(ReplicatedState state, int bits) {
    this.slotsByBit = new BitSet[bits];
    this.state = state;
  }

  /** Clears the filter. Call after loading the state, which may contain unknown sessions. */
  void reset() {
    Arrays.fill(slotsByBit, null);
    Arrays.fill(clients, (byte) 0);
    boolean isEmpty = state.applied().index() == 0;
    scanned.set(0, Slots.COUNT, isEmpty);
    complete.set(0, Slots.COUNT, isEmpty);
  }

  /** Invalidates a slot's filter. Call when the slot gets sessions that bypass {@link #add}. */
  void reset(int slot) {
    scanned.clear(slot);
    complete.clear(slot);
  }

  /** Adds a session key. Returns true if the session is certainly new. */
  boolean add(byte[] key) {
    int slot = KeyCodec.slotOf(key);
    if (!scanned.get(slot) && clients[slot] == CLIENTS_BEFORE_SCAN) {
      scanned.set(slot);
      complete.set(slot, addStored(slot));
    }
    return set(slot, key) && complete.get(slot);
  }

  /** Adds the slot's stored sessions. Returns false if they are too many for a useful filter. */
  private boolean addStored(int slot) {
    int[] seen = {0};
    // A slot's sessions sort directly before its data records.
    state.scanWithinPrefix(
        KeyCodec.session(slot, 0, 0),
        KeyCodec.dataKey(slot, ByteString.EMPTY),
        (key, _) -> {
          set(slot, key);
          return ++seen[0] < slotsByBit.length;
        });
    return seen[0] < slotsByBit.length;
  }

  /** Sets the client's bit in the slot; returns whether it was clear. */
  private boolean set(int slot, byte[] key) {
    int bit = bitOf(key);
    BitSet slots = slotsByBit[bit];
    if (slots == null) {
      slots = new BitSet(Slots.COUNT);
      slotsByBit[bit] = slots;
    }
    if (slots.get(slot)) {
      return false;
    }
    slots.set(slot);
    clients[slot] = (byte) Math.min(clients[slot] + 1, CLIENTS_BEFORE_SCAN);
    return true;
  }

  /** Hashes the client id in a session key, ignoring the slot. */
  private int bitOf(byte[] key) {
    int hash = 0;
    for (int i = KeyCodec.PREFIX_BYTES; i < key.length; i++) {
      hash = 31 * hash + key[i];
    }
    return hash & (slotsByBit.length - 1);
  }
}
