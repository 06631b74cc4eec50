package dev.flotilla.balancer;

import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.net.Network;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;

/** The gauges of the memory pool's accounts. */
final class MemoryMetrics {
  private MemoryMetrics() {}

  static void register(MemoryPool pool, Network network, MeterRegistry registry) {
    for (Account account : Account.values()) {
      Gauge.builder(
              "flotilla_balancer_memory_account_bytes",
              () -> account == Account.GRPC ? network.bufferedBytes() : pool.usedBytes(account))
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
}
