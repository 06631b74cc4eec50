package dev.flotilla.launcher.status;

import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Terminal;
import java.util.List;
import java.util.stream.Collectors;

/** Balancers as text. */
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
    return balancers.isEmpty() ? summary(balancers) : table.text(terminal);
  }

  private static String orDash(String cell) {
    return cell.isEmpty() ? "-" : cell;
  }

  /** One line for the status. */
  public static String summary(List<BalancerSummary> balancers) {
    return balancers.isEmpty()
        ? "No running balancer is known. HTTP, Redis and etcd clients need one."
        : balancers.stream()
            .map(each -> each.name() + " is " + each.state())
            .collect(Collectors.joining(", ", "Balancers: ", "."));
  }
}
