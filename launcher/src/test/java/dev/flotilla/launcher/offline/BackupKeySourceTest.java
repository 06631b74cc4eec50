package dev.flotilla.launcher.offline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.backup.restore.BackupKeys;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeySource;
import dev.flotilla.transfer.SourceKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The keys are written at the time 1,000, the backup is of 2,000, and they are read at 5,000. */
final class BackupKeySourceTest {
  @TempDir Path temp;

  private final List<String> problems = new ArrayList<>();
  private final CopyReport report = new CopyReport("not copied", problems::add);

  private String prefix = "a/";

  private static byte[] put(String key, long ttlMillis) {
    Command.Builder command = Command.newBuilder();
    command.getPutBuilder().setKey(ByteString.copyFromUtf8(key)).setTtlMillis(ttlMillis);
    return command.build().toByteArray();
  }

  private Map<String, Long> deadlines(String into, boolean shiftTtl) throws IOException {
    Workspace workspace = Workspace.inMemory(new NioDisk(temp));
    Command.Builder assign = Command.newBuilder();
    assign.getAssignSlotsBuilder().setEpoch(1).addRangesBuilder().setTo(Slots.COUNT);
    Command.Builder placeholder = Command.newBuilder();
    placeholder
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8("redis/0/half"))
        .setType(KeyType.LIST.storedType())
        .setValue(StoredCollection.IMPORT_PLACEHOLDER);
    List<byte[]> commands =
        List.of(
            assign.build().toByteArray(),
            put("a/", 0),
            put("a/before", 500),
            put("a/since", 1_500),
            put("a/later", 9_000),
            put("redis/0/k", 0),
            put("redis/{pubsub}#0", 1_500),
            placeholder.build().toByteArray());
    Map<String, Long> deadlines = new TreeMap<>();
    try (Replay group = new Replay(workspace, 1, "g1", GroupKind.GROUP_KIND_KV)) {
      group.apply(List.of(new CommittedEntry(1, 1, 1_000, commands)));
      try (BackupKeys keys = new BackupKeys(List.of(group), workspace, ProgressMeter.silent())) {
        KeySource source =
            new BackupKeySource(
                keys,
                new BackupKeySource.Selection(
                    ByteString.copyFromUtf8(prefix),
                    ByteString.copyFromUtf8(into),
                    2_000,
                    shiftTtl,
                    false),
                () -> 5_000,
                report);
        while (source.next() instanceof SourceKey key) {
          assertThat(key.revision()).isZero();
          deadlines.put(key.name().toStringUtf8(), key.expiresAtMillis());
        }
      }
    }
    return deadlines;
  }

  @Test
  void keysKeepTheirDeadlines() throws IOException {
    assertThat(deadlines("b/", false)).containsOnly(entry("b/", 0L), entry("b/later", 10_000L));
    assertThat(report.total(CopyOutcome.EXPIRED)).isEqualTo(1);
  }

  @Test
  void shiftedKeysKeepTheTimeThatTheyHadLeft() throws IOException {
    assertThat(deadlines("b/", true))
        .containsOnly(entry("b/", 0L), entry("b/since", 5_500L), entry("b/later", 13_000L));
  }

  @Test
  void aKeyThatWouldLoseItsWholeNameIsNamed() throws IOException {
    assertThat(deadlines("", false)).containsOnlyKeys("later");
    assertThat(problems).singleElement().asString().startsWith("not copied: a/:");
  }

  @Test
  void oldMessagesAndUnfinishedImportsDoNotReturn() throws IOException {
    prefix = "redis/";

    assertThat(deadlines("redis/", true)).containsOnlyKeys("redis/0/k");
    assertThat(problems).singleElement().asString().contains("half in database 0");
  }
}
