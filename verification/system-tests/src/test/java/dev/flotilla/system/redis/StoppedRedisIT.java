package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * The control experiment for {@link RedisLibraryFaultsIT}. A real Redis passes the same checks, and
 * client libraries also resend commands to it after a timeout, which the checks tolerate.
 */
final class StoppedRedisIT {
  private final int port = FreePorts.base();

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  private Process redis;

  @Test
  void redisHangsAndThenRestarts() throws IOException, InterruptedException {
    assumeTrue(HostTools.attempt("redis-server", "--version").exit() == 0, "Redis is missing");
    try (FaultedLibraries libraries = new FaultedLibraries(temp.resolve("libraries"), port)) {
      startRedis();
      libraries.start();

      HostTools.run("kill", "-STOP", Long.toString(redis.pid()));
      Thread.sleep(RedisLibraryFaultsIT.OUTAGE);
      HostTools.run("kill", "-CONT", Long.toString(redis.pid()));
      assertThat(libraries.harm()).isEmpty();
      assertThat(libraries.repeatersAfterSilence())
          .contains("redisson:pipeline", "redisson:multi")
          .allMatch(writer -> writer.matches("(redisson|go-redis):.*"));

      redis.destroy();
      redis.waitFor();
      startRedis();
      // Redis may exit after executing a command but before replying.
      assertThat(libraries.harm()).allMatch(harm -> harm.matches("\\S+ repeated .*"));
    }
  }

  private void startRedis() throws IOException {
    List<String> command = new ArrayList<>(List.of("setpriv", "--pdeathsig", "KILL"));
    command.addAll(List.of("redis-server", "--bind", "127.0.0.1", "--port", "" + port));
    command.addAll(List.of("--save", "", "--appendonly", "yes"));
    command.addAll(List.of("--user", "default", "on", "~*", "&*", "+@all"));
    Stream.concat(FaultedLibraries.CALLERS.stream(), FaultedLibraries.UNLIMITED.stream())
        .forEach(password -> command.add(">" + password));
    Path log = temp.resolve("redis.log");
    redis =
        new ProcessBuilder(command)
            .directory(temp.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    Awaitility.await("Redis")
        .atMost(RedisCluster.PATIENCE)
        .until(() -> HostTools.read(log).contains("Ready to accept connections"));
  }

  @AfterEach
  void endRedis() {
    if (redis != null) {
      redis.destroyForcibly().onExit().join();
    }
  }
}
