package dev.flotilla.launcher.admin;

import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Member;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.control.planner.SiteRule;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.ClusterOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.proto.admin.v1.AddMember;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.ChangeStage;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.RemoveMember;
import dev.flotilla.proto.admin.v1.ReplaceMember;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterDocument;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.json.Json;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs one Raft membership change for {@code flotilla members} until it is complete. When
 * leadership moves, the new leader gets the same request and continues. The request is idempotent,
 * because it names the members to add and remove.
 */
final class Reconfiguration implements AutoCloseable {
  /** The timeout of a change that adds no member, and therefore has no catch-up phase. */
  static final Duration REMOVAL_TIMEOUT = Duration.ofSeconds(30);

  private static final long RETRY_DELAY_MILLIS = 200;
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

  /** Extra time for finding leaders and for the steps that follow the catch-up. */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(20);

  private final Terminal terminal;
  private final ClusterOptions options;
  private final ClusterConfig config;
  private final ClusterConfig.Group group;
  private final ClusterConnection cluster;
  private final Duration leaderTimeout;

  /** The id of the node to add, or 0 if there is none. */
  private int nodeToAdd;

  private String address = "";

  /** The id of the node to remove, or 0 if there is none. */
  private int nodeToRemove;

  private ChangeStage lastPrintedStage = ChangeStage.CHANGE_STAGE_UNSPECIFIED;

