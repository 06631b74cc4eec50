package dev.flotilla.redis.pubsub;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Passes on the first of several results, such as a success and a timeout. */
final class ChangeOutcome {
  /** Dropped at the first result, because a timer may keep this object for long. */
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
