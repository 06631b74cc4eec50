package dev.flotilla.launcher.status;

import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.OneLine;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Table.Cell;
import dev.flotilla.launcher.terminal.Terminal;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** Quotas as text. */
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
          quota.evicts() ? "evicts" : "refuses",
          quota.evictedKeys(),
          quota.refusedWrites(),
          new Cell(
              OneLine.printable(quota.remark()), quota.full() ? terminal::red : terminal::yellow));
    }
    return table.text(terminal);
  }

  /** For the status, whose findings name the quotas that are full. Empty without a quota. */
  public static List<String> summary(List<QuotaStatus> quotas) {
    if (quotas.isEmpty()) {
      return List.of();
    }
    QuotaStatus fullest = Collections.max(quotas, Comparator.comparingLong(QuotaStatus::percent));
    String use =
        fullest.silentGroups().isEmpty()
            ? "The fullest is '%s', at %d %%".formatted(fullest.prefix(), fullest.percent())
            : "Their use is unknown, so they may be exceeded: no answer from "
                + String.join(", ", fullest.silentGroups());
    return List.of(OneLine.printable("Quotas: " + quotas.size() + ". " + use + "."));
  }
}
