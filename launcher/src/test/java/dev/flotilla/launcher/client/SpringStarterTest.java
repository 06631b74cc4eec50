package dev.flotilla.launcher.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.spring.FlotillaAutoConfiguration;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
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
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;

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
}
