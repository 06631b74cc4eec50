package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.AccessChangeException;
import dev.flotilla.balancer.access.AccessChanges;
import dev.flotilla.balancer.access.ClusterAccess;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.access.Tokens;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two balancers with the users and roles of one cluster. */
final class ClusterAccessTest {
  private final LocalKeyspace keyspace = new LocalKeyspace();
  private final ManualEnvironment world = new ManualEnvironment();
  private final ClusterAccess one = new ClusterAccess(meta(1));
  private final ClusterAccess other = new ClusterAccess(meta(2));

  private MetaStore meta(int seed) {
    return MetaStore.of(
            List.of(
                new GroupView(
                    LocalKeyspace.GROUP,
                    GroupView.META,
                    GroupKind.MVCC,
                    List.of(new GroupView.Member(1, "127.0.0.1:7001")))),
            keyspace,
            world.environment(seed))
        .orElseThrow();
  }

  @AfterEach
  void close() {
    one.close();
    other.close();
    keyspace.close();
  }

  @Test
  void authenticationIsOffUntilEnabledAndThenAppliesAtEveryBalancer() {
    Awaitility.await().until(() -> one.current().isLoaded() && other.current().isLoaded());
    assertThat(one.current().isAuthDisabled()).isTrue();

    one.change(AccessChanges.enableWithRootToken(Tokens.hash("first"))).join();
    assertThat(one.current().isAuthDisabled()).isFalse();
    Awaitility.await().until(() -> !other.current().isAuthDisabled());
    Permissions root = other.current().permissions(other.current().identify("first").orElseThrow());
    assertThat(root.includes(Privilege.ADMIN)).isTrue();
  }

  @Test
  void enablingAgainAddsNoToken() {
    one.change(AccessChanges.enableOnce(Tokens.hash("first"))).join();
    other.change(AccessChanges.enableOnce(Tokens.hash("second"))).join();

    Awaitility.await().until(() -> other.current().identify("first").isPresent());
    assertThat(other.current().identify("second")).isEmpty();
  }

  @Test
  void aReplicaWithoutALeaderCannotOpenTheClusterToEverybody() {
    keyspace.trouble(LocalKeyspace.Trouble.NO_LEADER);
    try (ClusterAccess late = new ClusterAccess(meta(3))) {
      world.pass(Duration.ofSeconds(5).toNanos());
      assertThat(late.current().isLoaded()).isFalse();

      keyspace.trouble(LocalKeyspace.Trouble.NONE);
      world.pass(Duration.ofSeconds(5).toNanos());
      assertThat(late.current().isAuthDisabled()).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aBalancerThatIsCutOffStopsTrustingItsUsersAfterFiveMinutes(boolean isEnabled) {
    if (isEnabled) {
      one.change(AccessChanges.enableWithRootToken(Tokens.hash("first"))).join();
    }
    refreshEverySecond(0, 600);
    keyspace.trouble(LocalKeyspace.Trouble.NO_LEADER);

    refreshEverySecond(600, 880);
    assertThat(other.current().isLoaded()).isTrue();
    refreshEverySecond(880, 901);
    assertThat(other.current().identify("first")).isEmpty();
    assertThat(other.current().isLoaded()).isEqualTo(!isEnabled);

    keyspace.trouble(LocalKeyspace.Trouble.NONE);
    refreshEverySecond(901, 902);
    assertThat(other.current().isLoaded()).isTrue();
    assertThat(other.current().identify("first").isPresent()).isEqualTo(isEnabled);
  }

  private void refreshEverySecond(int from, int until) {
    for (int second = from; second < until; second++) {
      other.refresh(Duration.ofSeconds(second).toNanos());
    }
  }

  @Test
  void concurrentChangesAtTwoBalancersAreBothApplied() {
    CompletableFuture<?> first = one.change(AccessChanges.addUser(TestAccess.user("a")));
    CompletableFuture<?> second = other.change(AccessChanges.addUser(TestAccess.user("b")));
    CompletableFuture.allOf(first, second).join();
    Awaitility.await().until(() -> one.current().table().getUsersCount() == 2);
    assertThat(one.change(AccessChanges.addUser(TestAccess.user("a"))))
        .failsWithin(Duration.ofSeconds(10))
        .withThrowableOfType(ExecutionException.class)
        .withCauseInstanceOf(AccessChangeException.class);
  }
}
