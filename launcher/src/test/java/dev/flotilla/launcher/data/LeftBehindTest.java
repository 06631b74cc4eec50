package dev.flotilla.launcher.data;

import static dev.flotilla.launcher.exit.ExitCode.DONE;
import static dev.flotilla.launcher.exit.ExitCode.FAILED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.launcher.commands.CommandRun;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code export --redis} from a cluster with keys that a Redis cannot hold. */
@Tag("slow")
@Timeout(120)
final class LeftBehindTest {
  @Test
  void theCopyFailsUnlessOnlyRedisKeysAreAskedFor(@TempDir Path temp) throws Exception {
    try (CopyRig rig = new CopyRig(temp, cluster -> cluster.keyspace("etcd", 2, "n1"));
        FlotillaClient client =
            FlotillaClient.builder("http://127.0.0.1:" + rig.httpPort).connect()) {
      CopyRig.write(rig.emptyCluster(), "MSET a 1 b 2");
      String redis = "--redis=" + rig.redis().url();
      rig.run(DONE, "export", redis, "--once");

      client.keyspace().put("leader", "ann");
      assertThat(rig.run(FAILED, "export", redis, "--once").err())
          .contains("not copied: the keyspace etcd");
      rig.run(DONE, "export", redis, "--once", "--without-etcd");

      client.put("config/colour", "green");
      CommandRun all = rig.run(FAILED, "export", redis, "--once");
      assertThat(all.out()).contains("Not equal: 2 keys match, 2 not copied.");
      assertThat(all.err()).contains("not copied: the keys outside redis/");
      assertThat(rig.run(FAILED, "export", redis, "--once", "-o", "json").out())
          .contains("the keys outside redis/");

      assertThat(rig.run(DONE, "export", "redis/", redis, "--once").out())
          .contains("Equal: 2 keys compared.");
      rig.run(DONE, "export", redis + "/0", "--once");
    }
  }
}
