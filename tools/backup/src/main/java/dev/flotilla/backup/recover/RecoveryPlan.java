package dev.flotilla.backup.recover;

import java.io.IOException;
import java.util.List;

/** A proposed recovery, for the operator to confirm. Creating it does not change the cluster. */
public interface RecoveryPlan extends AutoCloseable {

  /** Describes the planned changes and the possible data loss, in complete sentences. */
  List<String> describe();

  /** Returns whether an earlier run has already completed the recovery. */
  default boolean isDone() {
    return false;
  }

  /** Returns sentences about the result and the remaining work. May be called only once. */
  List<String> execute() throws IOException;

  @Override
  default void close() {}
}
