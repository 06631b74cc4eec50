package dev.flotilla.kv.record;

import dev.flotilla.proto.kv.v1.PartEdit;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The combined effect of all of a transaction's operations on one key, which is stored in the key's
 * lock record between the two phases of the commit.
 */
public sealed interface PendingWrite {
  PendingWrite NONE = new None();
  PendingWrite REMOVAL = new Removal();

  /** Returns the key's record after the write at this revision, or null if it is then absent. */
  @Nullable DataRecord applyTo(@Nullable DataRecord stored, long revision);

  /** The transaction only reads the key. */
  record None() implements PendingWrite {
    @Override
    public @Nullable DataRecord applyTo(@Nullable DataRecord stored, long revision) {
      return stored;
    }
  }

  /**
   * The transaction writes a new value. The edits of the key's parts are applied only at the
   * commit, so that the lock record is no larger than the request that created it. The edits of a
   * paged string are its {@linkplain PagedStrings#patchesOf patches}.
   */
  record Value(DataRecord record, List<PartEdit> edits) implements PendingWrite {
    @Override
    public DataRecord applyTo(@Nullable DataRecord stored, long revision) {
      return record;
    }
  }

  /**
   * The transaction changes only the expiry time. The value is not copied, so that the lock record
   * is no larger than the request that created it.
   */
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