  Reconfiguration(Terminal terminal, ClusterOptions options, String group, Duration leaderTimeout) {
    this.terminal = terminal;
    this.options = options;
    this.cluster =
        new ClusterConnection(options.cluster().config(), STATUS_TIMEOUT, /* stateHash= */ false);
    try {
      this.config = cluster.config();
      this.group = config.groupNamed(group);
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
    this.leaderTimeout = leaderTimeout;
  }

  /**
   * Sets the node to add.
   *
   * @param explicitAddress the node's gRPC address, or null to use the one in the cluster file
   * @throws CommandFailure if the node could never catch up, because it is unresponsive or hosts no
   *     replica of the group
   */
  Reconfiguration add(String name, @Nullable String explicitAddress) {
    nodeToAdd = resolveNodeId(name);
    if (explicitAddress == null) {
      ClusterConfig.Node known = config.node(name).orElse(null);
      if (known == null) {
        throw CommandFailure.usage(
            "The cluster file does not say where " + name + " is.",
            "If it runs, name its gRPC address with --address HOST:PORT. " + startAdvice(name));
      }
      address = known.grpcAddress();
    } else {
      HostPort parsed = HostPort.parse(explicitAddress).orElse(null);
      if (parsed == null || parsed.isWildcard()) {
        throw CommandFailure.usage(
            "--address: expected host:port of the node's gRPC server, found " + explicitAddress,
            "");
      }
      address = parsed.toString();
    }
    NodeStatus status = requireStatus(name);
    if (status.getNode() != nodeToAdd) {
      throw CommandFailure.failed(
          "At " + address + " is " + status.getName() + ", not " + name + ".",
          "Check the address.");
    }
    return this;
  }

  private NodeStatus requireStatus(String name) {
    // Try twice: on a busy machine, class loading and connecting can exhaust the first timeout.
    NodeAnswer first = cluster.status(address);
    return switch (first instanceof NodeAnswer.Answered ? first : cluster.status(address)) {
      case NodeAnswer.Answered(NodeStatus status) -> status;
      case NodeAnswer.Unreachable unreachable ->
          throw CommandFailure.failed(
              name + " does not answer at " + address + ".", advice(name, unreachable));
    };
  }

  private String advice(String name, NodeAnswer.Unreachable unreachable) {
    String known = config.node(name).map(ClusterConfig.Node::grpcAddress).orElse(null);
    if (known != null && !known.equals(address)) {
      return "The cluster knows " + name + " at " + known + ". Check --address.";
    }
    // The status command asks only the nodes that the cluster knows.
    String next =
        known == null
            ? "Check --address, and the node's log."
            : "See: flotilla status" + options.cluster().commandSuffix();
    return Optional.ofNullable(unreachable.connectFailure())
        .filter(cluster.installation()::isNoSignOfAStop)
        .map(_ -> "It " + unreachable.reason() + ". " + next)
        .orElseGet(() -> startAdvice(name));
  }

  private String startAdvice(String name) {
    // A node rejects --join for a group that the cluster file lacks, or that began with the node.
    boolean mayJoin =
        options
            .cluster()
            .config()
            .group(group.name())
            .filter(initial -> !initial.nodes().contains(nodeToAdd))
            .isPresent();
    return cluster
        .installation()
        .startAdvice(
            name,
            config.node(name).map(ClusterConfig.Node::grpcAddress).orElse(null),
            (mayJoin ? " --join " + group.name() : "") + options.cluster().commandSuffix());
  }

  Reconfiguration remove(String name) {
    nodeToRemove = resolveNodeId(name);
    Group current = fetchGroup();
    // An earlier, interrupted replacement may have removed the node already.
    boolean wasReplaced = nodeToAdd != 0 && isVoter(current, nodeToAdd);
    if (!current.members().isEmpty() && current.member(nodeToRemove).isEmpty() && !wasReplaced) {
      throw CommandFailure.notFound(
          name + " is not a member of " + group.name() + ".",
          "Its members are " + names(current.members()) + ".");
    }
    return this;
  }

  /** Returns the node's id from the cluster file, or else the number at the end of its name. */
  private int resolveNodeId(String name) {
    int id = config.node(name).map(ClusterConfig.Node::id).orElse(ClusterDocument.idOf(name));
    if (id < 1 || id > ClusterDocument.MAX_ID) {
      throw CommandFailure.notFound(
          "The cluster file has no node " + name + ", and its name ends with no number.",
          "Name a node as in n10.");
    }
    return id;
  }

  private Group fetchGroup() {
    return cluster.fetchView().group(group.id()).orElseThrow();
  }

  private static boolean isVoter(Group members, int node) {
    return members.voters().stream().anyMatch(member -> member.node().id() == node);
  }

  private boolean isComplete(Group members) {
    return !members.changing()
        && (nodeToAdd == 0 || isVoter(members, nodeToAdd))
        && (nodeToRemove == 0 || members.member(nodeToRemove).isEmpty());
  }

  private ChangeMembersRequest request(Duration catchUpTimeout) {
    ChangeMembersRequest.Builder request =
        ChangeMembersRequest.newBuilder()
            .setGroup(group.id())
            .setTimeoutMillis((int) catchUpTimeout.toMillis());
    AddMember add = AddMember.newBuilder().setNode(nodeToAdd).setAddress(address).build();
    if (nodeToAdd == 0) {
      request.setRemove(RemoveMember.newBuilder().setNode(nodeToRemove));
    } else if (nodeToRemove == 0) {
      request.setAdd(add);
    } else {
      request.setReplace(ReplaceMember.newBuilder().setNode(nodeToRemove).setReplacement(add));
    }
    return request.build();
  }

  /**
   * Runs the change to completion and returns the exit code.
   *
   * @param catchUpTimeout how long the new member may take to catch up
   * @throws CommandFailure if the group rejects the change, or the outcome is unknown
   */
  int run(Duration catchUpTimeout) throws InterruptedException {
    long deadline = System.nanoTime() + catchUpTimeout.plus(GRACE_PERIOD).toNanos();
    long leaderDeadline = System.nanoTime() + leaderTimeout.toNanos();
    boolean requestSent = false;
    terminal.setInterruptNotice(
        "The change may go on. Repeat the command to follow it. See also: flotilla members "
            + group.name()
            + options.cluster().commandSuffix());
    warnAboutSitePlacement();
    while (true) {
      Group current = fetchGroup();
      Member leader = current.leader();
      if (leader != null) {
        if (isComplete(current)) {
          printDone(current);
          return ExitCode.DONE;
        }
        if (sendChange(leader, catchUpTimeout, Duration.ofNanos(deadline - System.nanoTime()))) {
          printDone(fetchGroup());
          return ExitCode.DONE;
        }
        requestSent = true;
        leaderDeadline = System.nanoTime() + leaderTimeout.toNanos();
      }
      if (System.nanoTime() - deadline >= 0 || System.nanoTime() - leaderDeadline >= 0) {
        throw CommandFailure.noQuorum(
            group.name()
                + (requestSent
                    ? ": leadership was lost, and the outcome is unknown."
                    : ": the group has no leader."),
            "See flotilla members %s%s; repeat the command to continue."
                .formatted(group.name(), options.cluster().commandSuffix()));
      }
      Thread.sleep(RETRY_DELAY_MILLIS);
    }
  }

  /**
   * Warns if one site would hold a majority of the resulting voters. Runs before the change, which
   * may take a long time and which the operator may interrupt.
   */
  private void warnAboutSitePlacement() {
    ClusterLayout layout = cluster.layoutMessage();
    if (layout.getSitesList().isEmpty()) {
      return;
    }
    Map<Integer, String> zones = new TreeMap<>();
    layout.getNodesList().forEach(node -> zones.put(node.getId(), node.getZone()));
    List<String> voterZones =
        Stream.concat(
                fetchGroup().voters().stream().map(voter -> voter.node().id()),
                Stream.of(nodeToAdd))
            .filter(node -> node != 0 && node != nodeToRemove)
            .distinct()
            .map(node -> zones.getOrDefault(node, ""))
            .toList();
    new SiteRule(layout.getSitesList())
        .warning(group.name(), voterZones)
        .ifPresent(text -> terminal.printErr("warning: after this change " + text));
  }

  /** Sends the request to the leader. Returns true once complete, or false for a retry. */
  private boolean sendChange(Member leader, Duration catchUpTimeout, Duration remaining)
      throws InterruptedException {
    Deadline deadline = Deadline.after(remaining.toNanos(), TimeUnit.NANOSECONDS);
    ChangeMembersProgress last;
    try {
      last =
          cluster
              .admin()
              .changeMembers(
                  leader.node().address(), request(catchUpTimeout), deadline, this::print)
              .get()
              .orElse(ChangeMembersProgress.getDefaultInstance());
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IllegalArgumentException invalid) {
        throw CommandFailure.usage(String.valueOf(invalid.getMessage()), "");
      }
      throw new CompletionException(e.getCause());
    }
    if (last.getStage() == ChangeStage.CHANGE_STAGE_NOT_APPLIED && !leaderChanged(last, leader)) {
      String reason = last.getMessage();
      throw CommandFailure.failed(
          "%s: %s%s Its members are unchanged."
              .formatted(group.name(), reason, reason.endsWith(".") ? "" : "."),
          "See: flotilla members " + group.name() + options.cluster().commandSuffix());
    }
    return last.getStage() == ChangeStage.CHANGE_STAGE_DONE;
  }

