package dev.flotilla.balancer;

import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.api.BalancerApi;
import dev.flotilla.balancer.exchange.ExchangeApi;
import dev.flotilla.balancer.redis.RedisPort;
import dev.flotilla.client.coordinator.RangeLock;
import dev.flotilla.client.exchange.CallFormat;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.task.ClassPreloader;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.load.v1.SlowEntry;
import dev.flotilla.redis.RedisCommands;
import java.util.List;

/** The packages through which a balancer's requests pass. */
public final class RequestClasses {
  private RequestClasses() {}

  public static void preload() {
    // The first command is often slow enough to be recorded for SLOWLOG. Such an entry has a
    // protobuf map field, which needs the descriptors loaded.
    var _ = SlowEntry.getDescriptor();
    ClassPreloader.preloadPackagesOf(
        List.of(
            RedisPort.class,
            RedisCommands.class,
            Layout.class,
            Command.class,
            Permit.class,
            RangeLock.class,
            BalancerApi.class,
            ExchangeApi.class,
            CallFormat.class,
            Call.class));
  }
}
