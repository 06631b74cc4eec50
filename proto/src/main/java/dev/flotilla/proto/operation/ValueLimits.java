package dev.flotilla.proto.operation;

/** The bounds of a cluster's limit of a value. */
public final class ValueLimits {
  /** The limit of a new cluster. None has a higher one. */
  public static final int MAX_BYTES = 4 << 20;

  /** The limit of a cluster that was founded before release 0.5. None has a lower one. */
  public static final int EARLIER_BYTES = 1 << 20;

  /** Why a group refuses a value above its limit. Clients recognise it. */
  public static final String REFUSAL = "the value is too long";

  private ValueLimits() {}
}
