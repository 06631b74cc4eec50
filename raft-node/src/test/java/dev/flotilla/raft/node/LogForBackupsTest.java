package dev.flotilla.raft.node;

import static dev.flotilla.raft.node.RuntimeCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.proto.admin.v1.BackupStatus;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.raft.v1.Entry;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.LogPage;
import dev.flotilla.proto.source.v1.ReadLogRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests reading and retaining the Raft log for a backup agent. Group 2 is mostly idle. */
final class LogForBackupsTest {
  private static final long HOUR = 3_600_000;
  private static final String KILOBYTE = "x".repeat(1_000);

  private RuntimeCluster cluster;
  private int leader;

  @BeforeEach
  void start() throws IOException {
    cluster = new RuntimeCluster(1, 3, 2).startAll();
    cluster.awaitLeader(2);
    leader = cluster.awaitLeader(GROUP);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private LogPage read(int node, long from, int maxBytes) {
    ReadLogRequest request =
        ReadLogRequest.newBuilder()
            .setGroup(GROUP)
            .setFromIndex(from)
            .setMaxBytes(maxBytes)
            .build();
    return cluster.await(cluster.backup(node).readLog(request));
  }

  private void keep(String agent, Map<Integer, Long> archived, long forMillis) {
    cluster.nodes.keySet().forEach(id -> cluster.backup(id).keepLog(agent, archived, forMillis));
  }

  private void writeKilobytes(int count) {
    write(count, KILOBYTE);
  }

  /** Each write must succeed within 5 ms. */
  private void write(int count, String value) {
    for (int i = 0; i < count; i++) {
      long write = cluster.command(leader, "set a " + value);
      cluster.run(5);
      assertThat(cluster.client.reply(write).getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
    }
  }

  private List<Long> firstIndexes(int group) {
    return cluster.nodes.keySet().stream()
        .map(id -> cluster.replica(id, group).getFirstIndex())
        .toList();
  }

  private long lastIndex(int group) {
    return cluster.replica(leader, group).getLastIndex();
  }

  @Test
  void pagesHaveEveryCommittedEntryOnceAndTheLastHasTheHash() {
    writeKilobytes(20);
    long last = lastIndex(GROUP);
    long hash = cluster.hashedReplica(leader, GROUP).getStateHash();
    cluster.network.isolate(leader);
    cluster.command(leader, "set a uncommitted");

    List<Entry> entries = new ArrayList<>();
    LogPage page;
    do {
      page = read(leader, entries.size() + 1, 3_000);
      assertThat(page.getSerializedSize()).isLessThan(3_000);
      entries.addAll(page.getEntriesList());
    } while (!page.hasStateHash());
    assertThat(entries)
        .extracting(Entry::getIndex)
        .isEqualTo(LongStream.rangeClosed(1, last).boxed().toList());
    assertThat(entries.getLast().getStampMillis()).isPositive();
    assertThat(page.getStateHash()).isEqualTo(hash);
    assertThat(read(leader, last + 1, 3_000).getEntriesList()).isEmpty();
    assertThat(read(leader, last, 1).getEntriesList()).hasSize(1);
  }

  @Test
  void everyReplicaKeepsWhatTheSlowestAgentLacks() {
    keep("slow", Map.of(), HOUR);
    keep("fast", Map.of(GROUP, 1_000L), HOUR);
    writeKilobytes(150);
    assertThat(firstIndexes(GROUP)).containsOnly(1L);

    keep("slow", Map.of(GROUP, 100L), HOUR);
    writeKilobytes(80);
    assertThat(firstIndexes(GROUP)).containsOnly(101L);
    assertThat(read(cluster.followerOf(leader), 101, 1).getEntries(0).getIndex()).isEqualTo(101);
    assertThatThrownBy(() -> read(leader, 100, 1)).hasMessageContaining("compacted");
  }

  @Test
  void anAgentThatIsGoneIsForgotten() {
    keep("gone", Map.of(), 1_000);
    writeKilobytes(150);
    assertThat(firstIndexes(GROUP)).containsOnly(1L);
    writeKilobytes(100);
    assertThat(firstIndexes(GROUP)).allMatch(first -> first > 150);
  }

  @Test
  void theLimitOfTheLogWinsAndNoWriteWaits() {
    keep("stuck", Map.of(), HOUR);
    long limit = RuntimeCluster.LIMITS.maxWalBytes();
    long largest = 0;
    for (int i = 0; i < 30; i++) {
      write(50, KILOBYTE.repeat(3));
      largest = Math.max(largest, cluster.status(leader).getWalBytes());
    }
    // The size is checked once per second, and the writes took 7.5 seconds.
    long written = cluster.nodes.get(leader).assembly().metrics().walWrittenBytes.get();
    assertThat(written).isGreaterThan(4 * limit);
    assertThat(largest).isBetween(limit * 3 / 4, limit + written / 6);
    assertThat(firstIndexes(GROUP)).allMatch(first -> first > 1);
  }

  @Test
  void anIdleGroupThatFillsTheLogCostsAnAgentThatKeepsUpNoEntry() {
    long idleArchived = lastIndex(2);
    for (int i = 0; i < 30; i++) {
      long archived = lastIndex(GROUP);
      keep("run", Map.of(GROUP, archived, 2, idleArchived), HOUR);
      long lacking = idleArchived + 1;
      cluster.awaitReply(
          cluster.client.command(
              cluster.nodes.get(cluster.leaderNow(2)).assembly()::submit, 2, "set b 1"));
      writeKilobytes(50);
      assertThat(firstIndexes(GROUP)).allMatch(first -> first <= archived + 1);
      assertThat(firstIndexes(2)).allMatch(first -> first <= lacking);
      idleArchived = lastIndex(2);
    }
    assertThat(firstIndexes(2)).allMatch(first -> first > 1);
  }

  @Test
  void theAgeOfTheRestorablePointIgnoresTheNodesOwnClock() {
    int follower = cluster.followerOf(leader);
    assertThat(cluster.status(follower).hasBackup()).isFalse();
    cluster.nodes.get(follower).wallAheadMillis = HOUR;
    cluster.write("set a 1");
    ArchiveProgress progress =
        ArchiveProgress.newBuilder().setRestorableMillis(cluster.clock.wallMillis()).build();
    cluster.backup(follower).showProgress(progress, GROUP);
    cluster.run(2_000);
    BackupStatus status = cluster.status(follower).getBackup();
    assertThat(status.getRestorableAgeMillis()).isBetween(1_700L, 2_300L);
    assertThat(status.hasBackupAgeMillis()).isFalse();
  }

  @Test
  void aNodeWithoutTheTimeOfTheLabelsDoesNotCallALaterOneNew() {
    long label = cluster.clock.wallMillis() + HOUR;
    int unhosted = 99;
    cluster
        .backup(leader)
        .showProgress(ArchiveProgress.newBuilder().setRestorableMillis(label).build(), unhosted);
    BackupStatus status = cluster.status(leader).getBackup();
    assertThat(status.hasRestorableAgeMillis()).isFalse();
    assertThat(status.getAgesUnknown()).isTrue();
  }
}
