package dev.flotilla.common.operation;

import com.google.protobuf.ByteString;
import dev.flotilla.common.level.Levels;
import java.util.List;

/**
 * The metadata of a command or query operation, which is available without executing it. Every
 * method that takes a message requires a message with this operation.
 */
public sealed interface Operation<M> permits CommandOperation, QueryOperation {
  /** Returns the operation's name in metrics and in the audit log. */
  String label();

  /** Returns whether the operation is routed by a single key, and follows it when it migrates. */
  boolean isSingleKey();

  /** Returns the operation's key, or an empty key if it does not have exactly one. */
  ByteString key(M message);

  /** Returns the keys and ranges that the requesting user must be permitted to read or write. */
  List<KeyRangeAccess> keyAccesses(M message);

  /**
   * Returns the feature level that a message needs. An operation or a field that is new in this
   * release must override this, because a replica of the previous one would skip it and diverge.
   */
  default int level(M message) {
    return Levels.MINIMUM;
  }
}
