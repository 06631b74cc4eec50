package dev.flotilla.launcher.restart;

import dev.flotilla.client.meta.MetaException;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.ClusterView.Node;
import dev.flotilla.control.restart.RestartPermit;
import dev.flotilla.control.restart.RestartRule;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.control.v1.Restart;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * The steps before and after the restart of one node, whether a rolling restart or an operator's
 * script performs it: acquire the restart permit, transfer leaderships, wait for the node to catch
 * up, and release the permit. An obstacle is a human-readable reason why a step has to wait.
 */
final class RestartSteps {
  /** The operations on the cluster that the steps need. Tests substitute a fake. */
  interface Cluster {
    RestartPermit permit();

    ClusterView view();

    /** Asks the node to transfer all its leaderships. Returns empty if it does not respond. */
    Optional<TransferLeadershipReply> transferLeaderships(Node node);
  }

  static final long POLL_MILLIS = 250;
  private static final int TRANSFER_ATTEMPTS = 3;

  private final Cluster cluster;
  private final Poller poller;
  private final Terminal terminal;
  private final Duration timeout;
  private final boolean allowDowntime;

  /** Creates the steps. The timeout applies to each wait separately. */
  RestartSteps(
      Cluster cluster, Poller poller, Terminal terminal, Duration timeout, boolean allowDowntime) {
    this.cluster = cluster;
    this.poller = poller;
    this.terminal = terminal;
    this.timeout = timeout;
    this.allowDowntime = allowDowntime;
  }

  /** Returns the named node, or throws {@link CommandFailure} if there is none. */
  static Node findNode(ClusterView view, String name) {
    return view.nodes().stream()
        // An id of 0 means that the node's id is not known.
        .filter(node -> node.id() != 0 && node.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            CommandFailure.notFound("There is no node " + name + ".", "See flotilla status."));
  }

  /**
   * Fails immediately if a group has too few voters to keep its quorum without the node, because
   * waiting cannot help. Only warns if downtime is allowed.
   */
  void requireQuorumWithout(ClusterView view, Node node) {
    List<String> groups = new RestartRule(view).groupsThatNeed(node.id());
    if (groups.isEmpty()) {
      return;
    }
    String message = "%s cannot serve without %s".formatted(String.join(", ", groups), node.name());
    if (!allowDowntime) {
      throw CommandFailure.noQuorum(
          message + ".",
          "Nothing was restarted. Add voters, or accept that with --allow-downtime.");
    }
    terminal.printErr("warning: " + message + ".");
  }

  /** Returns the reasons why the node must not stop at present, or an empty list if it may stop. */
  List<String> check(Node node) {
    return catchMetaFailure(() -> cluster.permit().check(node.id(), allowDowntime));
  }

  /** Waits until the nodes that stop with {@code node} can stop safely. Fails on timeout. */
  void awaitColocated(Node node, List<Node> colocated) throws InterruptedException {
    List<String> obstacles =
        await(
            node.name() + " waits: ",
            () ->
                colocated.stream()
                    .flatMap(other ->
                        check(other).stream()
                            .map(reason -> other.name() + " stops with it, and " + reason))
                    .toList());
    if (!obstacles.isEmpty()) {
      throw mustNotStop(node, obstacles);
    }
  }

  private static CommandFailure mustNotStop(Node node, List<String> obstacles) {
    return CommandFailure.noQuorum(
        "%s must not stop: %s.".formatted(node.name(), String.join("; ", obstacles)),
        "It was left alone. See flotilla status.");
  }

