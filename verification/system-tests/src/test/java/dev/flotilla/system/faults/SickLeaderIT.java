package dev.flotilla.system.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.flotilla.system.cluster.Namespaces;
import dev.flotilla.system.faults.TimedWriters.Sample;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that leadership moves away from a degraded node (a gray failure), and that the status names
 * the cause. Each case injects a fault into the current leader while the previous case's node is
 * still recovering.
 *
 * <p>{@code -Dflotilla.sick=long} keeps the default settings, and also checks the time until the
 * leader has moved and the latency afterwards. That requires an idle machine.
 */
@EnabledOnOs(OS.LINUX)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class SickLeaderIT {
  private static final boolean LONG = "long".equals(System.getProperty("flotilla.sick"));
  private static final Duration SAMPLE = Duration.ofSeconds(LONG ? 10 : 1);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path directory;

  private static WatchedCluster cluster;
  private static TimedWriters writers;

  private interface Fault {
    AutoCloseable inject(int node) throws IOException;
  }

  @BeforeAll
  static void start() throws Exception {
    System.out.println("logs: " + directory);
    cluster = WatchedCluster.start(directory, 3, List.of("n1, n2, n3"));
    writers = new TimedWriters(cluster.balancerAddress(), 4, Duration.ofMillis(10));
    if (LONG) {
      cluster.overview();
      writers.measure(Duration.ofSeconds(30)); // JIT warm-up
    } else {
      cluster.set(Map.of("degraded-after", "2s"));
    }
  }

  @AfterAll
  static void stop() {
    if (writers != null) {
      writers.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  @Order(1)
  void aLeaderThatLosesPacketsIsReplaced(TestReporter reporter) throws Exception {
    Namespaces network = namespaces();
    trial(
        reporter,
        Duration.ofSeconds(45),
        "its network loses packets",
        node -> {
          network.dropFrom(node, network.everybody(), 5);
          return () -> network.letThrough(node);
        });
  }

  @Test
  @Order(2)
  void aLeaderThatIsStoppedMostOfTheTimeIsReplaced(TestReporter reporter) throws Exception {
    trial(
        reporter,
        Duration.ofSeconds(45),
        "its process is paused",
        node -> new PeriodicStop(List.of(cluster.node(node))));
  }

  @Test
  @Order(3)
  void aLeaderThatNoBalancerReachesIsReplaced(TestReporter reporter) throws Exception {
    Namespaces network = namespaces();
    trial(
        reporter,
        Duration.ofSeconds(5),
        "no balancer reaches it",
        node -> {
          network.dropFrom(node, network.balancers(), 100);
          return () -> network.letThrough(node);
        });
  }

  private static Namespaces namespaces() {
    Need.onNetwork(cluster.network(), Namespaces::tryToFilter).ifPresent(why -> abort(why));
    return cluster.namespaces();
  }

  private static void trial(TestReporter reporter, Duration limit, String cause, Fault fault)
      throws Exception {
    Sample healthy = writers.measure(SAMPLE);
    int sick = await().until(() -> cluster.leader("g1", cluster.ids()), Optional::isPresent).get();
    List<Integer> others = cluster.ids().stream().filter(node -> node != sick).toList();
    try (AutoCloseable _ = fault.inject(sick)) {
      long injected = System.nanoTime();
      await().until(() -> cluster.leader("g1", others).isPresent());
      Duration took = Duration.ofNanos(System.nanoTime() - injected);
      Sample during = writers.take();
      await().until(() -> writers.take().writes() > 0);
      Duration served = Duration.ofNanos(System.nanoTime() - injected);
      await().until(() -> cluster.leader("meta", others).isPresent());
      await().until(() -> cluster.health(sick).state().equals("degraded"));
      Sample after = writers.measure(SAMPLE);
      List<String> findings = cluster.findings();
      reporter.publishEntry(
          "%s: moved after %d ms, writes after %d ms%n  healthy: %s%n  sick: %s%n  after: %s%n  %s"
              .formatted(
                  cause, took.toMillis(), served.toMillis(), healthy, during, after, findings));

      assertThat(findings)
          .anyMatch(text -> text.startsWith("n" + sick + ": degraded: " + cause))
          .noneMatch(text -> text.contains("elect"))
          .noneMatch(text -> text.startsWith("n" + sick) && text.contains("disk"));
      assertThat(cluster.leader("g1", others)).as("it has not come back").isPresent();
      assertThat(cluster.logged("event=node-health node=n" + sick + " state=degraded"))
          .isNotEmpty();
      assertThat(cluster.logged("result=started"))
          .anyMatch(line -> line.contains("leadership of g1 from n" + sick));
      if (LONG) {
        assertThat(took).isLessThanOrEqualTo(limit);
        assertThat(after.p50Millis()).isLessThanOrEqualTo(2 * healthy.p50Millis());
        assertThat(after.p99Millis()).isLessThanOrEqualTo(2 * healthy.p99Millis());
      }
    } catch (ConditionTimeoutException e) {
      throw new AssertionError("n" + sick + " is sick: " + cluster.view(cluster.ids()).health(), e);
    }
  }

  private static ConditionFactory await() {
    return Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(200))
        .ignoreExceptionsInstanceOf(IOException.class);
  }
}
