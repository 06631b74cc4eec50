package dev.flotilla.launcher.data;

import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import java.util.concurrent.CancellationException;
import java.util.function.LongSupplier;
import tools.jackson.databind.JsonNode;

/**
 * Estimates the number of keys with a prefix, so that an export can show its remaining time. The
 * balancer counts slot by slot, so a partial count is a sample that can be extrapolated. Counting
 * starts only after many calls of {@link #getAsLong}, so short exports never trigger it; until then
 * the estimate is 0.
 */
final class KeyCountEstimate implements LongSupplier {
  private static final int SAMPLING_THRESHOLD = 20_000;

  private final HttpApi balancer;
  private final String prefix;
  private long calls;
  private volatile long estimate;

  KeyCountEstimate(HttpApi balancer, String prefix) {
    this.balancer = balancer;
    this.prefix = prefix;
  }

  @Override
  public long getAsLong() {
    if (++calls == SAMPLING_THRESHOLD) {
      Thread.ofPlatform().daemon().name("key-count").start(this::count);
    }
    return estimate;
  }

  private void count() {
    try {
      estimate =
          balancer
              .getWithProgress(
                  "/api/sizes" + HttpApi.query("prefix", prefix, "progress", true),
                  this::extrapolate)
              .path("keys")
              .asLong(0);
    } catch (CancellationException | CommandFailure e) {
      // The sample is large enough, or the count failed and no remaining time is shown.
    }
  }

  private void extrapolate(JsonNode partialCount) {
    double fractionDone = partialCount.path("progress").asDouble(0);
    long counted = partialCount.path("keys").asLong(0);
    if (fractionDone > 0 && counted >= SAMPLING_THRESHOLD) {
      estimate = (long) (counted / fractionDone);
      throw new CancellationException();
    }
  }
}
