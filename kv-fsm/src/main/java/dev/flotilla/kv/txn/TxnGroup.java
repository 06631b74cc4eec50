package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.operation.KeyState;
import dev.flotilla.kv.operation.KeyWrite;
import dev.flotilla.kv.quota.QuotaLedger;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import org.jspecify.annotations.Nullable;

/**
 * The services of a Raft group's state machine that transaction steps (the commands of a two-phase
 * commit, such as prepare and commit) need, apart from record storage.
 */
public interface TxnGroup {
  /** Returns the group's replicated time, which advances with the timestamps of log entries. */
  long clockMillis();

  /**
   * Returns whether clients may read and write the slot. A slot is not served while it is being
   * handed over to another group.
   */
  boolean serves(int slot);

  /** Returns the error result for a slot that this group does not serve. */
  CommandResult notServedResult(int slot);

  /** Returns the slot's revision. Each slot has its own counter, which writes raise. */
  long revision(int slot);

  void raiseRevision(int slot);

  /** Counts a request in the load statistics. */
  void countRequest(int slot);

  /**
   * Returns the keys that optimistic transactions have reserved. The leader rejects younger
   * transactions' writes to those keys, so that a slow transaction does not starve.
   */
  ReservationTable reservations();

  /** Returns the storage quotas on key prefixes, and their usage. */
  QuotaLedger quotas();

  /** Returns why a single-key operation is invalid in this group, or null if it is valid. */
  @Nullable String validate(Command operation);

  /**
   * Stores a write and notifies watchers, without changing the slot's revision.
   *
   * @param before the key's state when the write was evaluated
   */
  void store(byte[] recordKey, KeyState before, KeyWrite write);

  /**
   * Runs {@code store}, and passes the write's note (an opaque payload that the client attached to
   * it) to watchers.
   *
   * @param store stores the write, or does nothing if the key is unchanged
   */
  void withNote(byte[] recordKey, ByteString note, Runnable store);
}
