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

/**
 * A Spring {@code CacheManager} whose caches are stored in Flotilla, and so are shared by all
 * instances of an application. By default, entries have keys of the form {@code cache/NAME/KEY}.
 */
public final class FlotillaCacheManager implements CacheManager {
  private final FlotillaClient client;
  private final String prefix;
  private final Function<String, Duration> timeToLive;
  private final SerializationDelegate format;
  private final Map<String, Cache> caches = new ConcurrentHashMap<>();

  /**
   * Creates a manager whose caches all have the same TTL.
   *
   * @param timeToLive the TTL of each entry, counted from its last write
   * @param format serializes and deserializes the values
   */
  public FlotillaCacheManager(
      FlotillaClient client, Duration timeToLive, SerializationDelegate format) {
    this(client, "cache/", name -> timeToLive, format);
  }

  /**
   * Creates a manager with a custom key prefix and a TTL per cache.
   *
   * @param prefix the key prefix to use instead of {@code cache/}
   * @param timeToLive maps a cache's name to the TTL of its entries
   * @param format serializes and deserializes the values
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
