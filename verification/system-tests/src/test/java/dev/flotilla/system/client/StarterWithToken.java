package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Request;
import dev.flotilla.spring.FlotillaAutoConfiguration;
import dev.flotilla.spring.FlotillaProperties;
import dev.flotilla.spring.FlotillaSession;
import dev.flotilla.spring.FlotillaSessionAutoConfiguration;
import dev.flotilla.spring.FlotillaSessionRepository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.serializer.DefaultSerializer;
import org.springframework.session.MapSession;
import org.springframework.session.SessionRepository;

/**
 * Tests the Spring Boot starter with a token that is limited to one prefix, on the cluster of
 * {@link ClientWithTokenTest}.
 */
abstract class StarterWithToken {
  private final GuardedCluster cluster;

  @EnableCaching
  @ImportAutoConfiguration({
    FlotillaAutoConfiguration.class,
    FlotillaSessionAutoConfiguration.class
  })
  static class Application {}

  StarterWithToken(GuardedCluster cluster) {
    this.cluster = cluster;
  }

  private AnnotationConfigApplicationContext start(Map<String, String> more) {
    Map<String, Object> properties = new HashMap<>();
    properties.put("flotilla.addresses", cluster.url());
    properties.put("flotilla.token", "ann");
    properties.put("flotilla.key-prefix", "shop/");
    properties.put("flotilla.timeout", "1m");
    properties.put("flotilla.connect-timeout", "1m");
    properties.put("flotilla.health-timeout", "1m");
    properties.putAll(more);
    var context = new AnnotationConfigApplicationContext();
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(new MapPropertySource("test", properties));
    context.register(Application.class);
    context.refresh();
    return context;
  }

  private Duration timeToLive(String key) {
    return cluster.direct.get(key).orElseThrow().timeToLive().orElseThrow();
  }

  @Test
  void eachCacheHasItsTimeToLiveBelowThePrefix() {
    try (var application = start(Map.of("flotilla.cache-ttls.dayPrices", "1d"))) {
      CacheManager caches = application.getBean(CacheManager.class);
      caches.getCache("dayPrices").put("tea", 3);
      caches.getCache("other").put("tea", 4);
      assertThat(timeToLive("shop/cache/dayPrices/tea")).isGreaterThan(Duration.ofHours(23));
      assertThat(timeToLive("shop/cache/other/tea")).isLessThanOrEqualTo(Duration.ofHours(1));
      caches.getCache("other").clear();
      assertThat(caches.getCache("other").get("tea")).isNull();
      assertThat(caches.getCache("dayPrices").get("tea", Integer.class)).isEqualTo(3);
      assertThat(application.getBean(HealthIndicator.class).health().getStatus())
          .isEqualTo(Status.UP);
      assertThat(application.getBean(FlotillaProperties.class).toString()).doesNotContain("ann");
    }
  }

  @Test
  void aCacheSaysThatItMayNotWriteUntilTheTokensFileIsReplaced(@TempDir Path folder)
      throws IOException {
    Path file = Files.writeString(folder.resolve("token"), "\uFEFFreader\r\n");
    try (var application =
        start(
            Map.of("flotilla.token-file", file.toString(), "flotilla.session.enabled", "false"))) {
      Cache cache = application.getBean(CacheManager.class).getCache("c");
      assertThatThrownBy(() -> cache.putIfAbsent("k", 1))
          .isInstanceOf(NotAppliedException.class)
          .hasMessageContaining("'shop/cache/c/k' is outside the prefixes that reader may write");
      assertThat(application.getBeansOfType(SessionRepository.class)).isEmpty();
      Files.writeString(file, "bob\n");
      FlotillaClient client = application.getBean(FlotillaClient.class);
      Awaitility.await()
          .ignoreException(NotAppliedException.class)
          .until(() -> client.put("shop/rotated", "") > 0);
    }
  }

  @Test
  void instancesShareSessionsThatExpire() {
    assertThat(ImportCandidates.load(AutoConfiguration.class, null))
        .contains(FlotillaSessionAutoConfiguration.class.getName());
    try (var one = start(Map.of("server.servlet.session.timeout", "7200"));
        var two = start(Map.of())) {
      FlotillaSessionRepository sessions = one.getBean(FlotillaSessionRepository.class);
      FlotillaSessionRepository others = two.getBean(FlotillaSessionRepository.class);
      assertThat(others.createSession().getMaxInactiveInterval()).hasMinutes(30);
      FlotillaSession session = sessions.createSession();
      String key = "shop/session/" + session.getId();
      session.setAttribute("cart", "tea");
      sessions.save(session);
      assertThat(timeToLive(key)).isGreaterThan(Duration.ofMinutes(100));
      assertThat(others.findById(session.getId()).<String>getAttribute("cart")).isEqualTo("tea");
      session.setLastAccessedTime(Instant.now().minus(Duration.ofHours(3)));
      sessions.save(session);
      assertThat(others.findById(session.getId())).isNull();
      session.setMaxInactiveInterval(Duration.ofSeconds(-1));
      sessions.save(session);
      assertThat(cluster.direct.get(key).orElseThrow().timeToLive()).isEmpty();
      cluster.direct.execute(Request.put(key, "of another version"));
      assertThat(others.findById(session.getId())).isNull();
      assertThat(others.findById("x".repeat(5_000))).isNull();
    }
  }

