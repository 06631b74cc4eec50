package dev.flotilla.kv.operation;

import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.proto.kv.v1.Command;
import org.jspecify.annotations.Nullable;

/**
 * The implementation of one kind of single-key write. Every method that takes a command requires a
 * command of that kind.
 */
public interface KeyOperation {
  /** Returns the accessors and properties of this kind of command, such as its key. */
  CommandOperation metadata();

  /** Runs this operation's state-independent checks. Returns an error message, or null. */
  default @Nullable String validate(Command command) {
    return null;
  }

  /** Returns the requested time to live, or 0. {@code OperationChecks} checks its range. */
  default long ttlMillis(Command command) {
    return 0;
  }

  /** Returns the requested expiry time, or 0. {@code OperationChecks} checks its range. */
  default long expiresAtMillis(Command command) {
    return 0;
  }

  /** Returns the size of the largest value that the command may store, for the size limit. */
  default int maxValueBytes(Command command) {
    return metadata().valueBytes(command);
  }

  /**
   * Adds every field of the command to its fingerprint. A field introduced in a later release must
   * be added only if it is set, so that stored hashes stay valid.
   */
  void fingerprint(Command command, CommandFingerprint fingerprint);

  /** Computes the effect of a valid command on the key. Has no side effects, and never throws. */
  Evaluation evaluate(Command command, KeyState key);
}
