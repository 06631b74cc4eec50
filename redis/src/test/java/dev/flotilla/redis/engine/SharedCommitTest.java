package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.QUEUED;
import static dev.flotilla.redis.resp.Reply.array;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Batches that share a transaction get the replies and effects that they would have had alone. */
class SharedCommitTest {
  private static final int CLIENTS = 3;

  private final RedisFixture redis = ScriptedCommands.fixture();
  private final MemoryGroups groups = redis.groups;
  private final RedisFixture.Balancer balancer = redis.balancer();
  private final List<Client> clients = Stream.generate(redis::connect).limit(CLIENTS).toList();
  private String keyPrefix = "c";

  @AfterEach
  void nothingIsLeftInALane() {
    assertThat(balancer.engine.isIdle()).isTrue();
  }

  private String key(int client, int group) {
    return groups.keyIn(group, keyPrefix + client + "-");
  }

  /**
   * Gives client i two counters of the value 10 * i. The balancer caches its own writes, so the
   * next MULTIs need no reads and commit at the same instant.
   */
  private void createCounters() {
    List<String> lines = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      for (int group = 1; group <= 2; group++) {
        // Different numbers of writes give the clients' keys different revisions.
        for (int write = 0; write <= i; write++) {
          groups.put(group, key(i, group), Integer.toString(10 * i - 1));
        }
        lines.add("INCR " + key(i, group));
      }
    }
    redis.pipeline(lines.toArray(String[]::new));
  }

  private void startRecording() {
    groups.recording = true;
    groups.commands.clear();
  }

  private void sendMultis() {
    startRecording();
    for (int i = 0; i < CLIENTS; i++) {
      clients.get(i).send("MULTI", "INCR " + key(i, 1), "INCR " + key(i, 2), "EXEC");
    }
  }

  private void assertReplies(int... values) {
    for (int i = 0; i < CLIENTS; i++) {
      assertThat(clients.get(i).await())
          .containsExactly(OK, QUEUED, QUEUED, array(integer(values[i]), integer(values[i])));
    }
  }

  private void assertStored(int... values) {
    for (int i = 0; i < CLIENTS; i++) {
      assertThat(redis.pipeline("GET " + key(i, 1), "GET " + key(i, 2)))
          .containsOnly(bulk(Integer.toString(values[i])));
    }
  }

  /**
   * Counts the operations of each Prepare, since each MULTI has exactly one key in the preparing
   * group.
   */
  private List<Integer> multisPerTransaction() {
    return groups.commands.stream()
        .filter(Command::hasPrepare)
        .map(command -> command.getPrepare().getPart().getOpsCount())
        .toList();
  }

  @Test
  void concurrentMultisShareATransactionAndGetTheirOwnResults() {
    createCounters();
    sendMultis();
    assertReplies(1, 11, 21);
    assertThat(multisPerTransaction()).containsExactly(CLIENTS);

    // A batch that had cached another batch's revisions would now fail its validation.
    sendMultis();
    assertReplies(2, 12, 22);
    assertThat(balancer.conflicts).isZero();
    assertStored(2, 12, 22);
  }

  @Test
  void multisThatRunAgainToReadTheClockShareATransaction() {
    createCounters();
    startRecording();
    int runs = balancer.runs;

    for (int i = 0; i < CLIENTS; i++) {
      clients.get(i).send("MULTI", "INCR " + key(i, 1), "EXPIRE " + key(i, 2) + " 60", "EXEC");
    }
    clients.forEach(Client::await);

    assertThat(balancer.runs - runs).isEqualTo(2 * CLIENTS);
    assertThat(multisPerTransaction()).containsExactly(CLIENTS);
  }

  @Test
  void afterOneConflictEachMultiIsRetriedAloneAndAppliedOnce() {
    runMultisWithOneConflict();
    assertThat(multisPerTransaction()).containsExactly(CLIENTS, 1, 1, 1);
    assertThat(balancer.conflicts).isEqualTo(1);
    assertStored(1, 11, 71);
  }

  private void runMultisWithOneConflict() {
    createCounters();
    groups.put(1, key(2, 1), "70");
    groups.put(2, key(2, 2), "70");
    sendMultis();
    assertReplies(1, 11, 71);
  }

  @Test
  void afterAConflictOnlyBlindWritesShareATransaction() {
    runMultisWithOneConflict();
    keyPrefix = "uncontended";
    createCounters();
    sendMultis();
    assertReplies(1, 11, 21);
    assertThat(multisPerTransaction()).containsExactly(1, 1, 1);

    startRecording();
    for (int i = 0; i < CLIENTS; i++) {
      clients.get(i).send("MULTI", "SET " + key(i, 1) + " 0", "SET " + key(i, 2) + " 0", "EXEC");
    }
    clients.forEach(client -> assertThat(client.await()).endsWith(array(OK, OK)));
    assertThat(multisPerTransaction()).containsExactly(CLIENTS);
  }

  @Test
  void sharingResumesSoonAfterAConflict() {
    runMultisWithOneConflict();
    keyPrefix = "uncontended";
    redis.advance(Duration.ofSeconds(1));
    createCounters();
    sendMultis();
    assertReplies(1, 11, 21);
    assertThat(multisPerTransaction()).containsExactly(CLIENTS);
  }

  /** The MULTIs name group 2, which all of them need, last. */
  private void sendMultisOverDifferentGroups() {
    startRecording();
    for (int i = 0; i < CLIENTS; i++) {
      clients.get(i).send("MULTI", "INCR " + key(i, i == 0 ? 1 : 3), "INCR " + key(i, 2), "EXEC");
    }
  }

  private void createCountersInGroup3() {
    createCounters();
    for (int i = 1; i < CLIENTS; i++) {
      redis.pipeline("INCRBY " + key(i, 3) + " " + 10 * i);
    }
  }

  private long commits() {
    return groups.commands.stream().filter(Command::hasCommit).count();
  }

  @Test
  void multisOverDifferentGroupsShareATransactionAndGetTheirOwnResults() {
    createCountersInGroup3();
    groups.put(1, key(0, 1), "0");
    groups.put(1, key(0, 1), "-1");
    redis.pipeline("INCR " + key(0, 1));
    redis.advance(Duration.ofSeconds(5));
    int conflicts = balancer.conflicts;

    for (int round = 1; round <= 2; round++) {
      sendMultisOverDifferentGroups();
      assertReplies(round, 10 + round, 20 + round);
      assertThat(commits()).isOne();
    }
    assertThat(balancer.conflicts).isEqualTo(conflicts);
  }

  @Test
  void aSilentGroupDelaysOnlyTheMultisThatNeedIt() {
    createCountersInGroup3();
    groups.set(3, Trouble.ANSWERS_LOST);
    sendMultisOverDifferentGroups();
    redis.advance(Duration.ofMillis(100));
    assertThat(clients.getFirst().take()).endsWith(array(integer(1), integer(1)));

    groups.set(3, Trouble.NONE);
    clients.stream().skip(1).forEach(Client::await);
  }

  @Test
  void aGroupWithAFullDiskAbortsTheOthersOnlyOnce() {
    groups.set(3, Trouble.DISK_FULL);
    for (int round = 0; round < 2; round++) {
      startRecording();
      for (int i = 0; i < CLIENTS; i++) {
        String other = key(i, i == 0 ? 3 : 1);
        clients.get(i).send("MULTI", "SET " + key(i, 2) + " 0", "SET " + other + " 0", "EXEC");
      }
      clients.forEach(Client::await);
    }
    assertThat(multisPerTransaction()).containsExactly(2);
  }

  @Test
  void multisWaitTogetherForAnUnknownOutcome() {
    createCounters();
    groups.set(1, Trouble.ANSWERS_LOST);
    sendMultis();
    redis.advance(Duration.ofSeconds(20));
    clients.forEach(client -> assertThat(client.session.pendingCount()).isPositive());

    groups.set(1, Trouble.NONE);

    assertReplies(1, 11, 21);
    assertThat(multisPerTransaction()).containsExactly(CLIENTS);
    assertStored(1, 11, 21);
  }

  @Test
  void aCommitInDoubtIsRepeatedAlthoughItMeetsALock() {
    createCounters();
    Runnable unlock = groups.lockForReading(1, key(2, 1));
    groups.set(1, Trouble.LEADERSHIP_LOST);
    sendMultis();
    redis.advance(Duration.ofMillis(1));
    groups.set(1, Trouble.NONE);
    redis.advance(Duration.ofMillis(500));
    unlock.run();

    assertReplies(1, 11, 21);
    assertStored(1, 11, 21);
  }

  /**
   * Lanes (per-key command queues) order only declared keys, so scripts in concurrent batches can
   * write the same key.
   */
  @Test
  void batchesThatWriteTheSameKeyDoNotShareATransaction() {
    startRecording();
    clients.get(0).send("CALLS 'SET {t}a 0' 'SET {t}b 0'");
    clients.get(1).send("CALLS 'SET {t}c 1' 'SET {t}d 1'");
    clients.get(2).send("CALLS 'SET {t}e 2' 'SET {t}a 2'");

    clients.forEach(client -> assertThat(client.await()).containsExactly(array(OK, OK)));
    assertThat(groups.commands)
        .filteredOn(Command::hasCommit)
        .extracting(command -> command.getCommit().getPart().getOpsCount())
        .containsExactly(4, 2);
  }
}
