package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.cluster.Preflight;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.TestCluster;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The guided tour, as it is promised in the README. */
class DemoIT {
  @Test
  void aLeaderDiesNothingIsLostAndAllReplicasHoldTheSame()
      throws IOException, InterruptedException {
    int port = FreePorts.base();
    Release.Ran ran =
        TestCluster.run(List.of("demo", "--base-port", Integer.toString(port), "-o", "json"));
    assertThat(ran.exitCode()).as(ran.output()).isEqualTo(ExitCode.DONE);
    // The output includes standard error, where a slow move shows its progress.
    List<String> lines =
        ran.output()
            .lines()
            .filter(line -> !line.contains(" slots moved"))
            .filter(line -> !line.startsWith("deleting the moved keys"))
            .toList();
    assertThat(lines).hasSize(1);
    JsonNode found = JsonMapper.builder().build().readTree(lines.getFirst());
    assertThat(found.path("found").asInt()).isEqualTo(300).isEqualTo(found.path("keys").asInt());
    assertThat(found.path("nextLeader").asString()).isNotEqualTo(found.path("killed").asString());
    assertThat(found.path("replicas"))
        .extracting(group -> group.path("group").asString())
        .containsExactly("etcd", "g1", "g2", "g3", "meta");
    for (JsonNode group : found.path("replicas")) {
      assertThat(group.path("same")).as(group.toString()).hasSize(3);
      assertThat(group.path("differing")).as(group.toString()).isEmpty();
    }
    assertThat(found.at("/growth/slots").asInt()).isBetween(3_500, 4_700);
    assertThat(found.at("/growth/requests").asLong()).isPositive();
    assertThat(found.at("/growth/failed").asLong(-1)).isZero();
    // A process that outlived the demo would still hold its ports.
    Preflight.requireFreePorts(new LocalLayout(port, 3, 3), Overrides.none());
  }
}
