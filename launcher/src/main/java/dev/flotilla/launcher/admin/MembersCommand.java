package dev.flotilla.launcher.admin;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Member;
import dev.flotilla.control.cluster.Diagnosis;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.ClusterOptions;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.status.ClusterTable;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Table.Cell;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.json.Json;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code flotilla members}, which lists and changes the members of Raft groups. */
@Command(
    name = "members",
    description = {
      "Shows the members of a group, or of every group, and changes them.",
      "",
      "A new member is a learner until it has caught up, and then a voter. Groups keep serving",
      "during a change. An interrupted change ends with either the old or the new members. Exit",
      "code 5 if a group accepts no writes."
    },
    commandListHeading = "%nTo change them:%n",
    footer = {
      "  flotilla members                      lists the members of every group",
      "  flotilla members g1                   lists the members of g1",
      "  flotilla node n10                     starts a new node, which registers itself",
      "  flotilla members add g1 n10           adds it",
      "  flotilla members replace g1 n3 n10    adds n10 and removes n3",
      "  flotilla members remove g1 n3         removes n3; its process may be stopped afterwards"
    })
public final class MembersCommand implements Callable<Integer> {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

  /** How long a change waits for a leader. A group with a quorum elects one within two seconds. */
  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(10);

  @Mixin private ClusterOptions options = new ClusterOptions();

  @Parameters(
      paramLabel = "GROUP",
      arity = "0..1",
      description = "The group, as in g1. Default: all groups.")
  private @Nullable String group;

  private final Terminal terminal;
  private final Duration leaderTimeout;

  public MembersCommand(Terminal terminal) {
    this(terminal, LEADER_TIMEOUT);
  }

  MembersCommand(Terminal terminal, Duration leaderTimeout) {
    this.terminal = terminal;
    this.leaderTimeout = leaderTimeout;
  }

  @Override
  public Integer call() {
    return list(options, group);
  }

  @Command(name = "list", description = "The same as flotilla members.")
  int list(
      @Mixin ClusterOptions options,
      @Parameters(
              paramLabel = "GROUP",
              arity = "0..1",
              description = "The group, as in g1. Default: all groups.")
          @Nullable String group) {
    try (ClusterConnection cluster = options.observe(STATUS_TIMEOUT, /* stateHash= */ false)) {
      String groupFilter = group == null ? null : cluster.config().groupNamed(group).name();
      ClusterView view = cluster.fetchView().restrictTo(groupFilter);
      ClusterConfig config = cluster.config();
      Diagnosis diagnosis = view.diagnosis(cluster.installation());
      List<?> groups = view.groups().stream().map(each -> document(config, each)).toList();
      Object document = ClusterTable.document("groups", groups, view, diagnosis);
      options.print(terminal, document, table(config, view.groups()).text(terminal));
      if (!options.json() && !diagnosis.findings().isEmpty()) {
        terminal.line();
        terminal.line(
            ClusterTable.formatFindings(terminal, diagnosis, options.cluster().commandSuffix()));
      }
      return diagnosis.isServing() ? ExitCode.DONE : ExitCode.NO_QUORUM;
    }
  }

  /**
   * Builds the table of members. The column PART is the member's Raft role, and HEARD is the time
   * since the last contact with the member. A leaving member is a voter that a membership change in
   * progress removes.
   */
  private Table table(ClusterConfig config, List<Group> groups) {
    Table table = new Table("GROUP", "NODE", "PART", "ADDRESS", ">LAG", ">HEARD");
    for (Group each : groups) {
      for (Member member : each.members()) {
        String role = role(each, member);
        Long contactMillis = member.sinceContactMillis();
        table.row(
            each.name(),
            config.nodeName(member.node().id()),
            switch (role) {
              case "leader" -> new Cell(role, terminal::green);
              case "voter" -> role;
              default -> new Cell(role, terminal::yellow);
            },
            member.node().address(),
            member.lag(),
            contactMillis == null ? "" : contactMillis + " ms");
      }
    }
    return table;
  }

  private static String role(Group group, Member member) {
    if (member.equals(group.leader())) {
      return member.leaving() ? "leader, leaving" : "leader";
    }
    return member.leaving() ? "leaving" : member.voter() ? "voter" : "learner";
  }

