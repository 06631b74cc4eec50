package dev.flotilla.spring;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Metrics;
import org.springframework.util.ClassUtils;

/** Counts a cache's hits and misses in Micrometer's global registry, if Micrometer is present. */
record CacheMeters(Runnable onHit, Runnable onMiss) {
  static CacheMeters of(String cache) {
    return ClassUtils.isPresent(
            "io.micrometer.core.instrument.Metrics", CacheMeters.class.getClassLoader())
        ? new CacheMeters(Counters.of(cache, "hit"), Counters.of(cache, "miss"))
        : new CacheMeters(() -> {}, () -> {});
  }

  /** This class is loaded only if Micrometer is on the class path. */
  private static final class Counters {
    static Runnable of(String cache, String result) {
      Counter counter =
          Counter.builder("flotilla.cache.gets")
              .description("Lookups in a Spring cache.")
              .tags("cache", cache, "result", result)
              .register(Metrics.globalRegistry);
      return counter::increment;
    }
  }
}
