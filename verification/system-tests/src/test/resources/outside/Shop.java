package shop;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.shedlock.FlotillaLockProvider;
import jakarta.servlet.http.HttpSession;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.stereotype.Service;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Uses each part of the starter once, and prints what happened. */
@SpringBootApplication
@EnableCaching
@EnableSchedulerLock(defaultLockAtMostFor = "10m")
public class Shop {
  private static final AtomicInteger LOOKUPS = new AtomicInteger();
  private static final AtomicInteger REPORTS = new AtomicInteger();

  @Service
  public static class Office {
    @Cacheable("prices")
    public int price(String article) {
      return LOOKUPS.incrementAndGet();
    }

    @SchedulerLock(name = "report")
    public void report() {
      REPORTS.incrementAndGet();
    }
  }

  @RestController
  public static class Visits {
    @GetMapping("/visits")
    public String visit(HttpSession session) {
      int visits = session.getAttribute("visits") instanceof Integer before ? before + 1 : 1;
      session.setAttribute("visits", visits);
      return Integer.toString(visits);
    }

    @GetMapping("/later")
    public Callable<String> later() {
      return () -> "done";
    }
  }

  @Bean
  SecurityFilterChain security(HttpSecurity http) throws Exception {
    return http.authorizeHttpRequests(
            requests -> requests.requestMatchers("/visits", "/actuator/**").permitAll().anyRequest().authenticated())
        .formLogin(Customizer.withDefaults())
        .csrf(csrf -> csrf.disable())
        .build();
  }

  @Bean
  LockProvider locks(FlotillaClient client, @Value("${flotilla.key-prefix}") String prefix) {
    return new FlotillaLockProvider(client, prefix + "shedlock/");
  }

  public static void main(String[] arguments) throws Exception {
    try (ConfigurableApplicationContext shop = SpringApplication.run(Shop.class, arguments);
        HttpClient browser = HttpClient.newBuilder().cookieHandler(new CookieManager()).build()) {
      Class.forName("Example").getMethod("run").invoke(null);

      FlotillaClient client = shop.getBean(FlotillaClient.class);
      String prefix = shop.getEnvironment().getProperty("flotilla.key-prefix");
      Office office = shop.getBean(Office.class);
      System.out.println("prices: " + office.price("tea") + " " + office.price("tea"));
      System.out.println("cache entries: " + client.scan(prefix + "cache/").count());

      SimpleLock held =
          shop.getBean(LockProvider.class)
              .lock(new LockConfiguration(Instant.now(), "report", Duration.ofHours(1), Duration.ZERO))
              .orElseThrow();
      office.report();
      System.out.println("reports while locked: " + REPORTS);
      held.unlock();
      office.report();
      System.out.println("reports afterwards: " + REPORTS);

      String site = "http://127.0.0.1:" + shop.getEnvironment().getProperty("local.server.port");
      System.out.println("visits: " + get(browser, site + "/visits") + " " + get(browser, site + "/visits"));
      client.deletePrefix(prefix + "session/");
      System.out.println("visits without the stored session: " + get(browser, site + "/visits"));
      System.out.println("health: " + get(browser, site + "/actuator/health/flotilla"));

      System.out.println("a missing page, signed out: " + send(browser, request(site + "/missing")).statusCode());
      send(
          browser,
          request(site + "/login")
              .header("Content-Type", "application/x-www-form-urlencoded")
              .POST(HttpRequest.BodyPublishers.ofString("username=user&password=secret")));
      System.out.println("a missing page, signed in: " + send(browser, request(site + "/missing")).statusCode());
      System.out.println("an asynchronous answer: " + get(browser, site + "/later"));

      try {
        client.put("bank/balance", "0");
      } catch (NotAppliedException refused) {
        System.out.println("refused: " + refused.getMessage());
      }
    }
  }

  private static String get(HttpClient browser, String url) throws Exception {
    return send(browser, request(url)).body();
  }

  private static HttpRequest.Builder request(String url) {
    return HttpRequest.newBuilder(URI.create(url));
  }

  private static HttpResponse<String> send(HttpClient browser, HttpRequest.Builder request) throws Exception {
    return browser.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }
}
