package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.spring.FlotillaAutoConfiguration;
import dev.flotilla.spring.FlotillaCacheManager;
import dev.flotilla.system.cluster.SmallCluster;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.cache.support.NullValue;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.serializer.support.SerializationDelegate;
import tools.jackson.databind.json.JsonMapper;

final class SpringStarterTest {
  private static final AtomicInteger LOOKUPS = new AtomicInteger();
  private static SmallCluster cluster;
  private static AnnotationConfigApplicationContext application;

  @EnableCaching
  @ImportAutoConfiguration(FlotillaAutoConfiguration.class)
  static class Shop {
    @Cacheable("prices")
    public String price(String article) {
      return article + " costs " + LOOKUPS.incrementAndGet();
    }
  }

  @BeforeAll
  static void start(@TempDir Path folder) throws IOException {
    cluster = new SmallCluster(folder);
    application = applicationOf(cluster);
  }

  @AfterAll
  static void stop() {
    application.close();
    cluster.close();
  }

  private static AnnotationConfigApplicationContext applicationOf(SmallCluster cluster) {
    var context = new AnnotationConfigApplicationContext();
    Map<String, Object> properties =
        Map.of(
            "flotilla.addresses",
            cluster.node,
            "flotilla.timeout",
            "1m",
            "flotilla.connect-timeout",
            "1m");
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(new MapPropertySource("test", properties));
    context.register(Shop.class);
    context.refresh();
    return context;
  }

  private static Cache cache(String name) {
    return application.getBean(CacheManager.class).getCache(name);
  }

  @Test
  void springBootFindsTheStarter() {
    assertThat(ImportCandidates.load(AutoConfiguration.class, null))
        .contains(FlotillaAutoConfiguration.class.getName());
  }

  @Test
  void instancesShareACacheWhoseEntriesExpire() {
    try (var other = applicationOf(cluster)) {
      assertThat(application.getBean(Shop.class).price("tea")).isEqualTo("tea costs 1");
      assertThat(other.getBean(Shop.class).price("tea")).isEqualTo("tea costs 1");
      assertThat(
              other
                  .getBean(FlotillaClient.class)
                  .get("cache/prices/tea")
                  .orElseThrow()
                  .timeToLive())
          .isPresent();
      cache("prices").evict("tea");
      assertThat(other.getBean(Shop.class).price("tea")).isEqualTo("tea costs 2");
    }
  }

  @Test
  void nullIsAValueAndClearingLeavesOtherCaches() {
    cache("a").put(1, null);
    assertThat(cache("a").get(1).get()).isNull();
    assertThat(cache("a/b").putIfAbsent(1, "first")).isNull();
    cache("a").clear();
    assertThat(cache("a").retrieve(1).join()).isNull();
    assertThat(cache("a/b").putIfAbsent(1, "second").get()).isEqualTo("first");
    assertThatThrownBy(() -> cache("a").get(new Object())).hasMessageContaining("toString");
  }

  private record Point(int x, Object y) {}

  /** Has no toString, and the same hash code for every value. */
  private static final class Colliding {
    private final int id;

    Colliding(int id) {
      this.id = id;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Colliding that && that.id == id;
    }

    @Override
    public int hashCode() {
      return 1;
    }
  }

  private static List<Object> differentKeys() {
    return List.of(
        new SimpleKey("a, b", "c"),
        new SimpleKey("a", "b, c"),
        new SimpleKey("a", null),
        new SimpleKey("a", "null"),
        new SimpleKey(new Colliding(1), 0),
        new SimpleKey(new Colliding(2), 0),
        new SimpleKey(new int[] {1}, 0),
        SimpleKey.EMPTY,
        new Colliding(1),
        1,
        1L,
        "1",
        '1',
        new BigDecimal("1"),
        new Point(1, 2),
        new Point(1, "2"),
        List.of("a", "b"),
        List.of("a, b"),
        Set.of("a", "b"),
        Map.of("a", "b"),
        Instant.ofEpochMilli(1),
        Instant.ofEpochMilli(2),
        "",
        "?",
        "\ud83d",
        "k".repeat(5_000),
        "k".repeat(5_001));
  }

