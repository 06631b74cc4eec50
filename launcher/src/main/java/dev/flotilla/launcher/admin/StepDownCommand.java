package dev.flotilla.launcher.admin;

import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply.Transfer;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.json.Json;
import dev.flotilla.server.node.StatusJson;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code flotilla step-down}, which transfers a group's or a node's leadership. */
@Command(
    name = "step-down",
    description = {
      "Transfers leadership to the most up-to-date follower; no request fails.",
      "For a group, transfers its leadership through the balancer. For a node, transfers every",
      "group it leads, for example before a shutdown.",
      "Exit code 5 if no follower took over."
    },
    footer = {
      "  flotilla step-down g1              the leader of g1",
      "  flotilla step-down n4              every group that n4 leads",
      "  flotilla step-down n4 -c cluster.yaml"
    })
public final class StepDownCommand implements Callable<Integer> {
  private static final int TRANSFER_TIMEOUT_MILLIS = 3_000;

  /** The timeout of a request to a node, including all of the node's leadership transfers. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  @Mixin private ClientOptions options = new ClientOptions();

  @Parameters(paramLabel = "GROUP|NODE", description = "A group or a node, as in g1 or n1.")
  private String target = "";

  private final Terminal terminal;

  public StepDownCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    // Node names need the cluster file, so with a balancer's URL the argument must be a group.
    if (options.cluster().balancer().isPresent()) {
      return stepDownGroup();
    }
    ClusterConfig cluster = options.cluster().config();
    if (cluster.group(target).isEmpty()) {
      // The node, or some of its groups, may have been added after the cluster file was written.
      try (ClusterConnection connection =
          new ClusterConnection(cluster, TIMEOUT, /* stateHash= */ false)) {
        cluster = connection.config();
      }
    }
    Optional<ClusterConfig.Node> node = cluster.node(target);
    return node.isPresent() ? stepDownNode(cluster, node.get()) : stepDownGroup();
  }

  private int stepDownGroup() {
    HttpApi.Response reply = options.client().post("/api/step-down", Map.of("group", target));
    if (!reply.document().has("done")) {
      throw new CommandFailure(
          switch (reply.status()) {
            case 404 -> ExitCode.NOT_FOUND;
            case 409 -> ExitCode.NO_QUORUM;
            default -> ExitCode.FAILED;
          },
          reply.detail(),
          reply.status() == 404 ? "flotilla status names groups and nodes." : "");
    }
    boolean done = reply.document().path("done").asBoolean(false);
    String message = reply.document().path("message").asString("");
    options.print(terminal, reply.document(), done ? message : terminal.red(message));
    return done ? ExitCode.DONE : ExitCode.NO_QUORUM;
  }

  private int stepDownNode(ClusterConfig config, ClusterConfig.Node node) {
    try (ClusterConnection cluster =
        new ClusterConnection(config, TIMEOUT, /* stateHash= */ false)) {
      TransferLeadershipReply reply =
          cluster
              .admin()
              .transferLeadership(
                  node.grpcAddress(),
                  TransferLeadershipRequest.newBuilder()
                      .setTimeoutMillis(TRANSFER_TIMEOUT_MILLIS)
                      .build(),
                  Deadline.after(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS))
              .join()
              .orElseThrow(() ->
                  CommandFailure.failed(
                      target + " does not answer; it may have transferred its leaderships.",
                      "See: flotilla status"));
      List<Transfer> transfers = reply.getTransfersList();
      if (options.json()) {
        terminal.line(Json.text(new StatusJson(config, node).transfers(reply)));
      } else if (transfers.isEmpty()) {
        terminal.line(target + " leads no group; nothing was done");
      } else {
        for (Transfer transfer : transfers) {
          // Group 0 means that the node rejected the whole request.
          String group =
              transfer.getGroup() == 0 ? "" : config.groupName(transfer.getGroup()) + ": ";
          terminal.line(
              transfer.getDone()
                  ? "%s%s transferred leadership to %s"
                      .formatted(group, target, config.nodeName(transfer.getLeader()))
                  : terminal.red(group + transfer.getMessage()));
        }
      }
      return transfers.stream().allMatch(Transfer::getDone) ? ExitCode.DONE : ExitCode.NO_QUORUM;
    }
  }
}
