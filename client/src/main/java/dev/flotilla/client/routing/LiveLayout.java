package dev.flotilla.client.routing;

import java.util.function.Consumer;

/** Provides the newest known {@link Layout}, and notifies listeners of changes. Thread-safe. */
public interface LiveLayout {
  Layout layout();

  /**
   * Calls the listener with the current layout, and then with every new one, in order, until it is
   * cancelled. The listener runs on the thread that learned of the change and must not block.
   */
  RouterEnvironment.Cancellable onChange(Consumer<Layout> listener);
}
