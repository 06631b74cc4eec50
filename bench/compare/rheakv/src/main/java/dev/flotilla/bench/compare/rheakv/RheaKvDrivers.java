package dev.flotilla.bench.compare.rheakv;

import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.driver.CallbackDriver;
import dev.flotilla.bench.driver.Driver;
import java.util.List;

/**
 * Three client types: one shared client with batching (RheaKV's default), one shared client
 * without, and one client per concurrent operation without.
 */
public final class RheaKvDrivers implements SystemDrivers {

  @Override
  public Driver.Factory factory(String clientType, String cluster, List<String> servers) {
    String list = String.join(",", servers);
    return switch (clientType) {
      case "batched" -> count -> new CallbackDriver(count, new RheaKvClient(list, 1, true));
      case "unbatched" -> count -> new CallbackDriver(count, new RheaKvClient(list, 1, false));
      case "separate" -> count -> new CallbackDriver(count, new RheaKvClient(list, count, false));
      default -> throw new IllegalArgumentException("RheaKV has no client type " + clientType);
    };
  }
}
