package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.StateAudit;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.RocksDbLibrary;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Format1Commands;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.EntryKind;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.env.NodeIdentityFile;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.log.GroupLog;
import dev.flotilla.raft.log.LogIdentity;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.log.WriteAheadLog;
import dev.flotilla.raft.request.CommandFrame;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.upgrade.NodeDirectory;
import dev.flotilla.server.upgrade.format1.Format1Migration;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the migration from format 1 on data directories left by killed nodes of that release. */
final class MigrationTest {
  private static final Set<String> CHANGES =
      Set.of(
          "open",
          "rename",
          "delete",
          "deleteRecursively",
          "createDirectories",
          "write",
          "flush",
          "install");

  private static RocksDbResources engines;

  @TempDir Path temp;
  private int copies;

  /** The number of disk operations that still succeed before the simulated kill. */
  private int changesLeft = Integer.MAX_VALUE;

  private static final class Killed extends Error {
    private static final long serialVersionUID = 1;
  }

  @BeforeAll
  static void load(@TempDir Path library) throws IOException {
    RocksDbLibrary.load(List.of(library));
    engines = new RocksDbResources();
  }

  @AfterAll
  static void release() {
    engines.close();
  }

  @Test
  void replicasThatStoppedAtDifferentPositionsEndEqual() throws IOException {
    ClusterConfig config = unpack();
    List<Long> stoppedAt = new ArrayList<>();
    List<Long> hashes = new ArrayList<>();
    for (int node : List.of(1, 2, 4)) {
      migrate(config, node);
      try (KvStateMachine machine = machine(config, node)) {
        stoppedAt.add(machine.applied().index());
        replay(config, node, machine);
        hashes.add(machine.stateHash());
      }
    }
    assertThat(Set.copyOf(stoppedAt)).hasSizeGreaterThan(1);
    assertThat(Set.copyOf(hashes)).hasSize(1);
  }

  @Test
  void aRetryFromBeforeTheMigrationGetsItsAnswerAndHasNoEffect() throws IOException {
    ClusterConfig config = unpack();
    migrate(config, 1);
    try (KvStateMachine machine = machine(config, 1)) {
      Command last = null;
      for (Entry entry : replay(config, 1, machine)) {
        if (entry.kind() == EntryKind.COMMAND) {
          byte[] commands = CommandFrame.decode(entry.payload()).getFirst();
          for (Command command : Format1Commands.parseFrom(commands).getCommandsList()) {
            last =
                command.getPut().getKey().endsWith(ByteString.copyFromUtf8("once2"))
                    ? command
                    : last;
          }
        }
      }
      assertThat(last).isNotNull();
      long hash = machine.stateHash();
      CommittedEntry retry =
          new CommittedEntry(
              machine.applied().index() + 1,
              machine.applied().term(),
              0,
              true,
              List.of(last.toByteArray()));
      CommandResult answer =
          CommandResult.parseFrom(machine.apply(List.of(retry)).getFirst().getFirst());
      assertThat(answer.getStatus()).isEqualTo(Status.STATUS_OK);
      assertThat(machine.stateHash()).isEqualTo(hash);
    }
  }

  @Test
  void aSnapshotThatWasReceivedButNotInstalledIsUsed() throws IOException {
    ClusterConfig whole = unpack();
    migrate(whole, 4);
    ClusterConfig config = unpack();
    FileTree.delete(config.node(4).directory().resolve("groups/g1/state"));
    migrate(config, 4);
    assertThat(outcome(config, 4)).isEqualTo(outcome(whole, 4));
  }

  @Test
  void aDamagedLogIsRefusedAndNothingChanges() throws IOException {
    ClusterConfig config = unpack();
    Path folder = config.node(4).directory();
    try (RandomAccessFile log =
        new RandomAccessFile(folder.resolve("wal/0000000000000001.wal").toFile(), "rw")) {
      log.seek(2048 + 4);
      log.writeInt(0);
    }
    var before = RecordedData.checksums(folder);
    assertThatThrownBy(() -> migrate(config, 4))
        .isInstanceOfSatisfying(
            ServerException.class, e -> assertThat(e.advice()).startsWith("Keep the folder"))
        .hasMessageContaining("is damaged at byte 2048");
    assertThat(RecordedData.checksums(folder)).isEqualTo(before);
  }

