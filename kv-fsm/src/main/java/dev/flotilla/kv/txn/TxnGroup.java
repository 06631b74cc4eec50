package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.operation.KeyState;
import dev.flotilla.kv.operation.KeyWrite;
import dev.flotilla.kv.quota.QuotaLedger;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import org.jspecify.annotations.Nullable;

/** What the steps of transactions need of their group, besides its records. */
public interface TxnGroup {
  long clockMillis();

  /** Whether clients may read and write the slot. A frozen slot is not served. */
  boolean serves(int slot);

  /** The answer for a slot that is not served. */
  CommandResult refusal(int slot);

  long revision(int slot);

  void raiseRevision(int slot);

  void countRequest(int slot);

  Claims claims();

  QuotaLedger quotas();

  /** Why an operation on a key is invalid in this group; null if it is valid. */
  @Nullable String problem(Command operation);

  /**
   * Stores a write and tells watchers. It leaves the slot's revision as it is.
   *
   * @param before the key as it was when the write was evaluated
   */
  void store(byte[] recordKey, KeyState before, KeyWrite write);

  /**
   * Gives watchers the note of a write.
   *
   * @param store stores the write, if it has changed the key
   */
  void withNote(byte[] recordKey, ByteString note, Runnable store);
}
