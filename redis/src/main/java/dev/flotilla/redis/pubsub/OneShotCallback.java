package dev.flotilla.redis.pubsub;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A callback that forwards only the first of competing results, such as success and timeout. */
final class OneShotCallback {
  /** Cleared by the first result, because a timer may retain this object for a long time. */
  private @Nullable Consumer<Boolean> delegate;

  OneShotCallback(Consumer<Boolean> delegate) {
    this.delegate = delegate;
  }

  void complete(boolean success) {
    Consumer<Boolean> callback = delegate;
    if (callback != null) {
      delegate = null;
      callback.accept(success);
    }
  }

  boolean isDone() {
    return delegate == null;
  }
}