  @Tag("slow")
  @Test
  void aMigrationThatIsKilledAtAnyStepEndsTheSame() throws IOException {
    ClusterConfig whole = unpack();
    migrate(whole, 4);
    String expected = outcome(whole, 4);
    List<Integer> formatsAtKill = new ArrayList<>();
    for (int step = 0; ; step++) {
      ClusterConfig config = unpack();
      changesLeft = step;
      try {
        migrate(config, 4);
        break;
      } catch (Killed e) {
        formatsAtKill.add(NodeDirectory.formatOf(config, config.node(4)));
      }
      changesLeft = Integer.MAX_VALUE;
      migrate(config, 4);
      assertThat(outcome(config, 4)).as("killed at step " + step).isEqualTo(expected);
      assertThat(config.node(4).directory().resolve("migration")).doesNotExist();
      FileTree.delete(config.directory());
    }
    assertThat(formatsAtKill).isSorted().contains(1, 3).hasSizeGreaterThan(20);
  }

  private ClusterConfig unpack() throws IOException {
    Path data = RecordedData.unpack("format-1-killed", temp.resolve("copy-" + copies++));
    return ClusterYaml.read(data.resolve("flotilla.yaml"), Overrides.none());
  }

  private void migrate(ClusterConfig config, int node) throws IOException {
    Path root = config.node(node).directory();
    new Format1Migration(
            config,
            config.node(node),
            mortal(Disk.class, new NioDisk(root)),
            folder -> mortal(KvEngine.class, new RocksDbEngine(root, folder, engines)),
            new SplittableRandom(node))
        .run();
  }

  /**
   * Wraps the target so that its modifying calls throw after the simulated kill. Nothing reaches
   * the disk then, because closing an engine does not flush it.
   */
  private <T> T mortal(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              if (CHANGES.contains(method.getName()) && changesLeft-- <= 0) {
                throw new Killed();
              }
              try {
                return method.invoke(target, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }

  /** Describes each group's log, and the state of g1 after applying all its entries. */
  private static String outcome(ClusterConfig config, int node) throws IOException {
    String groups;
    try (WriteAheadLog wal = log(config, node)) {
      groups =
          wal.groups().stream()
              .map(id -> wal.group(id).orElseThrow())
              .map(log -> List.of(log.base(), log.hardState(), log.lastIndex()))
              .toList()
              .toString();
    }
    try (KvStateMachine machine = machine(config, node)) {
      replay(config, node, machine);
      assertThat(machine.stats().keys()).isGreaterThan(150);
      return groups + machine.applied() + machine.stateHash();
    }
  }

  private static KvStateMachine machine(ClusterConfig config, int node) {
    return new KvStateMachine(
        new RocksDbEngine(config.node(node).directory(), "groups/g1/state", engines),
        KvOptions.withoutSlots(KvSettings.DEFAULT));
  }

  private static WriteAheadLog log(ClusterConfig config, int node) throws IOException {
    Disk disk = new NioDisk(config.node(node).directory());
    long incarnation =
        NodeIdentityFile.find(disk, config.clusterId(), node)
            .orElseThrow()
            .identity()
            .incarnation();
    return WriteAheadLog.open(disk, "wal", new LogIdentity(node, incarnation), WalOptions.DEFAULT);
  }

  /** Applies the rest of the log of g1, audits the state, and returns all entries of the log. */
  private static List<Entry> replay(ClusterConfig config, int node, KvStateMachine machine)
      throws IOException {
    try (WriteAheadLog wal = log(config, node)) {
      GroupLog log = wal.group(1).orElseThrow();
      List<Entry> entries = log.read(log.base().index() + 1, log.lastIndex(), Long.MAX_VALUE);
      for (Entry entry : entries) {
        if (entry.index() > machine.applied().index()) {
          List<byte[]> commands =
              entry.kind() == EntryKind.COMMAND ? CommandFrame.decode(entry.payload()) : List.of();
          machine.apply(
              List.of(
                  new CommittedEntry(
                      entry.index(), entry.term(), entry.stampMillis(), false, commands)));
        }
      }
      StateAudit audit = machine.audit();
      assertThat(audit.indexesMatch()).isTrue();
      assertThat(audit.stateHash()).isEqualTo(machine.stateHash());
      return entries;
    }
  }
}
