package dev.flotilla.raft.node;

import static dev.flotilla.raft.node.RuntimeCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Voter;
import dev.flotilla.proto.raft.v1.RaftMessage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * The test thread runs the event loops. Roll calls arrive on a second thread, which simulates the
 * network thread.
 */
final class RollCallResponderTest {
  private static final String TERM_ONLY = "";
  private static final String AS_LEADER = "changes";

  /**
   * A roll call that arrived as the node was sending the term or commit index {@code told} to a
   * peer.
   */
  private record Asked(long told, long request) {}

  private final RuntimeCluster cluster = RuntimeCluster.ofThree();
  private final int leader = cluster.awaitLeader(GROUP);
  private final ExecutorService network = Executors.newSingleThreadExecutor();

  RollCallResponderTest() throws IOException {}

  @AfterEach
  void close() {
    network.close();
    cluster.close();
  }

  private long call(NodeRuntime node, String body) {
    return cluster.client.query(
        node::submit, GROUP, body, ReadConsistency.READ_CONSISTENCY_ROLL_CALL, 0);
  }

  /**
   * Submits a roll call on the network thread. The event loops are blocked meanwhile, so the
   * submission must not depend on them.
   */
  private long callFromNetwork(int node, String body) {
    NodeRuntime runtime = cluster.nodes.get(node).assembly();
    return CompletableFuture.supplyAsync(() -> call(runtime, body), network)
        .orTimeout(30, TimeUnit.SECONDS)
        .join();
  }

  private Reply ask(int node, String body) {
    return cluster.awaitReply(callFromNetwork(node, body));
  }

  private static long commitIndexIn(RaftMessage message) {
    return Math.max(
        message.getAppendEntries().getCommitIndex(), message.getHeartbeat().getCommitIndex());
  }

  @Test
  void aTermIsPublishedBeforeAVoteLeaves() {
    List<Asked> asked = new ArrayList<>();
    cluster.network.beforeSending =
        (node, message) -> {
          if (message.hasVoteRequest() || message.getVoteReply().getGranted()) {
            long request = callFromNetwork(node, TERM_ONLY);
            assertThat(cluster.client.isAnswered(request)).isTrue();
            asked.add(new Asked(message.getTerm(), request));
          }
        };
    cluster.kill(leader);
    cluster.awaitLeaderOtherThan(leader);

    assertThat(asked)
        .hasSizeGreaterThan(1)
        .allSatisfy(it ->
            assertThat(cluster.client.reply(it.request).getTerm()).isGreaterThanOrEqualTo(it.told));
  }

  @Test
  void aRollCallWaitsUntilEverySentCommitIndexIsApplied() {
    cluster.write("set a 1");
    long applied = cluster.nodes.get(leader).machines.get(GROUP).applied().index();
    cluster.nodes.get(leader).applierPaused = true;
    List<Asked> asked = new ArrayList<>();
    cluster.network.beforeSending =
        (node, message) -> {
          if (commitIndexIn(message) > applied) {
            asked.add(new Asked(commitIndexIn(message), callFromNetwork(node, AS_LEADER)));
          }
        };
    // A command is sent in the same event-loop iteration that commits an earlier one.
    for (int i = 0; i < 10; i++) {
      cluster.command(leader, "set a " + i);
      cluster.step();
    }
    cluster.network.beforeSending = (_, _) -> {};
    assertThat(asked).isNotEmpty().noneMatch(it -> cluster.client.isAnswered(it.request));

    cluster.nodes.get(leader).applierPaused = false;
    for (Asked each : asked) {
      assertThat(appliedIndexIn(cluster.awaitReply(each.request)))
          .isGreaterThanOrEqualTo(each.told);
    }
  }

