package dev.flotilla.client.routing;

import dev.flotilla.client.ring.SlotTable;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The database as seen by the balancer's APIs. Thread-safe and never blocks. Futures always
 * complete normally.
 */
public interface KvService {
  /** Completes by the deadline or shortly after. */
  CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options);

  /** The newest known layout. Sends no requests. */
  Layout layout();

  /** The groups of the layout, with their leaders as far as they are known. */
  List<GroupView> groups();

  default SlotTable slots() {
    return layout().slots();
  }
}
