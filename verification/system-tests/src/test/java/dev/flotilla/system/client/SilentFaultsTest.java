package dev.flotilla.system.client;

import static dev.flotilla.system.client.GuardedCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.Change;
import dev.flotilla.client.ChangesLostException;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.KeyPage;
import dev.flotilla.client.Keyspace;
import dev.flotilla.client.Leadership;
import dev.flotilla.client.Lock;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.ShardedWatch;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The Java client reports what it cannot do, both directly and through a balancer. */
@Tag("slow")
@Timeout(120)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class SilentFaultsTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private static GuardedCluster cluster;
  private static FlotillaClient ann;

  @BeforeAll
  static void start(@TempDir Path temp) throws IOException {
    cluster = new GuardedCluster(temp, 1);
    ann = cluster.connectAs("ann");
  }

  @AfterAll
  static void stop() {
    ann.close();
    cluster.close();
  }

  private static List<FlotillaClient> clients() {
    return List.of(cluster.direct, ann);
  }

  @Test
  void scansBringValuesOfEverySize() {
    List<Integer> sizes = List.of(0, 65_536, 65_537, 3 << 20, 10, 3 << 20, 70_000, 1);
    IntStream.range(0, sizes.size())
        .forEach(
            i -> cluster.direct.execute(Request.put("shop/sized/" + i, new byte[sizes.get(i)])));
    Request.Scan scan = Request.scan("shop/sized/").withValues();

    for (FlotillaClient client : clients()) {
      assertThat(client.scan(scan).map(key -> key.value().map(value -> value.length).orElse(-1)))
          .isEqualTo(sizes);
      for (Outcome<KeyPage> outcome :
          List.of(client.submit(scan).join(), client.executeAll(List.of(scan)).getFirst())) {
        KeyPage page = outcome.orElseThrow();
        assertThat(page.keys()).hasSize(5).allMatch(key -> key.value().isPresent());
        assertThat(page.cursor()).isPresent();
      }
    }
  }

  @Test
  @Timeout(20)
  void aThreadDoesNotWaitForItsOwnLock() {
    Keyspace keyspace = ann.keyspace();
    try (Lock _ = keyspace.lock("shop/own");
        Leadership _ = keyspace.elect("shop/boss", "me")) {
      assertThatIllegalStateException()
          .isThrownBy(() -> ann.withTimeout(TIMEOUT).keyspace().lock("shop/own"))
          .withMessageContaining("shop/own");
      assertThatIllegalStateException().isThrownBy(() -> keyspace.elect("shop/boss", "me"));
      assertThatIllegalStateException().isThrownBy(() -> keyspace.lock("shop/boss"));
      assertThat(keyspace.lock("shop/own", Duration.ZERO)).isEmpty();
    }
    keyspace.lock("shop/own").close();
  }

  private static void assertBehind(ThrowingCallable next) {
    assertThatThrownBy(next)
        .isInstanceOfSatisfying(
            NotAppliedException.class,
            e -> assertThat(e.reason()).isEqualTo(Outcome.Reason.UNAVAILABLE))
        .hasMessageContaining("ms behind");
  }

  @Test
  void aQuietWatchBesideOtherWritesIsNotBehind() {
    for (FlotillaClient client : clients()) {
      // A resumed watch needs a proof for its first empty result.
      String position = client.watch("shop/quiet/").position();
      long revision = client.keyspace().watch("shop/quiet/").revision();
      client.put("shop/loud", "");
      client.keyspace().put("shop/loud", "");

      try (ShardedWatch watch = client.watch("shop/quiet/", position)) {
        assertThat(watch.next(Duration.ZERO)).isEmpty();
        assertThat(watch.position()).isNotEqualTo(position);
      }
      assertThat(client.keyspace().watch("shop/quiet/", revision).next(Duration.ZERO)).isEmpty();
    }
  }

  @Test
  void aWatchThatIsCutOffSaysSoAndThenGoesOn() throws IOException {
    try (Relay relay = new Relay(cluster.port(0));
        FlotillaClient client = GuardedCluster.patient(relay.url()).token("ann").connect();
        ShardedWatch watch = client.watch("shop/cut/").maxLag(SECOND)) {
      relay.losesAnswers = true;
      ann.put("shop/cut/k", "");
      assertBehind(() -> watch.next(TIMEOUT));

      relay.cut();
      assertThat(
              await()
                  .atMost(TIMEOUT)
                  .ignoreException(NotAppliedException.class)
                  .until(() -> watch.next(SECOND), changes -> !changes.isEmpty()))
          .extracting(Change::key)
          .containsExactly("shop/cut/k");
    }
  }

  @Test
  void aWatchTellsExpiryAndLostChangesApart() {
    for (FlotillaClient client : clients()) {
      try (ShardedWatch watch = client.watch("shop/brief/")) {
        client.put("shop/brief/k", "");
        client.delete("shop/brief/k");
        client.execute(Request.put("shop/brief/k", "").ttl(Duration.ofMillis(1)));
        assertThat(
                Stream.generate(() -> watch.next(TIMEOUT))
                    .flatMap(List::stream)
                    .filter(Change.Deleted.class::isInstance)
                    .map(change -> ((Change.Deleted) change).expired())
                    .limit(2))
            .containsExactly(false, true);
      }
      assertThatThrownBy(() -> client.watch("shop/", "1:999999999").next(TIMEOUT))
          .isInstanceOf(ChangesLostException.class);
      assertThatThrownBy(() -> client.keyspace().watch("shop/", 999_999).next(TIMEOUT))
          .isInstanceOf(ChangesLostException.class);
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void groupsThatHaveStoppedAreNamed() {
    assertThat(ann.unavailableGroups()).isEmpty();

    List<Function<Duration, List<Change>>> watches = new ArrayList<>();
    for (FlotillaClient client : clients()) {
      watches.add(client.watch("shop/").maxLag(SECOND)::next);
      watches.add(client.keyspace().watch("shop/").maxLag(SECOND)::next);
    }

    cluster.stopNodes();

    watches.forEach(watch -> assertBehind(() -> watch.apply(TIMEOUT)));
    for (FlotillaClient patient : clients()) {
      FlotillaClient client = patient.withTimeout(SECOND);
      assertThat(client.unavailableGroups()).containsExactly("etcd", "g1");
      assertThatThrownBy(() -> client.get("shop/k")).hasMessageContaining("group g1");
      assertThatThrownBy(() -> client.keyspace().lock("shop/k", Duration.ZERO))
          .hasMessageContainingAll("'shop/k' was not acquired", "group etcd");
    }
  }
}
