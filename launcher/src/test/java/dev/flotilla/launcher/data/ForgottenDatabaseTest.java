package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class ForgottenDatabaseTest {
  private static final String HINT = "The keys of Redis's database 0 begin with redis/0/.";

  /** Returns standard error. */
  private static String run(String line, Path file) {
    CommandRun run = new CommandRun();
    assertThat(run.run((line + " -c " + file).split(" "))).as(run::err).isZero();
    return run.err();
  }

  @Test
  void aPrefixWithoutItsDatabaseGetsANote(@TempDir Path temp) throws Exception {
    ClusterBuilder builder = ClusterBuilder.in(temp).nodes(1).group("g1", "n1").redisPort();
    try (InJvmCluster _ = ClusterBuilder.inThisJvm(builder.write()).awaitReady()) {
      Path file = builder.file();
      run("set redis/0/bull:id 1", file);

      assertThat(run("du bull:", file)).contains(HINT);
      assertThat(run("export --format rdb bull:", file)).contains("0 keys exported", HINT);
      assertThat(run("export --format rdb redis/0/bull:", file)).doesNotContain(HINT);
      assertThat(run("export --format rdb redis/1/", file)).doesNotContain(HINT);
    }
  }
}
