package dev.flotilla.kv;

import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.slot.Slots;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * A per-slot Bloom filter of sessions, with one bit per client. Sessions are per slot, so most
 * writes of a new client create a session. The filter saves the engine lookup for those writes.
 *
 * <p>It is in memory only and affects no result. With very many clients all bits are set, and every
 * lookup goes to the engine.
 */
final class SessionFilter {
  private static final int BITS = 512;

  /** A scan of the stored sessions costs about as much as this many searches. */
  private static final int CLIENTS_BEFORE_SCAN = 3;

  private final ReplicatedState state;
  private final @Nullable BitSet[] clients = new BitSet[Slots.COUNT];

  /** The slots whose bits cover all stored sessions. */
  private final BitSet complete = new BitSet();

  SessionFilter(ReplicatedState state) {
    this.state = state;
  }

  /** Call after loading the state, which may contain sessions unknown to this filter. */
  void reset() {
    Arrays.fill(clients, null);
    complete.set(0, Slots.COUNT, state.applied().index() == 0);
  }

  /** Adds a session key. Returns true if the session is certainly new. */
  boolean add(byte[] key) {
    int slot = KeyCodec.slotOf(key);
    BitSet bits = clients[slot];
    if (bits == null) {
      bits = new BitSet(BITS);
      clients[slot] = bits;
    }
    if (!complete.get(slot) && bits.cardinality() >= CLIENTS_BEFORE_SCAN) {
      addStored(slot, bits);
      complete.set(slot);
    }
    int bit = bitOf(key);
    boolean isNew = complete.get(slot) && !bits.get(bit);
    bits.set(bit);
    return isNew;
  }

  private void addStored(int slot, BitSet bits) {
    int[] seen = {0};
    state.scanArea(
        KeyCodec.session(slot, 0, 0),
        (key, _) -> {
          if (KeyCodec.typeOf(key) != KeyCodec.TYPE_SESSION) {
            return false;
          }
          bits.set(bitOf(key));
          return ++seen[0] < BITS;
        });
    if (seen[0] >= BITS) {
      bits.set(0, BITS);
    }
  }

  private static int bitOf(byte[] key) {
    return Arrays.hashCode(key) & (BITS - 1);
  }
}
