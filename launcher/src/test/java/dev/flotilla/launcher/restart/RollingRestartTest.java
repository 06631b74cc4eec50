package dev.flotilla.launcher.restart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.flotilla.client.meta.MetaException;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.control.restart.RestartPermit;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.layout.FileLayout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Simulates one group with a manual clock. A restarted node is down for a while, and catches up
 * immediately on its return.
 */
final class RollingRestartTest implements RestartSteps.Cluster, StateStore {
  private static final long NEVER = Long.MAX_VALUE;

  private long nowMillis = 1;
  private int voters = 3;
  private int leader = 1;
  private final long[] backAtMillis = new long[7];

  /** Whether n4 to n6 form a second group, on the hosts of n1 to n3. */
  private boolean secondGroup;

  private long metaBackAtMillis;
  private ClusterState state =
      FileLayout.initialState(new LocalLayout(8080, 1, 3).config("c", Path.of("/unused"))).state();
  private final List<String> steps = new ArrayList<>();
  private final CommandRun output = new CommandRun();
  private final Poller poller =
      new Poller(() -> nowMillis * 1_000_000, millis -> nowMillis += millis);
  private final RestartPermit permit =
      new RestartPermit(this, this::view, () -> nowMillis, "ann", 1);
  private RollingRestart.Restarter restarter = (node, _) -> stop(node, 90_000);

  private void stop(ClusterView.Node node, long forMillis) {
    assertThat(view().nodes()).allMatch(other -> other.answers() || other.id() == node.id());
    assertThat(state.restart(nowMillis).orElseThrow().getNode()).isEqualTo(node.id());
    steps.add("restart " + node.name());
    backAtMillis[node.id()] = forMillis == NEVER ? NEVER : nowMillis + forMillis;
  }

  private void roll(String... names) throws InterruptedException {
    RestartSteps each =
        new RestartSteps(this, poller, output.terminal, Duration.ofMinutes(2), false);
    RollingRestart restart = new RollingRestart(this, each, poller, output.terminal);
    restart.run(restart.restartOrder(List.of(names)), restarter, Duration.ZERO);
  }

  private CommandFailure failure(String... names) {
    return catchThrowableOfType(CommandFailure.class, () -> roll(names));
  }

  @Test
  void theLeaderGoesLastAndHandsOverFirstAndThePermitLastsThroughLongRestarts() throws Exception {
    roll();

    assertThat(steps).containsExactly("restart n2", "restart n3", "transfer n1", "restart n1");
    assertThat(output.outLines()).contains("n2 restarted and caught up in 90.0 s");
    assertThat(state.restart()).isEmpty();
  }

  @Test
  void anOutageOfMetaIsWaitedOut() throws InterruptedException {
    restarter =
        (node, _) -> {
          stop(node, 10_000);
          metaBackAtMillis = nowMillis + 20_000;
        };

    roll("n2", "n3");

    assertThat(steps).containsExactly("restart n2", "restart n3");
  }

  @Test
  void aNodeThatStaysAwayEndsTheRunAndGoesFirstInTheNext() throws InterruptedException {
    RollingRestart.Restarter working = restarter;
    restarter = (node, _) -> stop(node, node.id() == 3 ? NEVER : 1_000);

    CommandFailure failure = failure();
    assertThat(failure.exitCode()).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(failure.text()).isEqualTo("n3 is not back: it does not answer.");
    assertThat(failure.advice()).endsWith("--nodes n3,n1");
    assertThat(failure().text()).isEqualTo("No answer from n3.");
    assertThat(failure("n2").text()).contains("n2 must not stop", "n3 does not answer");

    restarter = working;
    roll("n1", "n3");
    assertThat(steps)
        .containsExactly("restart n2", "restart n3", "restart n3", "transfer n1", "restart n1");
  }

  @Test
  void aCommandThatRestartsNothingIsNoSuccess() {
    restarter = (_, _) -> {};

    assertThat(failure().text()).isEqualTo("n2 is not back: it still runs its old process.");
    assertThat(state.restart()).isEmpty();
  }

