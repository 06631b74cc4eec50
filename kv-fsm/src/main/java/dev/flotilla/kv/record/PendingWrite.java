package dev.flotilla.kv.record;

import dev.flotilla.proto.kv.v1.PartEdit;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What a transaction does to one key, all its operations taken together. */
public sealed interface PendingWrite {
  PendingWrite NONE = new None();
  PendingWrite REMOVAL = new Removal();

  /**
   * The key's record after the write.
   *
   * @param revision the one that the transaction has in the key's slot
   */
  @Nullable DataRecord applyTo(@Nullable DataRecord stored, long revision);

  /** The transaction only reads the key. */
  record None() implements PendingWrite {
    @Override
    public @Nullable DataRecord applyTo(@Nullable DataRecord stored, long revision) {
      return stored;
    }
  }

  /**
   * @param edits of the record's parts. They are applied when the write is stored, so that a lock
   *     is no larger than its command
   */
  record Value(DataRecord record, List<PartEdit> edits) implements PendingWrite {
    @Override
    public DataRecord applyTo(@Nullable DataRecord stored, long revision) {
      return record;
    }
  }

  /** It holds no copy of the value, so that a lock is no larger than its command. */
  record Expiry(long expiresAtMillis) implements PendingWrite {
    @Override
    public DataRecord applyTo(@Nullable DataRecord stored, long revision) {
      return Objects.requireNonNull(stored).withExpiry(revision, expiresAtMillis);
    }
  }

  record Removal() implements PendingWrite {
    @Override
    public @Nullable DataRecord applyTo(@Nullable DataRecord stored, long revision) {
      return null;
    }
  }
}
