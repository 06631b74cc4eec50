package dev.flotilla.client;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The values of one type below a prefix. A value's key is the prefix followed by its id.
 * Thread-safe.
 *
 * {@snippet :
 * Store<String> names = client.store("name/", Codec.text());
 * names.put("7", "Ann");
 * client.transact(tx -> {
 *   names.put(tx, "8", names.get(tx, "7").orElseThrow());
 *   names.delete(tx, "7");
 *   return null;
 * });
 * names.entries().forEach(System.out::println);
 * }
 *
 * <p>The methods fail as those of {@link FlotillaClient} do. A value that the codec cannot encode
 * causes an {@link IllegalArgumentException}, and one that it cannot decode an {@link
 * IllegalStateException}. So does a write that omits the transaction within {@code transact}.
 */
public sealed class Store<T> permits CachedStore {
  final FlotillaClient client;
  final String prefix;
  private final Codec<T> codec;

  Store(FlotillaClient client, String prefix, Codec<T> codec) {
    this.client = client;
    this.prefix = prefix;
    this.codec = codec;
  }

  /** Returns the value with this id, or empty if there is none. */
  public Optional<T> get(String id) {
    return client.get(key(id)).map(stored -> decode(id, stored.bytes()));
  }

  /** Reads a value as a part of a transaction. */
  public Optional<T> get(Transaction tx, String id) {
    return tx.get(key(id)).map(stored -> decode(id, stored.bytes()));
  }

  /** Sets a value, and removes its time to live. */
  public void put(String id, T value) {
    var unused = write(id, putRequest(id, value));
  }

  /** Sets a value when the transaction commits. */
  public void put(Transaction tx, String id, T value) {
    write(tx, id, putRequest(id, value));
  }

  /** Deletes a value, and returns whether it existed. */
  public boolean delete(String id) {
    return write(id, Request.delete(key(id))).existed();
  }

  /** Deletes a value when the transaction commits. */
  public void delete(Transaction tx, String id) {
    write(tx, id, Request.delete(key(id)));
  }

  /** Streams the ids with their values in ascending order, as {@link FlotillaClient#scan} does. */
  public Stream<Map.Entry<String, T>> entries() {
    return client
        .scan(Request.scan(prefix).withValues())
        .map(key -> {
          String id = key.text().substring(prefix.length());
          byte[] bytes =
              key.value()
                  .orElseThrow(() ->
                      new IllegalStateException(
                          "the key '%s' has the type %s".formatted(key.text(), key.type())));
          return Map.entry(id, decode(id, bytes));
        });
  }

  /**
   * Returns this store with a cache in this process, which a watch keeps current. Close it when it
   * is no longer needed. All callers share the cached objects, which must therefore be immutable.
   *
   * {@snippet :
   * CachedStore<String> prices =
   *     client.store("price/", Codec.text()).cached(10_000, Duration.ofSeconds(3));
   * }
   *
   * @param maxEntries how many values the cache holds, including those that are absent
   * @param maxStaleness how long a value may still be returned after it has changed; 100 ms or more
   * @throws NotAppliedException when the watch cannot be started
   */
  public CachedStore<T> cached(int maxEntries, Duration maxStaleness) {
    return CachedStore.open(client, prefix, codec, maxEntries, maxStaleness);
  }

  String key(String id) {
    return prefix.concat(id);
  }

  T decode(String id, byte[] bytes) {
    return CodecCalls.decode(codec, bytes, key(id));
  }

  private Request.Put putRequest(String id, T value) {
    return Request.put(key(id), CodecCalls.encode(codec, value, key(id)));
  }

  WriteResult write(String id, Request<WriteResult> request) {
    TransactionLoop.requireOutside("a write of '" + key(id) + "'");
    return client.execute(request);
  }

  void write(Transaction tx, String id, Request<WriteResult> request) {
    tx.write(request);
  }
}
