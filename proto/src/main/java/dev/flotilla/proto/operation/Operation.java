package dev.flotilla.proto.operation;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * What is known about an operation without executing it. A method that takes a message expects one
 * of this operation.
 *
 * @param <M> the message that carries it
 */
public sealed interface Operation<M> permits CommandOperation, QueryOperation {
  /** The tag value in metrics, and the name in the audit log. */
  String text();

  /** Whether it acts on one key. It is then routed by that key, and follows it to another group. */
  boolean isOnKey();

  /** Empty unless it names one key. */
  ByteString key(M message);

  /** The keys that the caller needs rights for. */
  List<KeyUse> uses(M message);

  /** The level that the cluster must have reached: an older replica would skip it and diverge. */
  int level();

  /** The same for one message, whose fields may be younger than its operation. */
  default int level(M message) {
    return level();
  }
}
