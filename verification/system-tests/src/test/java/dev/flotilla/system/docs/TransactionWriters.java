package dev.flotilla.system.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaException;
import dev.flotilla.client.Request;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/** Writers that each repeatedly increment several counters in one transaction. */
final class TransactionWriters implements AutoCloseable {
  private static final int WRITERS = 4;

  /** Enough counters that each writer has some in every group. */
  private static final int COUNTERS = 8;

  private final FlotillaClient client;
  private final AtomicLongArray acknowledged = new AtomicLongArray(WRITERS);
  private final List<Thread> threads;

  /** Starts the writers and takes ownership of the client. */
  TransactionWriters(FlotillaClient client) {
    this.client = client;
    threads =
        IntStream.range(0, WRITERS)
            .mapToObj(writer -> Thread.startVirtualThread(() -> write(writer)))
            .toList();
  }

  private static List<String> counters(int writer) {
    return IntStream.range(0, COUNTERS).mapToObj(i -> "writer" + writer + "/" + i).toList();
  }

  private void write(int writer) {
    Request<?>[] adds =
        counters(writer).stream().map(key -> Request.add(key, 1)).toArray(Request<?>[]::new);
    try {
      while (client.execute(Request.txn(adds)).isPresent()) {
        acknowledged.incrementAndGet(writer);
      }
    } catch (FlotillaException _) {
      // The client is closed. A writer that ends earlier fails awaitMore.
    }
  }

  List<Long> acknowledged() {
    return IntStream.range(0, WRITERS).mapToObj(acknowledged::get).toList();
  }

  /** Waits until each writer has more than ten further acknowledgements. */
  void awaitMore() {
    List<Long> before = acknowledged();
    await("more writes")
        .atMost(PageSites.PATIENCE)
        .until(() ->
            IntStream.range(0, WRITERS).allMatch(i -> acknowledged.get(i) > before.get(i) + 10));
  }

  /**
   * Asserts that no transaction was partially applied, and that each writer's counters have at
   * least the given value.
   */
  void assertKept(FlotillaClient reader, List<Long> atLeast) {
    for (int writer = 0; writer < WRITERS; writer++) {
      List<Long> values =
          counters(writer).stream()
              .map(key -> Long.parseLong(reader.get(key).orElseThrow().text()))
              .toList();
      assertThat(values).containsOnly(values.getFirst());
      assertThat(values.getFirst()).isBetween(atLeast.get(writer), acknowledged.get(writer) + 1);
    }
  }

  /** Stops the writers, so that none retries its last write against the recovered cluster. */
  @Override
  public void close() {
    client.close();
    await("the writers' end")
        .atMost(PageSites.PATIENCE)
        .until(() -> threads.stream().noneMatch(Thread::isAlive));
  }
}
