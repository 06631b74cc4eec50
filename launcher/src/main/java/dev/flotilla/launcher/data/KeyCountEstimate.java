package dev.flotilla.launcher.data;

import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import java.util.concurrent.CancellationException;
import java.util.function.LongSupplier;
import tools.jackson.databind.JsonNode;

/**
 * Estimates the keys of a prefix for an export's time left. The balancer counts slot by slot, so
 * the start of its count is a sample. Short exports end before they ask for it.
 */
final class KeyCountEstimate implements LongSupplier {
  private static final int CALLS_BEFORE_ASKING = 20_000;

  private final HttpApi balancer;
  private final String prefix;
  private long calls;
  private volatile long keys;

  KeyCountEstimate(HttpApi balancer, String prefix) {
    this.balancer = balancer;
    this.prefix = prefix;
  }

  @Override
  public long getAsLong() {
    if (++calls == CALLS_BEFORE_ASKING) {
      Thread.ofPlatform().daemon().name("key-count").start(this::count);
    }
    return keys;
  }

  private void count() {
    try {
      keys =
          balancer
              .getWithProgress(
                  "/api/sizes" + HttpApi.query("prefix", prefix, "progress", true),
                  this::extrapolate)
              .path("keys")
              .asLong(0);
    } catch (CancellationException | CommandFailure e) {
      // The sample suffices, or the progress is shown without the time left.
    }
  }

  private void extrapolate(JsonNode sums) {
    double share = sums.path("progress").asDouble(0);
    long counted = sums.path("keys").asLong(0);
    if (share > 0 && counted >= CALLS_BEFORE_ASKING) {
      keys = (long) (counted / share);
      throw new CancellationException();
    }
  }
}
