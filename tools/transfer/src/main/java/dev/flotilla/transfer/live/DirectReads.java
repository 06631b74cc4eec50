package dev.flotilla.transfer.live;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.redis.dump.CollectionReader;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.transfer.AbandonedValueException;
import dev.flotilla.transfer.cluster.StoreConnection;
import dev.flotilla.transfer.resp.RespKey;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * A fast path for live Redis migrations that reads Flotilla's strings and small collections with
 * Flotilla's own client protocol. Over the Redis protocol, each key would cost up to four commands,
 * and each pipeline a transaction across all groups. A {@link RespKey} that is not preloaded here,
 * such as a stream, a larger collection or a failed read, uses the Redis protocol.
 */
public final class DirectReads {
  private static final int KEYS_PER_READ = 500;
  private static final int READS_IN_FLIGHT = 4;
  private static final long MAX_BATCH_BYTES = 16 << 20;
  private static final int ELEMENT_OVERHEAD_BYTES = 64;

  private final StoreConnection cluster;

  private final FastPathBreaker breaker = new FastPathBreaker();

  private long batchBytes;

  public DirectReads(StoreConnection cluster) {
    this.cluster = cluster;
  }

  /**
   * Loads the values into keys that have not been read yet, and leaves absent ones unchanged.
   * Returns the keys that were loaded or confirmed absent, by name.
   */
  Map<ByteString, RespKey> read(int database, List<RespKey> keys, LongSupplier clusterMillis) {
    Map<ByteString, RespKey> loaded = new HashMap<>();
    if (!breaker.allowsAttempt()) {
      return loaded;
    }
    Function<RespKey, ByteString> toStoredKey = key -> RedisKeys.of(database, key.name());
    List<List<RespKey>> reads =
        keys.stream()
            .collect(Collectors.groupingBy(toStoredKey.andThen(cluster::groupOf)))
            .values()
            .stream()
            .flatMap(group -> group.stream().gather(Gatherers.windowFixed(KEYS_PER_READ)))
            .toList();
    Queue<CompletableFuture<KvAnswer>> inFlight = new ArrayDeque<>();
    batchBytes = 0;
    boolean anySucceeded = false;
    for (int next = 0, sent = 0; next < reads.size() && batchBytes < MAX_BATCH_BYTES; next++) {
      while (sent < reads.size() && inFlight.size() < READS_IN_FLIGHT) {
        inFlight.add(
            cluster.send(
                CollectionReader.request(reads.get(sent++).stream().map(toStoredKey).toList())));
      }
      if (inFlight.remove().join() instanceof KvAnswer.Committed all) {
        anySucceeded = true;
        for (int i = 0; i < all.results().size() && batchBytes < MAX_BATCH_BYTES; i++) {
          RespKey key = reads.get(next).get(i);
          if (load(
              key,
              new KvAnswer.Committed(all.group(), all.term(), List.of(all.results().get(i))),
              clusterMillis)) {
            loaded.put(key.name(), key);
          }
        }
      }
    }
    breaker.record(anySucceeded);
    return loaded;
  }

  private boolean load(RespKey key, KvAnswer root, LongSupplier clusterMillis) {
    try {
      CollectionReader reader =
          CollectionReader.open(DirectReads::refusePages, key.name(), root).orElse(null);
      if (reader == null) {
        return true;
      }
      if (reader.type() == KeyType.STREAM) {
        return false;
      }
      List<Element> elements = reader.next();
      if (reader.hasMore()) {
        return false;
      }
      elements.forEach(element -> batchBytes += element.bytes() + ELEMENT_OVERHEAD_BYTES);
      key.preload(reader.type(), elements, reader.expiresAtMillis(), clusterMillis.getAsLong());
      return true;
    } catch (DumpException | AbandonedValueException e) {
      return false;
    }
  }

  /** Aborts the read of a collection whose B+tree has further pages besides the root. */
  private static KvAnswer refusePages(KvRequest request) {
    throw new AbandonedValueException();
  }
}
