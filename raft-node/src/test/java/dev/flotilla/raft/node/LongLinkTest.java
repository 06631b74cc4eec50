package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Role;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three nodes in different sites, in simulated time. Node 1 leads, and node 3 falls behind. */
@Tag("slow")
final class LongLinkTest {
  private static final int FAT = 1_000;
  private static final String LARGE = "x".repeat(200_000);
  private static final String SMALL = "x".repeat(500);

  private RuntimeCluster cluster;
  private int groups;

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** Creates the cluster with either the small test limits or the production defaults. */
  private void describe(long seed, int groupCount, boolean small) {
    groups = groupCount;
    cluster = new RuntimeCluster(seed, 3, groupCount);
    if (!small) {
      cluster.limits = NodeOptions.Limits.DEFAULT;
      cluster.walOptions = new WalOptions(1 << 20);
      cluster.snapshots = SnapshotExchange.Options.DEFAULT;
      cluster.maxCommandBytes = 5 << 20;
    }
  }

  private void start() throws IOException {
    cluster.startAll();
    for (int group = 1; group <= groups; group++) {
      int leader = cluster.awaitLeader(group);
      var request = TransferLeadershipRequest.newBuilder().setGroup(group).setTarget(1).build();
      cluster.await(cluster.nodes.get(leader).assembly().transferLeadership(request));
      assertThat(cluster.awaitLeader(group)).isOne();
    }
    cluster.run(200);
  }

  private void spanAll(int roundTripMillis, int megabits) {
    cluster.network.span(1, 2, roundTripMillis, megabits);
    cluster.network.span(1, 3, roundTripMillis, megabits);
    cluster.network.span(2, 3, roundTripMillis, megabits);
    cluster.run(500);
  }

  private CoreStatus status(int node, int group) {
    return cluster.nodes.get(node).assembly().loop().view(group).status();
  }

  private List<Long> terms() {
    return IntStream.rangeClosed(1, groups).mapToObj(group -> status(1, group).term()).toList();
  }

  private long send(int group, String key, String value) {
    NodeRuntime leader = cluster.nodes.get(1).assembly();
    return cluster.client.command(leader::submit, group, "set " + key + " " + value, 60_000);
  }

  /** Returns the milliseconds that it took. */
  private long write(int group, String key, String value) {
    long start = cluster.clock.nanoTime();
    assertThat(cluster.awaitReply(send(group, key, value)).getOutcome())
        .isEqualTo(Outcome.OUTCOME_APPLIED);
    return millisSince(start);
  }

  private long millisSince(long nanos) {
    return (cluster.clock.nanoTime() - nanos) / 1_000_000;
  }

  private boolean hasCaughtUp() {
    return IntStream.rangeClosed(1, groups)
        .allMatch(group -> status(3, group).lastIndex() >= status(1, group).commitIndex());
  }

  /**
   * Makes node 3 miss the given number of large values in each group but the first, and then kills
   * node 2.
   */
  private void leaveOnlyAFollowerThatLacks(int values, int megabits) throws IOException {
    start();
    cluster.network.span(1, 3, 150, megabits);
    cluster.run(500);
    cluster.kill(3);
    for (int i = 0; i < values; i++) {
      for (int group = 2; group <= groups; group++) {
        write(group, "k" + i, LARGE);
      }
    }
    // What was queued for the dead node is gone with its connection.
    cluster.network.span(1, 3, 150, megabits);
    cluster.start(3);
    cluster.kill(2);
  }

  private long slowestWriteWhileCatchingUp() {
    long start = cluster.clock.nanoTime();
    long slowest = 0;
    while (!hasCaughtUp()) {
      assertThat(millisSince(start)).as("milliseconds of catching up").isLessThan(120_000);
      slowest = Math.max(slowest, write(1, "k", "v"));
    }
    return slowest;
  }

  @Test
  void h26ASiteThatCatchesUpHoldsUpNoOtherGroup() throws IOException {
    describe(1, 6, false);
    leaveOnlyAFollowerThatLacks(50, 100);
    List<Long> terms = terms();
    long start = cluster.clock.nanoTime();

    assertThat(slowestWriteWhileCatchingUp()).isLessThan(500);

    assertThat(terms()).isEqualTo(terms);
    assertThat(cluster.network.overflows()).isZero();
    assertThat(millisSince(start)).as("the link needs 4 s").isLessThan(6_000);
  }

  @Test
  void h26AValueThatFillsTheLinksForSecondsCausesNoElection() throws IOException {
    describe(1, 2, false);
    cluster.raft = cluster.raft.withQuiesce(true);
    start();
    spanAll(150, 10);
    cluster.run(1_000);
    List<Long> terms = terms();

    assertThat(write(1, "k", "x".repeat(4 << 20))).isGreaterThan(3_000);

    cluster.run(2_000);
    assertThat(terms()).as("also of the idle group").isEqualTo(terms);
  }

