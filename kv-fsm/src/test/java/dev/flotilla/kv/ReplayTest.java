package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.kv.state.ReplayedLog;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Tick;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests deterministic replay. The same log yields the same results and state hash at each index,
 * regardless of the storage engine, batch boundaries, crashes and checkpoint installs.
 */
class ReplayTest {
  private static final KvSettings SMALL = new KvSettings(64, 256, 4, 3_000, 12_000);
  private static final KvOptions OPTIONS = new KvOptions(1, List.of(KvReplica.ALL_SLOTS), SMALL);
  private static RocksDbResources resources;

  @TempDir private Path root;

  @BeforeAll
  static void shareResources() {
    resources = new RocksDbResources();
  }

  @AfterAll
  static void closeResources() {
    resources.close();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void h36_h57_everyReplayOfTheSameLogReachesTheSameState(long seed) {
    replayed(new RandomLog(seed).entries(1_200)).liveThrough(seed, root, resources);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void everyReplayOfALogWithBackgroundExpiryReachesTheSameState(long seed) {
    List<CommittedEntry> log = new RandomLog(seed).entries(600);
    byte[] enable =
        Command.newBuilder()
            .setTick(Tick.newBuilder().setBackgroundExpiry(true).setPacedSweep(seed == 3))
            .build()
            .toByteArray();
    // Each new assignment of slots turns the setting off again.
    log.replaceAll(entry ->
        entry.index() % 20 == 0
            ? new CommittedEntry(
                entry.index(), entry.term(), entry.stampMillis(), false, List.of(enable))
            : entry);
    replayed(log).liveThrough(seed, root, resources);
  }

  /**
   * H36: a restart resumes exactly at the flushed index, and replaying the rest of the log yields
   * the same state.
   */
  @Test
  void h36_rocksDbComesBackAtTheFlushedIndexAndReplayLeadsToTheSameState() {
    List<CommittedEntry> log = new RandomLog(36).entries(300);
    ReplayedLog<KvStateMachine> expected = replayed(log);
    AppliedPosition flushed;
    KvStateMachine machine = new KvStateMachine(rocks("state"), OPTIONS);
    machine.apply(log.subList(0, 200));
    flushed = machine.flush();
    assertThat(flushed).isEqualTo(position(log.get(199)));
    machine.apply(log.subList(200, 290));
    machine.close();

    machine = new KvStateMachine(rocks("state"), OPTIONS);
    assertThat(machine.applied()).isEqualTo(flushed);
    assertThat(machine.stateHash()).isEqualTo(expected.hash(200));
    assertThat(ReplayedLog.flatten(machine.apply(log.subList(200, 300))))
        .isEqualTo(expected.results(200, 300));
    assertThat(machine.stateHash()).isEqualTo(expected.hash(300));
    assertThat(machine.audit().stateHash()).isEqualTo(machine.stateHash());
    machine.close();
  }

  /**
   * H57: snapshots include retry sessions, so even a replica that never applied a command
   * deduplicates its retry.
   */
  @Test
  void h57_sessionsTravelInCheckpoints() throws IOException {
    byte[] command = Commands.from(5, 1, Commands.put("k", "v")).toByteArray();
    KvStateMachine source = new KvStateMachine(rocks("source"), OPTIONS);
    source.apply(List.of(entry(1, source.wake().orElseThrow().command())));
    byte[] answer = source.apply(List.of(entry(2, command))).getFirst().getFirst();
    Files.createDirectories(root.resolve("snapshot"));
    assertThat(source.checkpoint("snapshot")).isEqualTo(new AppliedPosition(2, 1));
    source.close();

    KvStateMachine target = new KvStateMachine(rocks("target"), OPTIONS);
    target.install("snapshot");
    assertThat(target.applied()).isEqualTo(new AppliedPosition(2, 1));
    assertThat(target.wake()).isPresent(); // the session's expiry was restored too
    assertThat(target.apply(List.of(entry(3, command))).getFirst().getFirst()).isEqualTo(answer);
    target.close();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void everyReplayOfALogWithTransactionsReachesTheSameState(long seed) {
    replayed(new RandomTxnLog(seed, OPTIONS).entries(400)).liveThrough(seed, root, resources);
  }

  @Test
  void locksAndDecisionsAreBackAfterARestartAndAnInstall() throws IOException {
    Attempt attempt = TxnSteps.attempt(1, "a");
    KvReplica source = new KvReplica(rocks("source"), OPTIONS);
    source.applyBytes(source.machine.wake().orElseThrow().command());
    CommandResult prepared = source.apply(TxnSteps.prepare(attempt, Commands.put("b", "v")));
    source.apply(TxnSteps.commit(1, attempt, prepared, Commands.put("a", "v")));
    source.machine.flush();
    Files.createDirectories(root.resolve("snapshot"));
    source.machine.checkpoint("snapshot");
    source.close();

    try (KvReplica restarted = new KvReplica(rocks("source"), OPTIONS);
        KvReplica installed = new KvReplica(rocks("target"), OPTIONS)) {
      installed.applyBytes(installed.machine.wake().orElseThrow().command());
      installed.apply(TxnSteps.prepare(attempt, Commands.put("c", "v")));
      installed.machine.install("snapshot");
      for (KvReplica replica : List.of(restarted, installed)) {
        assertThat(replica.get("b").getLocked().getAttempt()).isEqualTo(attempt);
        replica.apply(TxnSteps.resolve(attempt, replica.apply(TxnSteps.abort(attempt))));
        assertThat(replica.value("b")).isEqualTo("v");
        assertThat(replica.machine.stats().lockedKeys()).isZero();
      }
    }
  }

  private RocksDbEngine rocks(String directory) {
    return new RocksDbEngine(root, directory, resources);
  }

  private static CommittedEntry entry(long index, byte[] command) {
    return new CommittedEntry(index, 1, 1_000, List.of(command));
  }

  private static AppliedPosition position(CommittedEntry entry) {
    return new AppliedPosition(entry.index(), entry.term());
  }

  private static ReplayedLog<KvStateMachine> replayed(List<CommittedEntry> log) {
    return new ReplayedLog<>(
        log, engine -> new KvStateMachine(engine, OPTIONS), ReplayTest::described);
  }

  private static Object described(KvStateMachine machine) {
    StateAudit audit = machine.audit();
    assertThat(audit.stateHash()).isEqualTo(machine.stateHash());
    assertThat(audit.keys()).isEqualTo(machine.stats().keys());
    assertThat(audit.keyBytes()).isEqualTo(machine.stats().keyBytes());
    assertThat(audit.indexesMatch()).isTrue();
    return List.of(machine.stats(), audit);
  }
}
