package dev.flotilla.launcher.data;

import static dev.flotilla.launcher.data.CopyRig.script;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.migration.RedisProcess;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Path;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests live copies into a destination that is too small for all keys. */
@Tag("slow")
@Timeout(240)
final class FullTargetTest {
  /** A script that writes 4 MB of keys with TTLs, like a cache. */
  private static final String FILL =
      "for i = 1, 2000 do redis.call('set', 'page:' .. i, string.rep('x', 2000), 'EX', 9000) end";

  @TempDir private Path temp;
  @AutoClose private CopyRig rig;
  private RespSocket here;

  @BeforeEach
  void startCluster() throws IOException, InterruptedException {
    rig = new CopyRig(temp);
    here = rig.emptyCluster();
  }

  @Test
  void aRedisThatEvictsWhatItGetsIsNotEqual() throws IOException {
    script(here, FILL);
    RedisProcess small = rig.redis("--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lru");

    CommandRun export = rig.run(ExitCode.FAILED, "export", "--redis", small.url(), "--once");

    assertThat(export.out()).contains("Not equal:");
    assertThat(export.err()).contains("may have evicted", "maxmemory").doesNotContain("writers");
  }

  @Test
  void aQuotaThatMayEvictIsNamedAndOneThatRefusesStopsTheCopy() throws IOException {
    RedisProcess redis = rig.redis();
    script(rig.connect(redis), FILL);
    setQuota("allkeys-lru", "quota", "set", "redis/0/", "--bytes", "1GiB", "--evict", "--yes");

    CommandRun roomy = rig.run(ExitCode.DONE, "import", "--redis", redis.url(), "--once");
    assertThat(roomy.out()).contains("Equal: 2,000 keys");
    assertThat(roomy.err()).contains("warning:", "quota that evicts");

    rig.run(ExitCode.DONE, "quota", "remove", "redis/0/");
    setQuota("noeviction", "quota", "set", "redis/0/", "--bytes", "1MiB", "--yes");
    Awaitility.await()
        .atMost(CopyRig.PATIENCE)
        .until(() -> here.call("APPEND probe x").startsWith("-OOM"));
    script(rig.connect(redis), FILL.replace("page:", "more:"));
    assertThat(
            rig.run(ExitCode.FAILED, "import", "--redis", redis.url(), "--once", "--overwrite")
                .err())
        .contains("Some keys are copied", "quota");
  }

  private void setQuota(String policy, String... command) {
    rig.run(ExitCode.DONE, command);
    Awaitility.await()
        .atMost(CopyRig.PATIENCE)
        .until(() -> here.call("CONFIG GET maxmemory-policy").contains(policy));
  }

  @Test
  void anUndeleteThatOverfillsAnEvictingQuotaIsNoSuccess() throws IOException {
    String backups = temp.resolve("backups").toString();
    script(here, FILL);
    rig.run(ExitCode.DONE, "backup", "create", backups);
    CopyRig.write(here, "FLUSHALL");
    setQuota("allkeys-lru", "quota", "set", "redis/0/", "--bytes", "1MiB", "--evict", "--yes");

    assertThat(rig.run(ExitCode.FAILED, "undelete", backups, "--database", "0").err())
        .contains("the quota of redis/0/ is full, and evicts");
  }

  @Test
  void aFileThatOverfillsAnEvictingQuotaIsNoSuccess() throws IOException {
    RedisProcess redis = rig.redis();
    RespSocket source = rig.connect(redis);
    script(source, FILL);
    CopyRig.write(source, "SAVE");
    setQuota("allkeys-lru", "quota", "set", "redis/0/", "--bytes", "1MiB", "--evict", "--yes");

    assertThat(rig.run(ExitCode.FAILED, "import", "" + redis.dump).err())
        .contains("the quota of redis/0/ is full, and evicts");
  }
}
