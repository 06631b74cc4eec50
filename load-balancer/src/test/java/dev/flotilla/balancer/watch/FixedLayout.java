package dev.flotilla.balancer.watch;

import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.LiveLayout;
import dev.flotilla.client.routing.RouterEnvironment;
import java.util.function.Consumer;

/** A layout that never changes. */
public record FixedLayout(Layout layout) implements LiveLayout {
  @Override
  public RouterEnvironment.Cancellable onChange(Consumer<Layout> listener) {
    listener.accept(layout);
    return () -> {};
  }
}
