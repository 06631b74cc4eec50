import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.test.FlotillaServer;
import dev.flotilla.test.FlotillaTest;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** What EmbeddedServerIT runs, with JUnit but without Spring. The argument chooses the method. */
public class WithTestServer {
  public static void main(String[] arguments) throws Exception {
    WithTestServer.class.getDeclaredMethod(arguments[0]).invoke(null);
  }

  /** Uses the shared server now, and again in a shutdown hook, as a cached Spring context does. */
  static void hold() throws Exception {
    FlotillaClient client = FlotillaServer.shared().connect();
    System.out.println(client.add("visits", 1));
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> System.out.println(client.add("visits", 1))));
    System.in.read();
  }

  static void twoServers() throws Exception {
    try (FlotillaServer first = FlotillaServer.start();
        FlotillaServer second = FlotillaServer.start();
        FlotillaClient one = first.connect();
        FlotillaClient other = second.connect()) {
      System.out.println(one.add("redis/0/visits", 7) + " " + other.add("redis/0/visits", 1));
      URI url = URI.create(first.redisUrl());
      try (Socket redis = new Socket(url.getHost(), url.getPort())) {
        redis.getOutputStream().write("INCR visits\r\n".getBytes());
        System.out.println(new String(redis.getInputStream().readNBytes(2)));
      }
      System.out.println(read(first.httpUrl() + "/v1/kv/redis/0/visits"));
      System.out.println(read(first.etcdUrl() + "/health"));
      System.out.println(
          "mapped: " + ProcessHandle.current().children().allMatch(WithTestServer::mapsArchive));
    }
    System.out.println("children: " + ProcessHandle.current().children().count());
  }

  private static boolean mapsArchive(ProcessHandle server) {
    try {
      return Files.readString(Path.of("/proc/" + server.pid() + "/maps"))
          .matches("(?s).*/\\p{XDigit}{32}\\.jsa.*");
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private static String read(String url) throws Exception {
    try (var in = URI.create(url).toURL().openStream()) {
      return new String(in.readAllBytes()).strip();
    }
  }

  @FlotillaTest
  static class Killer {
    @Test
    void killsTheServer(FlotillaClient client) {
      client.put("k", "v");
      ProcessHandle.current()
          .children()
          .forEach(server -> {
            server.destroyForcibly();
            server.onExit().join();
          });
    }
  }

  static void serverDies() {
    var listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request().selectors(selectClass(Killer.class)).build(),
            listener);
    listener.getSummary().getFailures().forEach(each -> System.out.println(each.getException()));
  }
}
