package dev.flotilla.kv.operation;

import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.operation.CommandOperation;
import org.jspecify.annotations.Nullable;

/** The execution of a write to one key. A method that takes a command expects one of its own. */
public interface KeyOperation {
  CommandOperation description();

  /** Why the command is invalid whatever the state is; null if nothing of its own is wrong. */
  default @Nullable String problem(Command command) {
    return null;
  }

  /** The time to live that it asks for, which the executor checks. */
  default long ttlMillis(Command command) {
    return 0;
  }

  /** The time of expiry that it asks for instead, which the executor checks too; 0 = none. */
  default long expiresAtMillis(Command command) {
    return 0;
  }

  /** The size of the largest value that it may store, which the executor checks. */
  default int maxValueBytes(Command command) {
    return description().valueBytes(command);
  }

  /** Adds every field. A field of a later release is added only if it is set. */
  void fingerprint(Command command, CommandFingerprint fingerprint);

  /** What a valid command does to the key. Changes nothing, and never throws. */
  Evaluation evaluate(Command command, KeyState key);
}
