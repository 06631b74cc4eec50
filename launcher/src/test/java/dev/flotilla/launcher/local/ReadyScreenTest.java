package dev.flotilla.launcher.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.cluster.ProcessFile.BalancerEntry;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.LocalLayout;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReadyScreenTest {
  private static String shown(BalancerEntry balancer) {
    ProcessFile file =
        new ProcessFile(
            "c", "1", 1, false, 1, "f", List.of(), List.of(), balancer, List.of(), null, null,
            null);
    CommandRun run = new CommandRun();
    new ReadyScreen(file, Path.of("/d")).print(run.terminal, "Ready", null);
    return run.out();
  }

  @Test
  void etcdsPortIsShownWithACommandToTry() {
    assertThat(shown(new BalancerEntry(1, "h:8080", "h:2379", null, null, null, null)))
        .containsPattern(
            "etcd: {6}(etcdctl --endpoints h:2379 put|curl -d .* http://h:2379/v3/kv/put)");
  }

  @Test
  void theBannerCountsEtcdAndMetaAsGroups() {
    assertThat(UpCommand.describeLayout(new LocalLayout(8_080, 3, 3).config("c", Path.of("/d"))))
        .isEqualTo("9 nodes in 5 Raft groups, and a balancer");
    assertThat(UpCommand.describeLayout(new LocalLayout(8_080, 1, 1).config("c", Path.of("/d"))))
        .isEqualTo("1 node in 3 Raft groups, and a balancer");
  }

  @Test
  void aMissingPortIsShownOnlyIfItHasAReason() {
    assertThat(shown(new BalancerEntry(1, "h:8080", null, "none, because", null, null, null)))
        .contains("etcd:      none, because");
    assertThat(shown(new BalancerEntry(1, "h:8080", null, null, null, null, null)))
        .doesNotContain("etcd")
        .doesNotContain("Redis");
    assertThat(shown(new BalancerEntry(1, "h:8080", null, null, null, "none, because", null)))
        .contains("Redis:     none, because");
  }

  @Test
  void theRedisPortIsShownWithACommandToTry() {
    assertThat(shown(new BalancerEntry(1, "h:8080", null, null, "127.0.0.1:6379", null, null)))
        .contains("Redis:     redis-cli -p 6379 set greeting hello");
    assertThat(shown(new BalancerEntry(1, "h:8080", null, null, "[::1]:7000", null, null)))
        .contains("redis-cli -h ::1 -p 7000 set");
  }

  @Test
  void thePortForStaleReadsIsShownWithItsBound() {
    assertThat(shown(new BalancerEntry(1, "h:8080", null, null, null, null, "127.0.0.1:6380")))
        .contains("Stale:     redis-cli -p 6380 get greeting   (reads may be 100 ms old)");
  }
}