  private static Map<String, @Nullable Object> document(ClusterConfig config, Group group) {
    Member leader = group.leader();
    return Json.object(
        "group", group.name(),
        "leader", leader == null ? null : config.nodeName(leader.node().id()),
        "term", group.term(),
        "changing", group.changing(),
        "members", group.members().stream().map(each -> document(config, group, each)).toList());
  }

  private static Map<String, @Nullable Object> document(
      ClusterConfig config, Group group, Member member) {
    return Json.object(
        "node", config.nodeName(member.node().id()),
        "id", member.node().id(),
        "part", role(group, member),
        "address", member.node().address(),
        "lag", member.lag(),
        "sinceContactMillis", member.sinceContactMillis());
  }

  @Command(
      name = "add",
      description = {
        "Adds a node to a group.",
        "",
        "The node joins as a learner, catches up, and becomes a voter. Start it first.",
        "Exit code 1 if the change is rejected, 5 if the group has no leader."
      },
      footer = {
        "  flotilla members add g1 n10",
        "  flotilla members add g1 n10 --address 10.0.0.7:7001    a node not in the cluster file",
        "  flotilla members add g1 n10 --timeout 2h               a large group, a slow link"
      })
  int add(
      @Mixin ClusterOptions options,
      @Mixin NewMemberOptions newMember,
      @Parameters(index = "0", paramLabel = "GROUP", description = "The group, as in g1.")
          String group,
      @Parameters(index = "1", paramLabel = "NODE", description = "The new member, as in n10.")
          String node)
      throws InterruptedException {
    try (Reconfiguration change = new Reconfiguration(terminal, options, group, leaderTimeout)) {
      return change.add(node, newMember.address).run(newMember.timeout);
    }
  }

  @Command(
      name = "remove",
      description = {
        "Removes a node from a group.",
        "",
        "A leader transfers its leadership first. The node keeps running and can be stopped",
        "afterwards. Exit code 3 if it is not a member, 1 if the change is rejected (as for the",
        "last voter), 5 if the group has no leader."
      },
      footer = "  flotilla members remove g1 n3")
  int remove(
      @Mixin ClusterOptions options,
      @Parameters(index = "0", paramLabel = "GROUP", description = "The group, as in g1.")
          String group,
      @Parameters(index = "1", paramLabel = "NODE", description = "The member to remove, as in n3.")
          String node)
      throws InterruptedException {
    try (Reconfiguration change = new Reconfiguration(terminal, options, group, leaderTimeout)) {
      return change.remove(node).run(Reconfiguration.REMOVAL_TIMEOUT);
    }
  }

  @Command(
      name = "replace",
      description = {
        "Adds one node to a group and removes another, as one change.",
        "",
        "The new node catches up as a learner, and then replaces the old voter in one step. This",
        "works even if the old node is down."
      },
      footer = {
        "  flotilla node n10                      first, in another terminal",
        "  flotilla members replace g1 n3 n10"
      })
  int replace(
      @Mixin ClusterOptions options,
      @Mixin NewMemberOptions newMember,
      @Parameters(index = "0", paramLabel = "GROUP", description = "The group, as in g1.")
          String group,
      @Parameters(index = "1", paramLabel = "OLD", description = "The member to remove, as in n3.")
          String old,
      @Parameters(index = "2", paramLabel = "NEW", description = "The new member, as in n10.")
          String node)
      throws InterruptedException {
    try (Reconfiguration change = new Reconfiguration(terminal, options, group, leaderTimeout)) {
      return change.add(node, newMember.address).remove(old).run(newMember.timeout);
    }
  }

  static final class NewMemberOptions {
    @Option(
        names = "--address",
        paramLabel = "HOST:PORT",
        description = "The new member's gRPC address. Default: its address in the cluster file.")
    private @Nullable String address;

    @Option(
        names = "--timeout",
        paramLabel = "TIME",
        converter = OptionConverters.Timeout.class,
        description =
            "How long the new member may take to catch up, as in 90s or 1h. After that it is removed again and nothing has changed. Default: 10m.")
    private Duration timeout = Duration.ofMinutes(10);
  }
}
