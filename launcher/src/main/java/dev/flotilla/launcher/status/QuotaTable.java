package dev.flotilla.launcher.status;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Table.Cell;
import dev.flotilla.launcher.terminal.Terminal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** Formats storage quotas for the command line. */
public final class QuotaTable {
  private QuotaTable() {}

  public static String text(List<QuotaStatus> quotas, Terminal terminal) {
    Table table =
        new Table("PREFIX", ">USED", ">LIMIT", ">%", ">KEYS", "BEYOND", ">EVICTED", ">REFUSED", "");
    for (QuotaStatus quota : quotas) {
      table.row(
          quota.prefix().isEmpty() ? "(all keys)" : OneLine.printable(quota.prefix()),
          Amounts.bytes(quota.usedBytes()),
          Amounts.bytes(quota.limitBytes()),
          quota.percent(),
          quota.keys(),
          policyOf(quota),
          quota.evictedKeys(),
          quota.refusedWrites(),
          new Cell(
              OneLine.printable(remarkOn(quota)), quota.full() ? terminal::red : terminal::yellow));
    }
    return table.text(terminal);
  }

  private static String policyOf(QuotaStatus quota) {
    if (quota.onlyVolatile()) {
      return "evicts-volatile";
    }
    return quota.evicts() ? "evicts" : "refuses";
  }

  private static String remarkOn(QuotaStatus quota) {
    return quota.remark().isEmpty() && quota.allowanceBytes() > 0
        ? "has an allowance of " + Amounts.bytes(quota.allowanceBytes())
        : quota.remark();
  }

  /** Returns a line for each quota that has an allowance. */
  public static List<String> allowanceLines(List<QuotaStatus> quotas) {
    return quotas.stream()
        .filter(quota -> quota.allowanceBytes() > 0)
        .map(quota ->
            "The quota on '%s' has an allowance of %s beyond its %s, because streams with consumer groups now count in full. Setting the quota again ends the allowance."
                .formatted(
                    OneLine.printable(quota.prefix()),
                    Amounts.bytes(quota.allowanceBytes()),
                    Amounts.bytes(quota.limitBytes())))
        .toList();
  }

  /**
   * Returns the summary for {@code flotilla status}, or an empty list if there are no quotas. Full
   * quotas are not listed here, because the status reports them as problems.
   */
  public static List<String> summary(List<QuotaStatus> quotas) {
    if (quotas.isEmpty()) {
      return List.of();
    }
    QuotaStatus fullest = Collections.max(quotas, Comparator.comparingLong(QuotaStatus::percent));
    // The silent groups are those that did not report their usage.
    String usage =
        fullest.silentGroups().isEmpty()
            ? "The fullest is '%s', at %d %%".formatted(fullest.prefix(), fullest.percent())
            : "Their use is unknown, so they may be exceeded: no answer from "
                + String.join(", ", fullest.silentGroups());
    List<String> lines = new ArrayList<>(allowanceLines(quotas));
    lines.addFirst(OneLine.printable("Quotas: " + quotas.size() + ". " + usage + "."));
    return lines;
  }
}
