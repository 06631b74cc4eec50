package dev.flotilla.launcher.restore;

import dev.flotilla.backup.restore.CounterFloor;
import dev.flotilla.backup.restore.RestoredCluster;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.Role;
import dev.flotilla.proto.access.v1.User;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.server.json.Json;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes the contents of a restored cluster for the operator, as text or JSON. The JSON field
 * {@code floor} is the number at which revisions continue.
 *
 * @param imported the counts for RDB files, or null if the source was a backup
 */
record RestoreReport(RestoredCluster cluster, @Nullable CopyReport imported) {
  private List<RestoredCluster.Group> dataGroups() {
    return cluster.groups().stream()
        .filter(group -> !group.layout().getName().equals(GroupView.META))
        .toList();
  }

  /** Returns {@code mvcc} for a group of etcd's keys, and {@code kv} for one that owns slots. */
  private static String kind(RestoredCluster.Group group) {
    return group.layout().getKind() == GroupKind.GROUP_KIND_MVCC ? "mvcc" : "kv";
  }

  List<String> lines(Terminal terminal) {
    Table table = new Table("GROUP", "KIND", ">KEYS", ">SIZE");
    dataGroups()
        .forEach(group ->
            table.row(
                group.layout().getName(), kind(group), group.keys(), Amounts.bytes(group.bytes())));
    List<String> lines = new ArrayList<>(List.of(table.text(terminal)));
    if (imported != null) {
      lines.add(imported.summary("read"));
      return lines;
    }
    if (cluster.expiredKeys() > 0) {
      lines.add(
          "Expired by now: %d of these keys. With --shift-ttl, keys keep the time that they had left."
              .formatted(cluster.expiredKeys()));
    }
    // Revisions continue from the log index at which all restored groups start.
    long revisionFloor = cluster.origin().index();
    lines.add(
        "Revisions continue at %d.%s"
            .formatted(
                revisionFloor,
                revisionFloor < CounterFloor.LIMIT
                    ? ""
                    : " That is above 2^53, so JavaScript rounds them."));
    AccessTable access = cluster.access();
    lines.add(
        access.getEnabled()
            ? "Access control is on. Users, roles and tokens are those of that time, also those revoked since:"
            : "Access control is off in this backup.");
    for (User user : access.getUsersList()) {
      lines.add(
          "  user %s: roles [%s], tokens: %d, password: %s"
              .formatted(
                  user.getName(),
                  String.join(", ", user.getRolesList()),
                  user.getTokenHashesCount(),
                  user.hasPassword() ? "yes" : "no"));
    }
    access.getRolesList().forEach(role -> lines.add("  role " + role.getName()));
    return lines;
  }

  Map<String, @Nullable Object> document() {
    AccessTable access = cluster.access();
    return Json.object(
        "groups",
        dataGroups().stream()
            .map(group ->
                Json.object(
                    "name", group.layout().getName(),
                    "kind", kind(group),
                    "keys", group.keys(),
                    "bytes", group.bytes()))
            .toList(),
        "expiredKeys",
        imported == null ? cluster.expiredKeys() : imported.total(CopyOutcome.EXPIRED),
        "notImported",
        imported == null ? 0 : imported.failures(),
        "floor",
        cluster.origin().index(),
        "accessEnabled",
        access.getEnabled(),
        "users",
        access.getUsersList().stream()
            .map(user ->
                Json.object(
                    "name", user.getName(),
                    "roles", List.copyOf(user.getRolesList()),
                    "tokens", user.getTokenHashesCount(),
                    "password", user.hasPassword()))
            .toList(),
        "roles",
        access.getRolesList().stream().map(Role::getName).toList());
  }
}