  @Test
  void aCommitTakesOneRoundTripAtTwoThousandAppendsASecond() throws IOException {
    describe(1, 1, false);
    start();
    spanAll(150, FAT);
    List<Long> requests = new ArrayList<>();
    int stepsPerRoundTrip = 2 * 150 + 10;
    for (int step = 0; step < 2_000; step++) {
      requests.add(send(1, "k", "v"));
      cluster.step();
      if (step >= stepsPerRoundTrip) {
        assertThat(cluster.client.isAnswered(requests.get(step - stepsPerRoundTrip))).isTrue();
      }
    }
  }

  private void missSmallWrites(int count) throws IOException {
    describe(1, 1, true);
    start();
    cluster.network.span(1, 3, 150, FAT);
    cluster.run(500);
    cluster.kill(3);
    for (int i = 0; i < count; i++) {
      write(1, "k" + i % 50, SMALL);
    }
  }

  private long snapshotsAfterReturn() throws IOException {
    cluster.start(3);
    cluster.awaitEqualStates(1);
    return cluster.replica(3, 1).getSnapshotsInstalled();
  }

  @Test
  void aSiteThatWasAwayGetsEntriesAndThenTheLogShrinks() throws IOException {
    missSmallWrites(300);

    assertThat(snapshotsAfterReturn()).isZero();

    cluster.run(500);
    assertThat(status(1, 1).base().index()).isGreaterThan(200);
  }

  @Test
  void h53TheLogIsKeptForASiteOnlyUpToItsLimit() throws IOException {
    missSmallWrites(3_000);
    cluster.run(2_000);

    assertThat(cluster.status(1).getWalBytes()).isLessThan(RuntimeCluster.LIMITS.maxWalBytes());
    assertThat(snapshotsAfterReturn()).isOne();
  }

  @Test
  void h43ASnapshotThatTakesMinutesIsSentOnce() throws IOException {
    describe(1, 1, true);
    cluster.snapshots = new SnapshotExchange.Options(100, 4, 300, 10_000_000_000L);
    start();
    cluster.kill(3);
    for (int i = 0; i < 300; i++) {
      write(1, "k" + i % 50, SMALL);
    }
    cluster.network.span(1, 3, 150, FAT);
    cluster.start(3);

    for (int i = 0; i < 400; i++) {
      write(1, "k" + i % 50, SMALL);
      cluster.run(250);
    }

    cluster.await("it has caught up", 2_000, this::hasCaughtUp);
    assertThat(cluster.replica(3, 1).getSnapshotsInstalled()).isOne();
  }

  /**
   * Writes the given number of large values to each group, and returns the milliseconds that node 3
   * needs to catch up from snapshots.
   */
  private long sendSnapshots(int groupCount, int values, int chunkBytes, int megabits)
      throws IOException {
    describe(1, groupCount, false);
    cluster.snapshots = new SnapshotExchange.Options(chunkBytes, 8, 0, 10_000_000_000L);
    cluster.limits =
        new NodeOptions.Limits(
            64 << 20, 1_000, 64 << 20, 256 << 10, values * 100_000L, 50_000, 0, 1 << 30, 5_000, 0);
    start();
    cluster.kill(3);
    for (int i = 0; i < values; i++) {
      for (int group = 1; group <= groups; group++) {
        write(group, "k" + i, LARGE);
      }
    }
    cluster.network.span(1, 3, 150, megabits);
    cluster.start(3);
    long start = cluster.clock.nanoTime();
    cluster.await("it has caught up", 120_000, this::hasCaughtUp);
    for (int group = 1; group <= groups; group++) {
      assertThat(cluster.replica(3, group).getSnapshotsInstalled()).isOne();
      assertThat(cluster.nodes.get(1).assembly().metrics().groups().get(group).snapshotsFailed)
          .hasValue(0);
    }
    return millisSince(start);
  }

  @Test
  void snapshotsShareAThinLinkWithoutWaste() throws IOException {
    assertThat(sendSnapshots(8, 12, 256 << 10, 5)).as("the link needs 31 s").isLessThan(35_000);
  }

  @Test
  void aSnapshotUsesAFatLink() throws IOException {
    assertThat(sendSnapshots(1, 100, 64 << 10, FAT))
        .as("the usual window needs 6 s")
        .isLessThan(4_500);
  }

  /** A failover needs one new term. Each additional term is an abandoned or disrupted campaign. */
  @Test
  void candidatesWaitForTheAnswersOfOtherSites() throws IOException {
    int runs = 40;
    long terms = 0;
    long millis = 0;
    for (int seed = 1; seed <= runs; seed++) {
      describe(seed, 1, true);
      start();
      spanAll(150, FAT);
      long term = status(1, 1).term();
      long start = cluster.clock.nanoTime();
      cluster.network.isolate(1); // so that no heartbeat arrives after the kill
      cluster.kill(1);
      cluster.await("a leader that commits", () -> commitsAnew(2) || commitsAnew(3));
      millis += millisSince(start);
      terms += status(2, 1).term() - term;
    }
    assertThat(terms).isLessThan(2 * runs);
    assertThat(millis / runs).isLessThan(1_300);
  }

  private boolean commitsAnew(int node) {
    CoreStatus status = status(node, 1);
    return status.role() == Role.LEADER && status.commitIndex() == status.lastIndex();
  }
}
