package dev.flotilla.backup.recover;

import java.io.IOException;
import java.util.List;

/** What a recovery would do. Making the plan has changed nothing. */
public interface RecoveryPlan extends AutoCloseable {

  /** What happens and what may be lost, as whole sentences. */
  List<String> describe();

  /** Whether an earlier run has done it all. */
  default boolean isDone() {
    return false;
  }

  /** Returns what has happened and what is left to do, as whole sentences. Call it once. */
  List<String> carryOut() throws IOException;

  @Override
  default void close() {}
}
