package dev.flotilla.control.planner;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.health.NodeHealth;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;

/**
 * Without {@code sites}, the planner decides as that of release 0.4.0 did. The file has what {@link
 * #main} printed with the classes of that release: for each random cluster, a checksum of every
 * step of every plan, with its reason and what it waits for.
 */
class RecordedPlansTest {
  private static final int CLUSTERS = 60;
  private static final int ROUNDS = 6;

  @Test
  void withoutSitesPlansMatchThoseRecordedFromRelease040() throws IOException {
    assertThat(plans())
        .isEqualTo(Files.readAllLines(Path.of("src/test/resources/plans-0.4.0.txt")));
  }

  public static void main(String[] arguments) {
    plans().forEach(System.out::println);
  }

  private static List<String> plans() {
    return IntStream.range(0, CLUSTERS).mapToObj(RecordedPlansTest::plansOf).toList();
  }

  private static String plansOf(int seed) {
    Random random = new Random(new SplittableRandom(seed).nextLong());
    ModelCluster cluster = randomCluster(random);
    CRC32 checksum = new CRC32();
    int steps = 0;
    for (int round = 0; round < ROUNDS; round++) {
      disturb(cluster, random);
      NodeSelector choice = new NodeSelector(cluster.state(), cluster.reports());
      List<Integer> voters = cluster.group(1).voters;
      Plan plan = cluster.plan();
      List<Object> decided =
          List.of(
              plan,
              choice.selectNext(voters, 0).map(NodeSpec::getId),
              choice
                  .selectReplacement(voters.getFirst(), voters.subList(1, voters.size()), 0)
                  .map(NodeSpec::getId));
      checksum.update(decided.toString().getBytes(UTF_8));
      steps += plan.steps().size();
      cluster.start(plan);
      for (ModelCluster.Group group : cluster.groups.values()) {
        if (random.nextBoolean()) {
          cluster.finish(group);
          group.spec.clearLeaderMove();
        }
      }
      cluster.nowMillis += random.nextBoolean() ? 5_000 : 3_600_000;
    }
    return "cluster %d: %d steps, %08x".formatted(seed, steps, checksum.getValue());
  }

  private static ModelCluster randomCluster(Random random) {
    ModelCluster cluster = new ModelCluster();
    int zones = random.nextInt(5);
    for (int id = 1, nodes = 5 + random.nextInt(6); id <= nodes; id++) {
      cluster.addNodes(zones == 0 || random.nextInt(10) == 0 ? "" : "z" + random.nextInt(zones));
      cluster.node(id).spec.setAddress("host" + random.nextInt(2 * nodes) + ":" + id);
    }
    List<Integer> ids = new ArrayList<>(cluster.nodes.keySet());
    for (int groups = 1 + random.nextInt(8); groups > 0; groups--) {
      Collections.shuffle(ids, random);
      cluster.addGroup(ids.subList(0, 1 + random.nextInt(5)).toArray(Integer[]::new));
    }
    return cluster;
  }

  private static void disturb(ModelCluster cluster, Random random) {
    int id = 1 + random.nextInt(cluster.nodes.size());
    ModelCluster.Node node = cluster.node(id);
    switch (random.nextInt(9)) {
      case 0 -> cluster.fail(NodeHealth.DEAD, id);
      case 1 -> cluster.fail(NodeHealth.SUSPECT, id);
      case 2 -> cluster.fail(ModelCluster.DEGRADED, id);
      case 3 -> node.spec.setPaused(true);
      case 4 -> node.spec.setState(NodeState.NODE_STATE_DRAINING);
      case 5 -> node.startedMillis = cluster.nowMillis;
      default -> {}
    }
  }
}
