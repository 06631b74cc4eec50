package dev.flotilla.launcher.status;

import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.launcher.cluster.SentinelWarnings;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Terminal;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats the list of balancers for {@code flotilla balancers} and {@code flotilla status}. The
 * last column shows the Redis Sentinel master names that currently point to each balancer.
 */
public final class BalancerTable {
  private BalancerTable() {}

  public static String text(List<BalancerSummary> balancers, Terminal terminal) {
    Table table =
        new Table("BALANCER", "STATE", "VERSION", "HTTP", "REDIS", "SENTINEL", "MASTER OF");
    for (BalancerSummary each : balancers) {
      table.row(
          each.name(),
          each.hasFailed() ? new Table.Cell(each.state(), terminal::red) : each.state(),
          orDash(each.version()),
          each.http(),
          orDash(each.redis()),
          orDash(each.redisSentinel()),
          String.join(" ", each.masters()));
    }
    return balancers.isEmpty() ? summary(balancers) : withWarnings(table.text(terminal), balancers);
  }

  /** Appends warnings about advertised addresses that Sentinel clients cannot fail over to. */
  private static String withWarnings(String text, List<BalancerSummary> balancers) {
    return Stream.concat(Stream.of(text), SentinelWarnings.ofRunning(balancers).stream())
        .collect(Collectors.joining(System.lineSeparator()));
  }

  private static String orDash(String cell) {
    return cell.isEmpty() ? "-" : cell;
  }

  /** Returns a one-line summary of the balancers' states, followed by a line for each warning. */
  public static String summary(List<BalancerSummary> balancers) {
    return balancers.isEmpty()
        ? "No running balancer is known. HTTP, Redis and etcd clients need one."
        : withWarnings(
            balancers.stream()
                .map(each -> each.name() + " is " + each.state())
                .collect(Collectors.joining(", ", "Balancers: ", ".")),
            balancers);
  }
}
