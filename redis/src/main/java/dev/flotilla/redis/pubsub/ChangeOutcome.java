package dev.flotilla.redis.pubsub;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A callback that forwards only the first of several competing results, such as a success and a
 * timeout.
 */
final class ChangeOutcome {
  /**
   * The target callback. The first result clears this field, because a timer may retain this object
   * for a long time.
   */
  private @Nullable Consumer<Boolean> then;

  ChangeOutcome(Consumer<Boolean> then) {
    this.then = then;
  }

  void complete(boolean success) {
    Consumer<Boolean> first = then;
    if (first != null) {
      then = null;
      first.accept(success);
    }
  }

  boolean isDone() {
    return then == null;
  }
}
