package dev.flotilla.common.operation;

import dev.flotilla.proto.kv.v1.Condition;

/** The conditions on a key under which a write takes effect. */
public final class Conditions {
  public static final Condition NONE = Condition.getDefaultInstance();
  public static final Condition ABSENT = Condition.newBuilder().setAbsent(true).build();
  public static final Condition PRESENT = Condition.newBuilder().setPresent(true).build();

  private Conditions() {}

  /** Requires that the key exists and its value was last written at this revision. */
  public static Condition revisionIs(long revision) {
    return Condition.newBuilder().setRevisionIs(revision).build();
  }

  /**
   * Returns the condition that the key's value or expiry last changed at this revision. Revision 0
   * requires that the key is absent.
   */
  public static Condition changeRevisionIs(long changeRevision) {
    return Condition.newBuilder().setChangeRevisionIs(changeRevision).build();
  }
}
