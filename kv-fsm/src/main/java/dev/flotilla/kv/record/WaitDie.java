package dev.flotilla.kv.record;

import dev.flotilla.proto.kv.v1.Attempt;

/**
 * The priority of an attempt under two-phase locking. An attempt waits for the lock of a younger
 * one, and aborts if it meets that of an older one, so there is no deadlock.
 *
 * @param startMillis the start of the transaction, which all its attempts share
 */
public record WaitDie(long startMillis, Attempt attempt) {
  /** The attempts' random ids break ties. */
  public boolean isOlderThan(WaitDie other) {
    return startMillis != other.startMillis
        ? startMillis < other.startMillis
        : attempt.getRandom() < other.attempt.getRandom();
  }
}
