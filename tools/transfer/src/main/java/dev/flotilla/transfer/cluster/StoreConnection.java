package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.RawClient;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.slot.Slots;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of an import or export to a Flotilla cluster. Futures always complete
 * normally; a failure is reported as a {@link KvAnswer}.
 */
public interface StoreConnection {
  CompletableFuture<KvAnswer> send(KvRequest request);

  default KvAnswer call(KvRequest request) {
    return send(request).join();
  }

  default List<CompletableFuture<KvAnswer>> sendAll(List<KvRequest> requests) {
    return requests.stream().map(this::send).toList();
  }

  /** Returns whether {@link #sendAll} puts several writes into one log entry. */
  default boolean batchesWrites() {
    return true;
  }

  /** Returns the group that probably owns a key. A stale result affects only performance. */
  default int groupOf(ByteString key) {
    return groupOfSlot(Slots.of(key));
  }

  default int groupOfSlot(int slot) {
    return 0;
  }

  /** Returns the cluster's feature level, as far as it is known. */
  default int level() {
    return Levels.UNKNOWN;
  }

  /** Adapts a client, whose {@code RawClient} sends the requests that its public API lacks. */
  static StoreConnection of(FlotillaClient client) {
    return of(client, null);
  }

  /**
   * Also lets a balancer take an export's pins, unless it refuses. Every writer waits for the lock
   * under which they are taken, and a tool that has just started would hold it much longer.
   */
  static StoreConnection of(FlotillaClient client, @Nullable StoreConnection balancer) {
    RawClient raw = RawClient.of(client);
    return new StoreConnection() {
      @Override
      public CompletableFuture<KvAnswer> send(KvRequest request) {
        if (balancer == null || !(request instanceof KvRequest.Pinning pin && pin.takes())) {
          return raw.send(request);
        }
        return balancer
            .send(request)
            .thenCompose(answer ->
                answer instanceof KvAnswer.Failed failed
                        && failed.code() != KvAnswer.FailureCode.KEY_LOCKED
                    ? raw.send(request)
                    : CompletableFuture.completedFuture(answer));
      }

      @Override
      public List<CompletableFuture<KvAnswer>> sendAll(List<KvRequest> requests) {
        return raw.sendAll(requests);
      }

      @Override
      public boolean batchesWrites() {
        return raw.combinesWrites();
      }

      @Override
      public int groupOfSlot(int slot) {
        return raw.layout().slots().groupOf(slot);
      }

      @Override
      public int level() {
        return raw.layout().level();
      }
    };
  }
}