  private static long appliedIndexIn(Reply reply) {
    assertThat(reply.getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
    return Long.parseLong(reply.getResult().toStringUtf8());
  }

  /** Unlike in the other tests, the two threads run concurrently, while the leader changes. */
  @Test
  void aConcurrentRollCallNeverSeesATermOlderThanOneAlreadySent() {
    record Told(NodeRuntime node, long term) {}
    AtomicReference<Told> newest =
        new AtomicReference<>(new Told(cluster.nodes.get(leader).assembly(), 0));
    cluster.network.beforeSending =
        (node, message) -> {
          if (!message.hasPreVoteRequest() && !message.hasPreVoteReply()) {
            newest.set(new Told(cluster.nodes.get(node).assembly(), message.getTerm()));
          }
        };
    AtomicBoolean done = new AtomicBoolean();
    AtomicInteger allowed = new AtomicInteger();
    CompletableFuture<Void> racer =
        CompletableFuture.runAsync(
            () -> {
              do {
                if (allowed.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
                  Told told = newest.get();
                  assertThat(cluster.client.reply(call(told.node, TERM_ONLY)).getTerm())
                      .isGreaterThanOrEqualTo(told.term);
                }
                Thread.onSpinWait();
              } while (!done.get());
            },
            network);
    try {
      for (int i = 0; i < 3; i++) {
        int old = cluster.awaitLeader(GROUP);
        cluster.nodes.get(old).paused = true;
        cluster.await(
            "another leader",
            () -> {
              allowed.set(4); // limits the calls, whose replies would fill the heap
              return cluster.leaderNow(GROUP) != 0;
            });
        cluster.nodes.get(old).paused = false;
      }
    } finally {
      done.set(true);
    }
    racer.join();
  }

  @Test
  void aLeaderRollCallIsRefusedUntilTheLeaderCommitsInItsTerm() {
    assertThat(ask(cluster.followerOf(leader), AS_LEADER).getError())
        .isEqualTo(ErrorCode.ERROR_CODE_NOT_LEADER);
    long known = cluster.replica(leader, GROUP).getLastIndex();
    List<Long> early = new ArrayList<>();
    cluster.network.beforeSending =
        (node, message) -> {
          if (message.hasAppendEntries() && commitIndexIn(message) <= known && early.isEmpty()) {
            early.add(callFromNetwork(node, AS_LEADER));
          }
        };
    cluster.kill(leader);
    cluster.awaitLeaderOtherThan(leader);

    assertThat(cluster.client.reply(early.getFirst()).getError())
        .isEqualTo(ErrorCode.ERROR_CODE_NOT_LEADER);
  }

  @Test
  void theReplyListsVoterIncarnationsAndANewLeaderChangesItsNumber() {
    cluster.write("set a 1");
    Reply before = ask(leader, AS_LEADER);
    assertThat(before.getLeadership().getVotersList()).hasSize(3);
    for (Voter voter : before.getLeadership().getVotersList()) {
      assertThat(ask(voter.getNode(), TERM_ONLY).getIncarnation())
          .isNotZero()
          .isEqualTo(voter.getIncarnation());
    }

    cluster.kill(leader);
    int next = cluster.awaitLeaderOtherThan(leader);
    cluster.write("set a 2");
    assertThat(ask(next, AS_LEADER).getLeadership().getNumber())
        .isNotEqualTo(before.getLeadership().getNumber());
  }

  @Test
  void groupTimeAdvancesWhileTheEventLoopIsIdle() {
    cluster.write("set a 1");
    long before = ask(leader, AS_LEADER).getGroupMillis();
    cluster.clock.advanceNanos(TimeUnit.MILLISECONDS.toNanos(70));
    assertThat(ask(leader, AS_LEADER).getGroupMillis()).isGreaterThanOrEqualTo(before + 70);
  }

  /** Otherwise a reader could see an expired key together with a key written after the expiry. */
  @Test
  void theReportedGroupTimeIsNotBehindTheAppliedState() {
    cluster.write("set a 1");
    cluster.nodes.get(leader).applierPaused = true;
    RegisterMachine machine = cluster.nodes.get(leader).machines.get(GROUP);
    cluster.command(leader, "set a 2");
    cluster.run(10);
    machine.noRoom = true;
    long request = callFromNetwork(leader, AS_LEADER);
    cluster.run(10);
    cluster.command(leader, "set a 3");
    cluster.run(10);
    cluster.nodes.get(leader).applierPaused = false;
    cluster.run(10);
    machine.noRoom = false;

    Reply reply = cluster.awaitReply(request);
    assertThat(appliedIndexIn(reply)).isEqualTo(cluster.replica(leader, GROUP).getLastIndex());
    assertThat(reply.getGroupMillis()).isGreaterThanOrEqualTo(machine.clockMillis());
  }
}
