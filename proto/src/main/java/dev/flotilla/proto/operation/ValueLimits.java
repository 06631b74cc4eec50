package dev.flotilla.proto.operation;

/** The possible range of a cluster's maximum value size. */
public final class ValueLimits {
  /** The maximum value size of a new cluster. No cluster has a higher limit. */
  public static final int MAX_BYTES = 4 << 20;

  /** The largest string or element of the Redis port, which stores it in several records. */
  public static final int MAX_REDIS_BYTES = 512 << 20;

  /** The limit of a cluster bootstrapped before release 0.5. No cluster has a lower limit. */
  public static final int LEGACY_MAX_BYTES = 1 << 20;

  /** The error message for a value above the limit. Clients match on this text. */
  public static final String TOO_LONG_MESSAGE = "the value is too long";

  private ValueLimits() {}
}