  @Test
  void differentKeysHaveDifferentEntriesAndEqualKeysTheSame() {
    Cache cache = cache("keys");
    List<Object> keys = differentKeys();
    for (int i = 0; i < keys.size(); i++) {
      cache.put(keys.get(i), i);
    }
    assertThat(differentKeys().stream().map(key -> cache.get(key, Integer.class)))
        .containsExactlyElementsOf(IntStream.range(0, keys.size()).boxed().toList());
    for (List<String> order : List.of(List.of("a", "b"), List.of("b", "a"))) {
      assertThat(cache.get(new LinkedHashSet<>(order), Integer.class))
          .isEqualTo(keys.indexOf(Set.of("a", "b")));
    }
    assertThat(cache.evictIfPresent(1L)).isTrue();
    assertThat(cache.evictIfPresent(1L)).isFalse();
  }

  @Test
  void keysThatDifferOnlyByObjectIdentityDoNotShareAnEntry() {
    assertThat(cache("identity").get(new SimpleKey(new Object(), 1), () -> "a")).isEqualTo("a");
    assertThat(cache("identity").get(new SimpleKey(new Object(), 1), () -> "b")).isEqualTo("b");
  }

  /** All its state is in transient fields of the JDK. */
  @SuppressWarnings("JavaUtilDate")
  private static final class Day extends Date {
    private static final long serialVersionUID = 1;

    Day(long millis) {
      super(millis);
    }
  }

  @Test
  void keysThatDifferOnlyInTransientFieldsDoNotShareAnEntry() {
    assertThat(cache("hidden").get(new Day(1), () -> "a")).isEqualTo("a");
    assertThat(cache("hidden").get(new Day(2), () -> "b")).isEqualTo("b");
  }

  /** Compares one of its transient fields, and only counts calls in the other. */
  private static final class Tenant {
    private final transient String name;
    private transient int calls;

    Tenant(String name) {
      this.name = name;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Tenant that && that.name.equals(name);
    }

    @Override
    public int hashCode() {
      return name.hashCode();
    }

    /** Is equal only to the carts of an equal tenant. */
    final class Cart {
      private Tenant tenant() {
        return Tenant.this;
      }

      @Override
      public boolean equals(Object other) {
        return other instanceof Cart that && that.tenant().equals(tenant());
      }

      @Override
      public int hashCode() {
        return 1;
      }
    }
  }

  @Test
  void aKeyHasExactlyTheHiddenFieldsThatEqualsCompares() {
    Cache cache = cache("tenants");
    assertThat(cache.get(new Tenant("a"), () -> "a")).isEqualTo("a");
    assertThat(cache.get(new Tenant("b"), () -> "b")).isEqualTo("b");
    assertThat(cache.get(new Tenant("a").new Cart(), () -> "a's")).isEqualTo("a's");
    assertThat(cache.get(new Tenant("b").new Cart(), () -> "b's")).isEqualTo("b's");

    Tenant used = new Tenant("a");
    used.calls++;
    assertThat(cache.evictIfPresent(used)).as("after %d calls", used.calls).isTrue();
  }

  @Test
  void eachLookupCountsAsOneHitOrMiss() {
    MeterRegistry registry = new SimpleMeterRegistry();
    Metrics.addRegistry(registry);
    try {
      for (int i = 0; i < 3; i++) {
        cache("counted").get("k", () -> null);
      }
      assertThat(registry.get("flotilla.cache.gets").tag("cache", "counted").counters())
          .map(counter -> counter.getId().getTag("result") + " " + counter.count())
          .containsExactlyInAnyOrder("miss 1.0", "hit 2.0");
    } finally {
      Metrics.removeRegistry(registry);
    }
  }

  record Price(int cents) {}

  @Test
  void theManualsJsonFormatStoresValuesAndNull() {
    FlotillaClient client = application.getBean(FlotillaClient.class);
    JsonMapper mapper = new JsonMapper();
    Cache cache =
        new FlotillaCacheManager(
                client,
                Duration.ofHours(1),
                new SerializationDelegate(
                    (value, out) ->
                        mapper.writeValue(out, value instanceof NullValue ? null : value),
                    in ->
                        Objects.requireNonNullElse(
                            mapper.readValue(in, Price.class), NullValue.INSTANCE)))
            .getCache("json");
    cache.put("tea", new Price(3));
    cache.put("none", null);

    assertThat(client.get("cache/json/tea").orElseThrow().text()).isEqualTo("{\"cents\":3}");
    assertThat(cache.get("tea", Price.class)).isEqualTo(new Price(3));
    assertThat(cache.get("none").get()).isNull();
  }