  /** Returns whether the change was rejected because the contacted node is no longer the leader. */
  private boolean leaderChanged(ChangeMembersProgress rejection, Member contacted) {
    if (rejection.getLeader() != 0) {
      return rejection.getLeader() != contacted.node().id();
    }
    Member leader = fetchGroup().leader();
    return leader == null || leader.node().id() != contacted.node().id();
  }

  private void print(ChangeMembersProgress step) {
    String name = config.nodeName(nodeToAdd);
    String text =
        switch (step.getStage()) {
          case CHANGE_STAGE_ADDING_LEARNER -> name + " becomes a learner";
          case CHANGE_STAGE_CATCHING_UP ->
              "%s catches up with the leader's log: %d of %d"
                  .formatted(name, step.getMatchIndex(), step.getLastIndex());
          case CHANGE_STAGE_CHANGING_VOTERS -> "the voters change";
          default -> step.getMessage();
        };
    if (options.json()) {
      String stage = step.getStage().name().substring("CHANGE_STAGE_".length());
      Map<String, @Nullable Object> document =
          Json.object(
              "group", group.name(), "stage", stage.toLowerCase(Locale.ROOT), "message", text);
      if (step.getLastIndex() > 0) {
        document.put("matchIndex", step.getMatchIndex());
        document.put("lastIndex", step.getLastIndex());
      }
      terminal.line(Json.text(document));
    } else if (step.getStage() == lastPrintedStage) {
      terminal.progress(group.name() + ": " + text);
    } else {
      lastPrintedStage = step.getStage();
      terminal.line(group.name() + ": " + text);
    }
  }

  private void printDone(Group members) {
    List<Member> voters = members.voters();
    List<Member> learners = members.members().stream().filter(member -> !member.voter()).toList();
    options.print(
        terminal,
        Json.object(
            "group", group.name(),
            "stage", "done",
            "voters", nameList(voters),
            "learners", nameList(learners)),
        "%s The voters of %s are %s."
            .formatted(terminal.green("Done."), group.name(), names(voters)));
    int count = voters.size();
    if (count % 2 == 0 && !options.json()) {
      terminal.line(
          terminal.dim(
              "%d voters tolerate the loss of %d, no more than %d would: add another, or remove one."
                  .formatted(count, (count - 1) / 2, count - 1)));
    }
  }

  private String names(List<Member> members) {
    return String.join(" ", nameList(members));
  }

  private List<String> nameList(List<Member> members) {
    return members.stream().map(member -> config.nodeName(member.node().id())).toList();
  }

  @Override
  public void close() {
    cluster.close();
  }
}
