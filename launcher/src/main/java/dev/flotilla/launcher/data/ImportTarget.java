package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.WriteResult;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.redis.dump.CollectionWriter;
import dev.flotilla.redis.view.KeyType;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;

/**
 * The cluster that an import writes to.
 *
 * @param exchange sends what the public client has no words for
 * @param keepsExisting whether keys that exist are left as they are
 */
record ImportTarget(
    Function<List<Request<WriteResult>>, List<Outcome<WriteResult>>> executeAll,
    Function<KvRequest, CompletableFuture<KvAnswer>> exchange,
    IntSupplier level,
    boolean keepsExisting) {
  private static final RandomGenerator STAMPS = new SecureRandom();

  /**
   * @param expiresAtMillis 0 = never
   */
  CollectionWriter writer(ByteString key, KeyType type, long expiresAtMillis) {
    return new CollectionWriter(
        this::call, STAMPS, key, type, expiresAtMillis, keepsExisting, level.getAsInt());
  }

  KvAnswer call(KvRequest request) {
    return exchange.apply(request).join();
  }
}