  @Test
  void anEntryThatCannotBeReadIsAMiss() {
    application.getBean(FlotillaClient.class).put("cache/old/k", "of another version");
    assertThat(cache("old").get("k")).isNull();
    assertThat(cache("old").putIfAbsent("k", "new")).isNull();
    assertThat(cache("old").get("k", String.class)).isEqualTo("new");
  }

  @Test
  void aValueThatIsTooLargeIsNotStoredAndLeavesNoOlderOne() {
    for (int bytes : List.of((4 << 20) + 1, 20 << 20)) {
      cache("large").put("k", "small");
      assertThat(cache("large").putIfAbsent("k", new byte[bytes]).get()).isEqualTo("small");
      cache("large").put("k", new byte[bytes]);
      assertThat(cache("large").get("k")).isNull();
      assertThat(cache("large").get("k", () -> new byte[bytes]).length).isEqualTo(bytes);
    }
  }

  @Test
  void putIfAbsentSaysStoredOnlyWhenItStored() {
    Cache cache = cache("race");
    CompletableFuture<Long> stored =
        CompletableFuture.supplyAsync(
            () -> IntStream.range(0, 100).filter(i -> cache.putIfAbsent("k", i) == null).count());
    long evicted = 0;
    while (!stored.isDone()) {
      evicted += cache.evictIfPresent("k") ? 1 : 0;
    }
    evicted += cache.evictIfPresent("k") ? 1 : 0;
    assertThat(stored.join()).isEqualTo(evicted);
  }

  @Test
  void aFutureFailsWithTheLoadersOwnException() {
    IOException original = new IOException("the shop is closed");
    CompletableFuture<String> result =
        cache("failing").retrieve("k", () -> CompletableFuture.failedFuture(original));
    assertThat(result.handle((_, failure) -> failure).join()).isSameAs(original);
  }

  @Test
  void concurrentCallersLoadAValueOnce() {
    AtomicInteger loads = new AtomicInteger();
    List<CompletableFuture<Integer>> calls =
        IntStream.range(0, 8)
            .mapToObj(_ ->
                cache("once")
                    .retrieve(
                        "k", () -> CompletableFuture.completedFuture(loads.incrementAndGet())))
            .toList();
    assertThat(calls).extracting(CompletableFuture::join).containsOnly(1);
  }

  @Test
  void healthNamesTheGroupsThatDoNotAnswer(@TempDir Path folder) throws IOException {
    SmallCluster own = new SmallCluster(folder);
    try (var context = applicationOf(own)) {
      HealthIndicator indicator = context.getBean(HealthIndicator.class);
      try (own) {
        Awaitility.await().until(() -> indicator.health().getStatus().equals(Status.UP));
      }
      assertThat(indicator.health())
          .isEqualTo(Health.down().withDetail("unavailableGroups", List.of("etcd", "g1")).build());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "flotilla.tls.ca, ''",
    "flotilla.token-file, ''",
    "flotilla.cluster-id, ' '",
    "flotilla.tsl.ca, ca.crt",
    "flotilla.tokenfiel, token"
  })
  void anEmptyOrMisspeltPropertyStopsTheApplication(String name, String value) {
    try (var context = new AnnotationConfigApplicationContext()) {
      Map<String, Object> properties = Map.of("flotilla.addresses", cluster.node, name, value);
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource("test", properties));
      context.register(Shop.class);

      assertThatThrownBy(context::refresh).rootCause().hasMessageContaining(name);
    }
  }

  @Test
  void aPasswordInAnAddressIsRefusedAndNotRepeated() {
    assertThatThrownBy(() -> FlotillaClient.builder("http://ann:hunter2@" + cluster.node))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageNotContaining("hunter2");
  }
}