  @Test
  void aCancelledRunTouchesNoFurtherNode() {
    restarter =
        (node, _) -> {
          stop(node, 10_000);
          permit.release(state.restart().orElseThrow());
        };

    assertThat(failure().text()).contains("cancelled");
    assertThat(steps).containsExactly("restart n2");
  }

  @Test
  void aGroupOfTwoAndAnUnknownNameAreRefusedAtOnce() {
    assertThat(failure("n2", "n9").exitCode()).isEqualTo(ExitCode.NOT_FOUND);
    voters = 2;
    assertThat(failure().advice()).contains("--allow-downtime");
    assertThat(steps).isEmpty();
    assertThat(nowMillis).isEqualTo(1);
  }

  @Test
  void aCommandThatIsTheSameForSeveralVotersIsRefusedAtOnce() {
    restarter = new ShellRestarter(": {host}", Duration.ofMinutes(1), _ -> List.of());

    for (CommandFailure failure : List.of(failure(), failure("n2"))) {
      assertThat(failure.exitCode()).isEqualTo(ExitCode.USAGE);
      assertThat(failure.text()).contains("n1, n2, n3", "g1");
    }
    assertThat(nowMillis).isEqualTo(1);
  }

  @Test
  void aCommandThatStopsAWholeHostWaitsForEveryGroupOnIt() {
    secondGroup = true;
    backAtMillis[6] = NEVER;
    restarter = new ShellRestarter(": {host}", Duration.ofMinutes(1), _ -> List.of());

    assertThat(failure("n2").text()).contains("n5", "g2 would lose its majority: n6");
    assertThat(state.restart()).isEmpty();
  }

  @Override
  public RestartPermit permit() {
    return permit;
  }

  @Override
  public ClusterView view() {
    Map<String, NodeAnswer> answers = new TreeMap<>();
    for (int id = 1; id <= (secondGroup ? 6 : voters); id++) {
      answers.put(
          address(id),
          nowMillis < backAtMillis[id]
              ? NodeAnswer.Unreachable.DOWN
              : new NodeAnswer.Answered(status(id)));
    }
    return ClusterView.of(ClusterView.EMPTY, nowMillis, List.of(), answers);
  }

  private String address(int id) {
    return (secondGroup ? "h" + id % 3 : "h") + ":" + id;
  }

  private NodeStatus status(int id) {
    int group = id <= 3 ? 1 : 2;
    int first = 3 * group - 2;
    int leads = group == 1 ? leader : first;
    NodeStatus.Builder node =
        NodeStatus.newBuilder()
            .setNode(id)
            .setPid(1 + backAtMillis[id])
            .setUptimeMillis(nowMillis - backAtMillis[id]);
    ReplicaStatus.Builder replica =
        node.addReplicasBuilder()
            .setGroup(group)
            .setGroupName("g" + group)
            .setRole(id == leads ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
            .setLeader(leads)
            .setMembershipSettled(true);
    for (int member = first; member < first + voters; member++) {
      replica.addMembersBuilder().setNode(member).setAddress(address(member)).setVoter(true);
      replica.addPeersBuilder().setNode(member).setState("replicate");
    }
    return node.build();
  }

  @Override
  public Optional<TransferLeadershipReply> transferLeaderships(ClusterView.Node node) {
    steps.add("transfer " + node.name());
    leader = node.id() % voters + 1;
    return Optional.of(TransferLeadershipReply.getDefaultInstance());
  }

  @Override
  public CompletableFuture<ClusterState> read() {
    return nowMillis < metaBackAtMillis
        ? CompletableFuture.failedFuture(new MetaException(false, "no leader"))
        : CompletableFuture.completedFuture(state);
  }

  @Override
  public CompletableFuture<OptionalLong> commit(StateChange change) {
    assertThat(state.restart()).as("not expired").isEqualTo(state.restart(nowMillis));
    state = change.result();
    return CompletableFuture.completedFuture(OptionalLong.of(state.revision()));
  }
}
