package dev.flotilla.bench.fake;

import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.driver.CallbackDriver;
import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** A fake system under test: an in-process map that responds immediately. */
public final class InMemoryDrivers implements SystemDrivers, CallbackDriver.Client {

  public final Map<ByteBuffer, byte[]> store = new ConcurrentHashMap<>();

  @Override
  public Driver.Factory factory(String clientType, String cluster, List<String> servers) {
    return connections -> new CallbackDriver(connections, this);
  }

  @Override
  public void call(int connection, LoadOperation operation, Consumer<CheckedAnswer> answer) {
    ByteBuffer key = ByteBuffer.wrap(operation.key());
    if (operation instanceof LoadOperation.Set set) {
      store.put(key, set.value());
      answer.accept(CheckedAnswer.OK);
    } else if (operation instanceof LoadOperation.Get get && store.containsKey(key)) {
      answer.accept(CheckedAnswer.ofValue(get, store.get(key), 0, 0));
    } else {
      answer.accept(CheckedAnswer.mismatch("no such key"));
    }
  }

  @Override
  public void close() {}
}
