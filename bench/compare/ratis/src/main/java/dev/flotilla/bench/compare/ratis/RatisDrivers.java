package dev.flotilla.bench.compare.ratis;

import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.driver.CallbackDriver;
import dev.flotilla.bench.driver.Driver;
import java.util.List;
import org.apache.ratis.protocol.RaftGroup;

/** Drivers for Apache Ratis: concurrent operations share one client, or each has its own. */
public final class RatisDrivers implements SystemDrivers {

  @Override
  public Driver.Factory factory(String clientType, String cluster, List<String> servers) {
    RaftGroup group = RatisGroup.of(servers.stream().map(SystemDrivers::address).toList());
    return switch (clientType) {
      case "one-client" -> count -> new CallbackDriver(count, new RatisClient(group, 1, count));
      case "separate" -> count -> new CallbackDriver(count, new RatisClient(group, count, 1));
      default -> throw new IllegalArgumentException("Ratis has no client type " + clientType);
    };
  }
}
