package dev.flotilla.system.client;

import static dev.flotilla.system.client.GuardedCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.CachedStore;
import dev.flotilla.client.Codec;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

@Tag("slow")
final class StoreTest extends ClientPaths {
  record Order(String item, int count) {}

  private static final JsonMapper MAPPER = new JsonMapper();
  private static final Codec<Order> JSON =
      Codec.of(MAPPER::writeValueAsBytes, bytes -> MAPPER.readValue(bytes, Order.class));
  private static final Order TEA = new Order("tea", 2);

  @ParameterizedTest(autoCloseArguments = false)
  @MethodSource("clients")
  void valuesAreStoredWithoutAWrapper(FlotillaClient client) {
    Store<Order> orders = client.store("shop/order/", JSON);
    Order large = new Order("x".repeat(100_000), 1);
    orders.put("1", TEA);
    orders.put("2", large);
    client.transact(tx -> {
      orders.put(tx, "3", orders.get(tx, "1").orElseThrow());
      orders.delete(tx, "1");
      return null;
    });

    assertThat(client.get("shop/order/3").orElseThrow().text())
        .isEqualTo("{\"item\":\"tea\",\"count\":2}");
    assertThat(orders.entries()).containsExactly(Map.entry("2", large), Map.entry("3", TEA));
    assertThat(orders.delete("3")).isTrue();
    assertThat(orders.get("3")).isEmpty();
  }

  @ParameterizedTest(autoCloseArguments = false)
  @MethodSource("clients")
  void aCacheFollowsItsOwnWritesAtOnceAndThoseOfOthersByItsWatch(FlotillaClient client) {
    Store<Order> orders = client.store("shop/cached/", JSON);
    try (CachedStore<Order> cached = orders.cached(100, Duration.ofHours(1))) {
      assertThat(cached.get("1")).isEmpty();
      for (int i = 0; i < 10; i++) {
        Order order = new Order("tea", i);
        cached.put("1", order);
        assertThat(cached.get("1")).contains(order);
        client.transact(tx -> {
          cached.delete(tx, "1");
          return null;
        });
        assertThat(cached.get("1")).isEmpty();
      }

      orders.put("1", TEA);
      await().atMost(TIMEOUT).until(() -> cached.get("1").isPresent() && isHit(cached));
      client.touch("shop/cached/1", Duration.ofMillis(1));
      await().atMost(TIMEOUT).until(() -> cached.get("1").isEmpty());
    }
  }

  /** Each read of the cluster decodes another object. */
  @SuppressWarnings("ReferenceEquality")
  private static boolean isHit(Store<Order> store) {
    Order first = store.get("1").orElseThrow();
    return store.get("1").orElseThrow() == first;
  }

  @Test
  void aCacheThatIsCutOffFailsInsteadOfReturningAnOldValue() throws IOException {
    Duration bound = Duration.ofSeconds(1);
    Store<Order> orders = ann.store("shop/cut/", JSON);
    orders.put("1", TEA);
    try (Relay relay = new Relay(cluster.port(0));
        FlotillaClient client = GuardedCluster.patient(relay.url()).token("ann").connect();
        CachedStore<Order> cached =
            client.withTimeout(bound.multipliedBy(2)).store("shop/cut/", JSON).cached(100, bound)) {
      // Hits go on beyond the bound, although only other keys change.
      long startNanos = System.nanoTime();
      await()
          .atMost(TIMEOUT)
          .until(() ->
              ann.put("shop/other", "") > 0
                  && System.nanoTime() - startNanos > 2 * bound.toNanos()
                  && isHit(cached));

      relay.losesAnswers = true;
      Order milk = new Order("milk", 1);
      orders.put("1", milk);
      long changedNanos = System.nanoTime();
      await().until(() -> System.nanoTime() - changedNanos > bound.toNanos());
      assertThatThrownBy(() -> cached.get("1")).isInstanceOf(NotAppliedException.class);

      relay.cut();
      await().atMost(TIMEOUT).ignoreException(NotAppliedException.class).until(() -> isHit(cached));
      assertThat(cached.get("1")).contains(milk);
    }
  }

  @ParameterizedTest(autoCloseArguments = false)
  @MethodSource("clients")
  void aCacheKeepsItsBoundAfterATransactionWhoseCoordinatorHasDied(FlotillaClient client)
      throws IOException {
    Duration bound = Duration.ofMillis(600);
    Store<Order> orders = client.store("shop/locked/", JSON);
    orders.put("1", TEA);
    try (CachedStore<Order> cached = orders.cached(100, bound)) {
      await().atMost(TIMEOUT).until(() -> isHit(cached));

      Order milk = new Order("milk", 1);
      cluster.commitAndLeaveLocked("shop/locked/1", MAPPER.writeValueAsString(milk));
      long changedNanos = System.nanoTime();
      await().until(() -> System.nanoTime() - changedNanos > bound.toNanos());
      assertThat(cached.get("1")).contains(milk);
      await().atMost(TIMEOUT).until(() -> isHit(cached));
    }
  }

  @Test
  void aCacheEndsWithThePermissionAndStartsEmptyWhenItReturns() {
    var withGuest = GuardedCluster.table().addUsers(GuardedCluster.user("guest", "reader"));
    cluster.enforce(withGuest);
    Store<Order> orders = ann.store("shop/guest/", JSON);
    orders.put("1", TEA);
    try (FlotillaClient guest = cluster.connectAs("guest");
        CachedStore<Order> cached =
            guest.store("shop/guest/", JSON).cached(100, Duration.ofSeconds(2))) {
      await().atMost(TIMEOUT).until(() -> isHit(cached));
      cluster.enforce(GuardedCluster.table());
      Order milk = new Order("milk", 1);
      orders.put("1", milk);
      await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () -> assertThatThrownBy(() -> cached.get("1")).hasMessageContaining("token"));

      cluster.enforce(withGuest);
      await().atMost(TIMEOUT).until(() -> isHit(cached));
      assertThat(cached.get("1")).contains(milk);
    }
  }

  @Test
  void aWriteThatOmitsTheTransactionIsRefused() {
    Store<Order> orders = ann.store("shop/omitted/", JSON);
    ann.transact(_ -> {
      assertThatIllegalStateException().isThrownBy(() -> orders.put("1", TEA));
      assertThatIllegalStateException().isThrownBy(() -> orders.delete("1"));
      return null;
    });
    assertThat(orders.entries()).isEmpty();
  }

  @Test
  void aValueThatCannotBeDecodedIsNotTakenForAbsent() {
    Store<Order> orders = ann.store("shop/bad/", JSON);
    for (String bad : List.of("{", "null", "")) {
      ann.put("shop/bad/1", bad);
      assertThatIllegalStateException()
          .isThrownBy(() -> orders.get("1"))
          .withMessageContaining("'shop/bad/1' cannot be decoded");
      assertThatIllegalStateException().isThrownBy(() -> orders.entries().toList());
    }
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ann.store("shop/bad/", Codec.text()).put("2", "\ud83d"));
  }
}
