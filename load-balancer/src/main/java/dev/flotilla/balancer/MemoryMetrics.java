package dev.flotilla.balancer;

import dev.flotilla.balancer.load.LimitMonitor;
import dev.flotilla.balancer.load.LimitUse;
import dev.flotilla.common.net.Network;
import dev.flotilla.control.load.NearlyFullLimits;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.LongSupplier;

/** Publishes the use of the memory pool's accounts, as gauges and to the {@link LimitMonitor}. */
final class MemoryMetrics {
  private MemoryMetrics() {}

  static void register(
      MemoryPool pool, Network network, LimitMonitor limits, MeterRegistry registry) {
    for (Account account : Account.values()) {
      LongSupplier used =
          account == Account.GRPC ? network::bufferedBytes : () -> pool.usedBytes(account);
      limits.add(
          NearlyFullLimits.MEMORY + account.label(),
          kind(account),
          () -> use(pool, account, used.getAsLong()));
      Gauge.builder("flotilla_balancer_memory_account_bytes", used::getAsLong)
          .description("Memory in use, by account.")
          .tag("account", account.label())
          .register(registry);
      Gauge.builder(
              "flotilla_balancer_memory_account_limit_bytes", () -> pool.plan().limit(account))
          .description("The limit of each account of memory.")
          .tag("account", account.label())
          .register(registry);
    }
  }

  private static LimitMonitor.Kind kind(Account account) {
    return switch (account.kind) {
      case LASTING -> LimitMonitor.Kind.HELD;
      case TRANSIENT, URGENT, DIRECT -> LimitMonitor.Kind.IN_FLIGHT;
      case CACHE -> LimitMonitor.Kind.CACHE;
    };
  }

  private static LimitUse use(MemoryPool pool, Account account, long used) {
    long max = pool.plan().limit(account);
    long callerMax = pool.plan().callerLimit(account);
    return pool.largestCaller(account)
        .map(largest -> new LimitUse(used, max, largest.getKey(), largest.getValue(), callerMax))
        .orElse(LimitUse.of(used, max));
  }
}
