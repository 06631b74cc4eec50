package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.operation.KeyState;
import dev.flotilla.kv.operation.KeyWrite;
import dev.flotilla.kv.quota.QuotaLedger;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.LockRecord;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What transaction steps need from a group's state machine, apart from record storage. */
public interface TxnGroup {
  /** Returns the group's replicated time, which advances with the timestamps of log entries. */
  long clockMillis();

  /** Returns whether clients may use the slot, which they may not during its handover. */
  boolean serves(int slot);

  CommandResult notServedResult(int slot);

  /** Returns the slot's revision. Each slot has its own counter, which writes raise. */
  long revision(int slot);

  void raiseRevision(int slot);

  /**
   * Raises the slot's revision without storing it, and returns it. The caller must store it in a
   * {@link dev.flotilla.kv.record.PreparedRecord}.
   */
  long takeLockNumber(int slot);

  /** Stores an attempt's locks, and the revision, in each of their slots. */
  void storeInSlots(Attempt attempt, Map<Integer, LockRecord> bySlot);

  void countRequest(int slot);

  /** Returns the keys that optimistic transactions have reserved. */
  ReservationTable reservations();

  /** Returns the storage quotas on key prefixes, and their usage. */
  QuotaLedger quotas();

  /**
   * Returns the refusal of a single-key operation that is invalid in this group, or null if it is
   * valid.
   */
  @Nullable CommandResult validate(Command operation);

  /**
   * Stores a write and notifies watchers, without changing the slot's revision.
   *
   * @param before the key's state when the write was evaluated
   */
  void store(byte[] recordKey, KeyState before, KeyWrite write);

  /** Returns {@link DataRecord#page}, but avoids loading a large record for each of its pages. */
  ByteString readPage(ByteString key, DataRecord string, long number);

  /** Runs {@code store}, which may leave the key unchanged, and passes the note to watchers. */
  void withNote(byte[] recordKey, ByteString note, Runnable store);
}