  /**
   * Waits until the node may stop, acquires the permit, and transfers the node's leaderships.
   *
   * @return the permit's stored record, which identifies its holder and the process to stop
   * @throws CommandFailure if the permit could not be acquired in time
   */
  Restart begin(Node node, Duration permitTtl) throws InterruptedException {
    AtomicReference<Restart> acquired = new AtomicReference<>();
    List<String> obstacles =
        await(
            node.name() + " waits: ",
            () -> {
              RestartPermit.Answer result =
                  cluster.permit().tryAcquire(node.id(), allowDowntime, permitTtl);
              result.restart().ifPresent(acquired::set);
              return result.obstacles();
            });
    Restart restart = acquired.get();
    if (restart == null) {
      throw mustNotStop(node, obstacles);
    }
    drainLeaderships(node);
    return restart;
  }

  /**
   * Transfers the node's leaderships on a best-effort basis. A failure does not block the restart,
   * because a node also transfers its leaderships on SIGTERM.
   */
  private void drainLeaderships(Node node) {
    String reason = "";
    for (int attempt = 0; attempt <= TRANSFER_ATTEMPTS; attempt++) {
      List<String> ledGroups = new RestartRule(cluster.view()).groupsLedBy(node.id());
      if (ledGroups.isEmpty()) {
        return;
      }
      if (attempt == TRANSFER_ATTEMPTS) {
        terminal.printErr(
            "note: %s still leads %s (%s). It transfers leadership itself on SIGTERM."
                .formatted(node.name(), String.join(", ", ledGroups), reason));
        return;
      }
      reason =
          cluster
              .transferLeaderships(node)
              .map(reply ->
                  reply.getTransfersList().stream()
                      .filter(transfer -> !transfer.getDone())
                      .map(TransferLeadershipReply.Transfer::getMessage)
                      .findFirst()
                      .orElse("it was elected again"))
              .orElse("it does not answer");
    }
  }

  /**
   * Waits until a new process of the node has caught up in all its groups, calling {@code onPoll}
   * several times per second. Fails on timeout.
   */
  void awaitCaughtUp(Node node, Restart restart, Runnable onPoll) throws InterruptedException {
    List<String> obstacles =
        await(
            "waiting for " + node.name() + ", which ",
            () -> {
              onPoll.run();
              return new RestartRule(cluster.view()).incompleteReason(restart).stream().toList();
            });
    if (!obstacles.isEmpty()) {
      throw CommandFailure.noQuorum(
          "%s is not back: it %s.".formatted(node.name(), obstacles.getFirst()),
          "See flotilla status and the log of " + node.name() + ".");
    }
  }

  /** Returns the restart that is in progress, if any. */
  Optional<Restart> current() throws InterruptedException {
    AtomicReference<Restart> found = new AtomicReference<>();
    retryMetaCall(() -> cluster.permit().current().ifPresent(found::set));
    return Optional.ofNullable(found.get());
  }

  void release(Restart restart) throws InterruptedException {
    retryMetaCall(() -> cluster.permit().release(restart));
  }

  private void retryMetaCall(Runnable call) throws InterruptedException {
    List<String> errors =
        await(
            "waiting for ",
            () -> {
              call.run();
              return List.of();
            });
    if (!errors.isEmpty()) {
      throw CommandFailure.noQuorum(errors.getFirst() + ".", "See flotilla status.");
    }
  }

  /** Polls until there are no obstacles, showing them as progress. Returns any left on timeout. */
  private List<String> await(String prefix, Supplier<List<String>> obstacles)
      throws InterruptedException {
    return poller.poll(
        () -> {
          List<String> found = catchMetaFailure(obstacles);
          found.stream().findFirst().ifPresent(first -> terminal.progress(prefix + first));
          return found;
        },
        List::isEmpty,
        timeout,
        POLL_MILLIS);
  }

  /**
   * Runs a call, and returns a failure of the metadata group as an obstacle so that the caller can
   * retry. Such failures are expected, because restarts cause leader changes in that group.
   */
  static List<String> catchMetaFailure(Supplier<List<String>> call) {
    try {
      return call.get();
    } catch (CompletionException e) {
      if (e.getCause() instanceof MetaException failure) {
        return List.of("meta: " + failure.getMessage());
      }
      throw e;
    }
  }
}
