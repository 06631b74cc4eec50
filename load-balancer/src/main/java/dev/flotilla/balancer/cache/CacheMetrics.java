package dev.flotilla.balancer.cache;

import dev.flotilla.client.routing.cache.CacheEvents;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.atomic.LongAdder;

/**
 * The combined metrics of a balancer's read caches. A fallback is an uncached read at the leader,
 * and a stale read is served without waiting for a roll call.
 */
public final class CacheMetrics implements CacheEvents {
  private final LongAdder rollCalls;
  private final LongAdder reads;
  private final LongAdder hits;
  private final LongAdder fetchedKeys;
  private final LongAdder fallbackKeys;
  private final LongAdder staleReadKeys;
  private final LongAdder groupInvalidations;
  private final LongAdder bytes = new LongAdder();

  /** Registers the meters, which are weakly referenced, so the caller must retain this object. */
  public CacheMetrics(MeterRegistry registry) {
    rollCalls =
        counter(
            registry,
            "flotilla_roll_calls",
            "Quorum checks (roll calls) in which a majority confirmed a group's leader to this balancer.");
    reads =
        counter(
            registry,
            "flotilla_roll_call_reads",
            "Reads confirmed by quorum checks (roll calls). A pipeline counts as one read per group.");
    hits = keyCounter(registry, "hit");
    fetchedKeys = keyCounter(registry, "fetched");
    fallbackKeys = keyCounter(registry, "passed_on");
    staleReadKeys = keyCounter(registry, "stale");
    groupInvalidations =
        counter(
            registry,
            "flotilla_cache_emptied",
            "Times that a cache dropped all records of a group, as after an election or a slot migration.");
    Gauge.builder("flotilla_cache_bytes", bytes, LongAdder::sum)
        .description("Heap used by the record cache.")
        .register(registry);
  }

  private static LongAdder keyCounter(MeterRegistry registry, String result) {
    return counter(
        registry,
        "flotilla_cache_keys",
        "Keys that were read from the cache (hit), fetched by a quorum check (roll call), forwarded as an ordinary read, or served immediately at the port for stale reads.",
        "result",
        result);
  }

  private static LongAdder counter(
      MeterRegistry registry, String name, String description, String... tags) {
    LongAdder count = new LongAdder();
    FunctionCounter.builder(name, count, LongAdder::sum)
        .description(description)
        .tags(tags)
        .register(registry);
    return count;
  }

  /** Counts a roll call that confirmed {@code count} reads. */
  @Override
  public void onLeaderConfirmed(int count) {
    rollCalls.increment();
    reads.add(count);
  }

  @Override
  public void onHit(int keys) {
    hits.add(keys);
  }

  @Override
  public void onFetch(int keys) {
    if (keys > 0) {
      fetchedKeys.add(keys);
    }
  }

  @Override
  public void onFallback(int keys) {
    fallbackKeys.add(keys);
  }

  @Override
  public void onStaleRead(int keys) {
    staleReadKeys.add(keys);
  }

  @Override
  public void onGroupInvalidated() {
    groupInvalidations.increment();
  }

  @Override
  public void onGrowth(long deltaBytes) {
    bytes.add(deltaBytes);
  }
}
