package dev.flotilla.launcher.status;

import dev.flotilla.control.operations.Overview;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Terminal;
import java.util.Objects;

/**
 * Formats the list of Raft groups for {@code flotilla groups}. While slots migrate, the table shows
 * both their current and their desired number.
 */
public final class GroupTable {
  private GroupTable() {}

  /** Returns the table of groups, followed by the progress of any running topology change. */
  public static String text(Terminal terminal, Overview overview) {
    Table table =
        new Table(
            "GROUP", "KIND", "STATE", ">WEIGHT", ">SLOTS", ">KEYS", ">SIZE", "LEADER", "NODES");
    for (Overview.Group group : overview.groups()) {
      String slots =
          group.slots()
              + (group.slots() == group.wantedSlots() ? "" : " -> " + group.wantedSlots());
      table.row(
          group.name(),
          group.kind(),
          group.state(),
          group.weight() == 0 ? "" : group.weight(),
          group.kind().equals("kv") ? slots : "",
          group.keys(),
          Amounts.bytes(group.bytes()),
          Objects.requireNonNullElse(group.leader(), "-"),
          String.join(" ", group.nodes()));
    }
    return table.text(terminal) + progressSuffix(overview);
  }

  public static String progressSuffix(Overview overview) {
    return overview.progress().done()
        ? ""
        : "%n%nUnder way: %s.".formatted(ChangeDisplay.line(overview.progress()));
  }
}
