package dev.flotilla.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.raft.assembly.RaftNode;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.env.SystemClock;
import dev.flotilla.raft.env.SystemStreams;
import dev.flotilla.raft.env.Transport;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.fsm.Wake;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.node.RecordingClient;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests parallel apply on one node with real threads, whose state machines can block as if on disk
 * I/O.
 */
final class ParallelApplyTest {
  private static final int GROUPS = 6;
  private static final int TIMEOUT_SECONDS = 60;
  private static final String SLOW = "slow";

  @TempDir Path folder;
  private final Semaphore waiting = new Semaphore(0);
  private final CompletableFuture<Void> diskAnswers = new CompletableFuture<>();
  private final AtomicInteger saves = new AtomicInteger();
  private final List<String> fatal = new CopyOnWriteArrayList<>();
  private final RecordingClient client = new RecordingClient();
  private RaftNode node;

  /**
   * Counts commands in a plain field, so visibility between threads depends on the node's locking.
   */
  private final class Counter implements StateMachine {
    private long count;
    private AppliedPosition applied = AppliedPosition.NONE;

    @Override
    public AppliedPosition applied() {
      return applied;
    }

    @Override
    public List<List<byte[]>> apply(List<CommittedEntry> entries) {
      List<List<byte[]>> results = new ArrayList<>();
      for (CommittedEntry entry : entries) {
        results.add(entry.commands().stream().map(this::count).toList());
        applied = new AppliedPosition(entry.index(), entry.term());
      }
      return results;
    }

    private byte[] count(byte[] command) {
      count++;
      return query(command, 0);
    }

    @Override
    public byte[] query(byte[] query, long groupMillis) {
      if (new String(query, UTF_8).equals(SLOW)) {
        waiting.release();
        diskAnswers.join();
      }
      return Long.toString(count).getBytes(UTF_8);
    }

    @Override
    public AppliedPosition flush() {
      saves.incrementAndGet();
      return applied;
    }

    @Override
    public AppliedPosition checkpoint(String target) {
      throw new AssertionError("a single node sends no snapshot");
    }

    @Override
    public void install(String source) {
      throw new AssertionError("a single node gets no snapshot");
    }

    @Override
    public long clockMillis() {
      return 0;
    }

    @Override
    public long stateHash() {
      return count + 1;
    }

    @Override
    public Optional<Wake> wake() {
      return Optional.empty();
    }

    @Override
    public void close() {}
  }

  private static final class NoPeers implements Transport {
    @Override
    public void start(Receiver receiver) {}

    @Override
    public void send(int toNode, MessageBatch batch) {}

    @Override
    public boolean sendBulk(int toNode, BulkMessage message) {
      return false;
    }

    @Override
    public void close() {}
  }

  @BeforeEach
  void start() throws Exception {
    node =
        RaftNode.start(
            new NodeOptions(
                1,
                "n1",
                "test",
                Map.of(1, "h:1"),
                RaftOptions.DEFAULT,
                new WalOptions(1 << 20, 1 << 16),
                SnapshotExchange.Options.DEFAULT,
                NodeOptions.Limits.DEFAULT,
                4),
            new NodeEnvironment(
                new SystemClock(), new NioDisk(folder), new NoPeers(), new SystemStreams()),
            IntStream.rangeClosed(1, GROUPS).mapToObj(this::spec).toList(),
            (code, reason, cause) -> fatal.add(code + " " + reason));
    for (int group = 1; group <= GROUPS; group++) {
      node.leaderOf(group).get(TIMEOUT_SECONDS, SECONDS);
    }
  }

  private ReplicaSpec spec(int group) {
    return new ReplicaSpec(
        group,
        "g" + group,
        Membership.ofVoters(Set.of(1)),
        true,
        ReplicaSpec.DEFAULT_MAX_COMMAND_BYTES,
        _ -> new Counter());
  }

  @AfterEach
  void stop() {
    diskAnswers.complete(null);
    node.close();
    assertThat(fatal).isEmpty();
  }

  private long command(int group, String text) {
    return client.command(node.handler()::submit, group, text, TIMEOUT_SECONDS * 1_000);
  }

  private long query(int group, String text) {
    return client.query(
        node.handler()::submit,
        group,
        text,
        ReadConsistency.READ_CONSISTENCY_UNSPECIFIED,
        TIMEOUT_SECONDS * 1_000);
  }

  private String result(long id) {
    if (!client.isAnswered(id)) {
      await()
          .pollInterval(Duration.ofMillis(2))
          .atMost(TIMEOUT_SECONDS, SECONDS)
          .until(() -> client.isAnswered(id));
    }
    return client.reply(id).getResult().toStringUtf8();
  }

  @Test
  void h26AReadAndAWriteThatWaitForTheDiskHoldUpOnlyTheirOwnGroups() throws Exception {
    long read = query(1, SLOW);
    long write = command(2, SLOW);
    assertThat(waiting.tryAcquire(2, TIMEOUT_SECONDS, SECONDS)).isTrue();
    long behind = command(2, "");
    CompletableFuture<NodeStatus> status = node.handler().status(true);

    for (int group = 3; group <= GROUPS; group++) {
      assertThat(result(command(group, ""))).isEqualTo("1");
      assertThat(result(query(group, ""))).isEqualTo("1");
    }
    assertThat(node.deleteReplica(3, 0).get(TIMEOUT_SECONDS, SECONDS)).isTrue();
    assertThat(node.openReplica(spec(GROUPS + 1)).get(TIMEOUT_SECONDS, SECONDS)).isTrue();
    assertThat(List.of(read, write, behind)).noneMatch(client::isAnswered);
    assertThat(status).isNotDone();

    diskAnswers.complete(null);
    assertThat(List.of(result(read), result(write), result(behind))).containsExactly("0", "1", "2");
    assertThat(status.get(TIMEOUT_SECONDS, SECONDS).getReplicasList())
        .allMatch(replica -> replica.getStateHash() != 0)
        .extracting(ReplicaStatus::getGroup)
        .containsExactly(1, 2, 3, 4, 5, 6);
  }

  @Test
  void eachGroupKeepsItsOrderAndAShutdownSavesThemAll() throws Exception {
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < 1_000 * GROUPS; i++) {
      ids.add(command(1 + i % GROUPS, ""));
    }
    for (int i = 0; i < ids.size(); i++) {
      assertThat(result(ids.get(i))).isEqualTo(Integer.toString(1 + i / GROUPS));
    }
    saves.set(0);
    node.shutdown(TIMEOUT_SECONDS * 1_000);
    assertThat(saves).hasValue(GROUPS);
  }
}
