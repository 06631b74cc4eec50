package dev.flotilla.common.operation;

import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.InvalidCause;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Status;

/** The possible range of a cluster's maximum value size. */
public final class ValueLimits {
  /** The maximum value size of a new cluster. No cluster has a higher limit. */
  public static final int MAX_BYTES = 4 << 20;

  /** The largest string or element of the Redis port, which stores it in several records. */
  public static final int MAX_REDIS_BYTES = 512 << 20;

  /** The limit of a cluster bootstrapped before release 0.5. No cluster has a lower limit. */
  public static final int LEGACY_MAX_BYTES = 1 << 20;

  /** The result for a value above the limit. Sessions store its message, which must not change. */
  public static final CommandResult TOO_LONG =
      CommandResult.newBuilder()
          .setStatus(Status.STATUS_INVALID)
          .setCause(InvalidCause.INVALID_CAUSE_VALUE_TOO_LONG)
          .setMessage("the value is too long")
          .build();

  /** The unit in which a string is read and stored once a patch has changed a part of it. */
  public static final int STRING_PAGE_BYTES = 16 << 10;

  private ValueLimits() {}

  /** Returns whether the put has any field of a patch, even if it is malformed. */
  public static boolean isPatch(Put put) {
    return put.getPatchedBytes() != 0 || put.getPatchesCount() > 0;
  }

  /** Returns whether the put patches a string of several pages, as only a transaction may. */
  public static boolean writesPages(Put put) {
    return put.getPatchedBytes() > STRING_PAGE_BYTES;
  }
}
