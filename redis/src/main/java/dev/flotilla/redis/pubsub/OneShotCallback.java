package dev.flotilla.redis.pubsub;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A callback that forwards only the first of several competing results, such as a success and a
 * timeout.
 */
final class OneShotCallback {
  /**
   * The target callback. The first result clears this field, because a timer may retain this object
   * for a long time.
   */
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
