package dev.flotilla.launcher.data;

import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import java.util.concurrent.CancellationException;
import java.util.function.LongSupplier;
import tools.jackson.databind.JsonNode;

/**
 * Estimates the number of keys with a prefix, so that an export can show its remaining time. The
 * balancer counts slot by slot, so a partial count is a sample that can be extrapolated. Counting
 * starts only after many calls, so short exports never trigger it; until then the estimate is 0.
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
      // Either the count was cancelled because the sample is large enough, or it failed and
      // progress is shown without the remaining time.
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