  @Test
  void aSessionIsRewrittenOnlyWhenItHasChangedOrWouldExpire() {
    try (var application = start(Map.of())) {
      FlotillaSessionRepository sessions = application.getBean(FlotillaSessionRepository.class);
      FlotillaSession created = sessions.createSession();
      created.setAttribute("cart", new ArrayList<>(List.of("tea")));
      sessions.save(created);
      String id = created.getId();
      Instant start = created.getLastAccessedTime();
      LongSupplier revision =
          () -> cluster.direct.get("shop/session/" + id).orElseThrow().changeRevision();
      long first = revision.getAsLong();

      FlotillaSession slow = sessions.findById(id);
      FlotillaSession quick = sessions.findById(id);
      quick.setLastAccessedTime(start.plusSeconds(59));
      sessions.save(quick);
      slow.setLastAccessedTime(start.plusSeconds(1));
      sessions.save(slow);
      assertThat(revision.getAsLong()).isEqualTo(first);
      assertThat(sessions.findById(id).getLastAccessedTime()).isEqualTo(start.plusSeconds(59));

      FlotillaSession later = sessions.findById(id);
      later.setLastAccessedTime(start.plusSeconds(60));
      sessions.save(later);
      assertThat(revision.getAsLong()).isGreaterThan(first);

      FlotillaSession inPlace = sessions.findById(id);
      inPlace.setLastAccessedTime(start.plusSeconds(61));
      inPlace.<List<String>>getAttribute("cart").add("milk");
      sessions.save(inPlace);
      assertThat(sessions.findById(id).<List<String>>getAttribute("cart")).contains("milk");

      sessions.deleteById(id);
      assertThat(cluster.direct.scan("shop/session/")).noneMatch(key -> key.text().contains(id));
    }
  }

  @Test
  void aSessionWithoutAKeyForItsLastAccessLoads() throws IOException {
    MapSession old = new MapSession();
    old.setAttribute("cart", "tea");
    byte[] bytes = new DefaultSerializer().serializeToByteArray(old);
    cluster.direct.execute(
        Request.put("shop/session/" + old.getId(), bytes).ttl(old.getMaxInactiveInterval()));
    try (var application = start(Map.of())) {
      FlotillaSessionRepository sessions = application.getBean(FlotillaSessionRepository.class);
      FlotillaSession loaded = sessions.findById(old.getId());
      assertThat(loaded.<String>getAttribute("cart")).isEqualTo("tea");

      loaded.setLastAccessedTime(old.getLastAccessedTime().plusSeconds(1));
      sessions.save(loaded);
      assertThat(timeToLive("shop/session/" + old.getId()))
          .isGreaterThan(old.getMaxInactiveInterval());
    }
  }

  @Test
  void concurrentRequestsKeepEachOthersChangesAndBringNoSessionBack() {
    try (var application = start(Map.of())) {
      FlotillaSessionRepository sessions = application.getBean(FlotillaSessionRepository.class);
      FlotillaSession first = sessions.createSession();
      String oldId = first.getId();
      first.setAttribute("guest", true);
      sessions.save(first);
      FlotillaSession login = sessions.findById(oldId);
      FlotillaSession late = sessions.findById(oldId);
      first.setAttribute("cart", "tea");
      sessions.save(first);
      String newId = login.changeSessionId();
      login.removeAttribute("guest");
      login.setAttribute("user", "ann");
      sessions.save(login);
      late.setAttribute("late", true);
      sessions.save(late);
      assertThat(sessions.findById(oldId)).isNull();
      FlotillaSession current = sessions.findById(newId);
      assertThat(current.getAttributeNames()).containsExactlyInAnyOrder("cart", "user");
      login.setAttribute("a", 1);
      current.setAttribute("b", 2);
      sessions.save(login);
      sessions.save(current);
      assertThat(sessions.findById(newId).getAttributeNames()).contains("a", "b");
      sessions.deleteById(newId);
      String newestId = current.changeSessionId();
      sessions.save(current);
      login.setAttribute("c", 3);
      sessions.save(login);
      assertThat(sessions.findById(newId)).isNull();
      assertThat(sessions.findById(newestId)).isNull();
    }
  }
}
