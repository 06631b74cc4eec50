package dev.flotilla.bench.compare.rheakv;

import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.options.RheaKVStoreOptions;
import dev.flotilla.bench.driver.CallbackDriver;
import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Sends operations through one or more RheaKV clients. Each connection has a fixed client. */
final class RheaKvClient implements CallbackDriver.Client {

  private final List<DefaultRheaKVStore> clients = new ArrayList<>();

  RheaKvClient(String servers, int clients, boolean batching) throws IOException {
    for (int i = 0; i < clients; i++) {
      RheaKVStoreOptions options = RheaKvCluster.options(servers);
      options.getBatchingOptions().setAllowBatching(batching);
      // Only servers use this pool.
      options.setUseParallelKVExecutor(false);
      if (clients > 1) {
        // Each client has its own callback pool. With many clients, one thread each is enough.
        options.getRpcOptions().setCallbackExecutorCorePoolSize(1);
        options.getRpcOptions().setCallbackExecutorMaximumPoolSize(1);
      }
      DefaultRheaKVStore store = new DefaultRheaKVStore();
      if (!store.init(options)) {
        throw new IOException("a client of RheaKV did not start");
      }
      this.clients.add(store);
    }
  }

  @Override
  public void call(int connection, LoadOperation operation, Consumer<CheckedAnswer> answer) {
    DefaultRheaKVStore client = clients.get(connection % clients.size());
    CompletableFuture<CheckedAnswer> checked =
        switch (operation) {
          case LoadOperation.Set set ->
              client
                  .put(set.key(), set.value())
                  .thenApply(done ->
                      done
                          ? CheckedAnswer.OK
                          : CheckedAnswer.failed("REFUSED", Effect.UNKNOWN, "put answered false"));
          case LoadOperation.Get get ->
              // Read-only safe, so linearizable.
              client
                  .get(get.key(), true)
                  .thenApply(value ->
                      value == null
                          ? CheckedAnswer.mismatch("no value")
                          : CheckedAnswer.ofValue(get, value, 0, 0));
          default -> throw new IllegalArgumentException("a comparison only sets and gets");
        };
    checked
        .exceptionally(cause ->
            CheckedAnswer.failed(
                cause.getClass().getSimpleName(), Effect.UNKNOWN, cause.toString()))
        .thenAccept(answer);
  }

  @Override
  public void close() {
    clients.forEach(DefaultRheaKVStore::shutdown);
  }
}
