package dev.flotilla.spring;

import dev.flotilla.client.FlotillaClient;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.core.serializer.support.SerializationDelegate;

/** Caches that all instances of an application share, as keys {@code cache/NAME/KEY}. */
public final class FlotillaCacheManager implements CacheManager {
  private final FlotillaClient client;
  private final String prefix;
  private final Function<String, Duration> timeToLive;
  private final SerializationDelegate format;
  private final Map<String, Cache> caches = new ConcurrentHashMap<>();

  /**
   * @param timeToLive of each entry, from its last write
   * @param format turns values into bytes and back
   */
  public FlotillaCacheManager(
      FlotillaClient client, Duration timeToLive, SerializationDelegate format) {
    this(client, "cache/", name -> timeToLive, format);
  }

  /**
   * @param prefix of the keys instead of {@code cache/}
   * @param timeToLive gives that of a cache's entries for the cache's name
   * @param format turns values into bytes and back
   */
  public FlotillaCacheManager(
      FlotillaClient client,
      String prefix,
      Function<String, Duration> timeToLive,
      SerializationDelegate format) {
    this.client = client;
    this.prefix = prefix;
    this.timeToLive = timeToLive;
    this.format = format;
  }

  @Override
  public Cache getCache(String name) {
    return caches.computeIfAbsent(
        name, ignored -> new FlotillaCache(name, prefix, client, timeToLive.apply(name), format));
  }

  @Override
  public Collection<String> getCacheNames() {
    return List.copyOf(caches.keySet());
  }
}
