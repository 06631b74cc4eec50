package dev.flotilla.client.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.ring.Tables;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.ManualTime;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.proto.client.v1.ClusterLayout;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DiscoveryTest {
  private static final Layout LAYOUT =
      new Layout(
          "c1",
          Tables.of(7, 1, 2),
          List.of(
              new GroupView(1, "g1", GroupKind.KV, List.of(new GroupView.Member(1, "a:1"))),
              new GroupView(
                  2, "g2", GroupKind.KV, List.of(new GroupView.Member(2, "b:1", false)))));

  private long nowNanos;
  private int asked;

  /** Time passes only while discovery pauses. */
  private CompletableFuture<Layout> find(String clusterId, LayoutSource... sources) {
    Deque<Runnable> due = new ArrayDeque<>();
    CompletableFuture<Layout> found =
        Discovery.find(
            List.of(sources),
            clusterId,
            Duration.ofSeconds(1),
            new RouterEnvironment(
                () -> nowNanos,
                (delayNanos, task) -> {
                  nowNanos += delayNanos;
                  due.add(task);
                  return () -> {};
                },
                new Random(1)));
    while (!due.isEmpty()) {
      due.remove().run();
    }
    return found;
  }

  /** Returns a source that gives these responses in order and then repeats the last one. */
  private LayoutSource source(Object... answers) {
    Deque<Object> left = new ArrayDeque<>(Arrays.asList(answers));
    return new LayoutSource() {
      @Override
      public CompletableFuture<ClusterLayout> fetch(Duration timeout) {
        asked++;
        Object answer = left.size() > 1 ? left.remove() : left.getFirst();
        return answer instanceof ClusterLayout layout
            ? CompletableFuture.completedFuture(layout)
            : CompletableFuture.failedFuture(new DiscoveryException(answer.toString()));
      }

      @Override
      public String toString() {
        return "it";
      }
    };
  }

  @Test
  void theLayoutArrivesWhole() {
    Layout found = find(null, source(LAYOUT.toProto())).join();
    assertThat(found.clusterId()).isEqualTo("c1");
    assertThat(found.groups()).isEqualTo(LAYOUT.groups());
    assertThat(found.slots().epoch()).isEqualTo(7);
    assertThat(found.slots().owners()).isEqualTo(LAYOUT.slots().owners());
  }

  @Test
  void aClusterThatStartsLaterIsFound() {
    LayoutSource late = source("nobody", "nobody", "nobody", LAYOUT.toProto());
    assertThat(find("c1", late, source("nobody"))).isCompleted();
    assertThat(asked).isEqualTo(8);
  }

  @Test
  void discoveryFailsAtTheDeadlineWithEachSourcesError() {
    assertThatThrownBy(() -> find(null, source("nobody"), source("late")).join())
        .hasCauseInstanceOf(DiscoveryException.class)
        .hasMessageContaining("no cluster was found within 1000 ms. it: nobody; it: late");
    assertThat(nowNanos).isLessThan(1_000_000_000L);
  }

  @Test
  void anAttemptThatTheDeadlineCutsShortDoesNotHideTheReason() {
    LayoutSource refusing = source("it requires TLS");
    LayoutSource slowLater =
        timeout -> {
          if (nowNanos == 0) {
            return refusing.fetch(timeout);
          }
          nowNanos += timeout.toNanos();
          return CompletableFuture.failedFuture(new DiscoveryException("half a handshake"));
        };
    assertThatThrownBy(() -> find(null, slowLater).join())
        .hasMessageEndingWith(": it requires TLS");
  }

  @Test
  void aWrongClusterIdOrAnIncompleteLayoutIsRejected() {
    assertThatThrownBy(() -> find("c2", source(LAYOUT.toProto())).join())
        .hasMessageContaining("it belongs to cluster 'c1', not to 'c2'");
    assertThat(asked).isEqualTo(1);
    ClusterLayout half = LAYOUT.toProto().toBuilder().clearSlotOwners().build();
    assertThatThrownBy(() -> find(null, source(half)).join())
        .hasMessageContaining("it: a table of 0 slots");
  }

  /** Returns a source that needs the given time to connect and respond. */
  private LayoutSource far(Duration takes, List<Duration> timeouts) {
    return timeout -> {
      timeouts.add(timeout);
      return timeout.compareTo(takes) < 0
          ? CompletableFuture.failedFuture(DiscoveryException.timedOut())
          : CompletableFuture.completedFuture(LAYOUT.toProto());
    };
  }

  @Test
  void aDistantClusterIsGivenMoreTimeButASilentNodeBesideOthersIsNot() {
    ManualTime time = new ManualTime();
    RouterEnvironment environment = new RouterEnvironment(time, time, new Random(1));
    Duration fourRoundTrips = Duration.ofMillis(4 * 280);
    Duration timeout = Duration.ofSeconds(10);
    List<LayoutSource> alone = List.of(far(fourRoundTrips, new ArrayList<>()));
    CompletableFuture<Layout> found = Discovery.find(alone, null, timeout, environment);
    List<Duration> timeouts = new ArrayList<>();
    var unused =
        Discovery.find(
            List.of(far(timeout, timeouts), source("nobody")), null, timeout, environment);
    time.pass(Duration.ofSeconds(1));

    assertThat(found).isCompleted();
    assertThat(timeouts).hasSizeGreaterThan(2).containsOnly(Duration.ofSeconds(1));
    assertThat(Discovery.findOnce(alone, "c1", environment, 280_000_000)).isCompleted();
  }
}
