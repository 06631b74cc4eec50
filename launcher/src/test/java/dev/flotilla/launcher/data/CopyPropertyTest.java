package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.migration.RedisProcess;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Copies random keys along every route into empty and occupied targets, and cuts the connection
 * after a random number of bytes. After exit code 0 the target has every key of the source.
 * Otherwise each key is its old or its new self, and repeating the command completes the copy.
 *
 * <p>{@code -Dflotilla.seed=N} chooses the first seed, and {@code -Dflotilla.seeds=N} their number.
 */
@Tag("slow")
@Timeout(240)
final class CopyPropertyTest {
  private enum Route {
    JSON_LINES,
    UNDELETE,
    RDB_FILE,
    LIVE_IMPORT,
    LIVE_IMPORT_BY_REDIS_PORT,
    LIVE_EXPORT;

    boolean isLive() {
      return compareTo(LIVE_IMPORT) >= 0;
    }
  }

  private enum Other {
    FLOTILLA,
    REDIS_7,
    REDIS_8_SERVER,
    VALKEY_SERVER,
    KVROCKS;

    /** Returns the program, which an environment variable of the constant's name chooses. */
    String program() {
      String program = this == REDIS_7 ? "redis-server" : System.getenv(name());
      assumeTrue(
          this == REDIS_7 || (program != null && Files.exists(Path.of(program))),
          name() + " names no program");
      return program;
    }
  }

  @TempDir private static Path temp;
  private static CopyRig rig;

  private RandomKeys keys;
  private RespSocket target;
  private Map<String, String> wanted;
  private Map<String, String> before;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    rig = new CopyRig(temp);
  }

  @AfterAll
  static void stop() throws IOException {
    if (rig != null) {
      rig.close();
    }
  }

  private static boolean isSupported(Route route, Other other) {
    return switch (route) {
      case JSON_LINES, UNDELETE -> other == Other.FLOTILLA;
      case RDB_FILE, LIVE_EXPORT -> other != Other.FLOTILLA && other != Other.KVROCKS;
      case LIVE_IMPORT, LIVE_IMPORT_BY_REDIS_PORT -> other != Other.FLOTILLA;
    };
  }

  static List<Arguments> copies() {
    long first = Long.getLong("flotilla.seed", 1);
    List<Arguments> copies = new ArrayList<>();
    for (long seed : LongStream.range(first, first + Long.getLong("flotilla.seeds", 1)).toArray()) {
      for (Route route : Route.values()) {
        Arrays.stream(Other.values())
            .filter(other -> isSupported(route, other))
            .forEach(other -> copies.add(Arguments.of(route, other, seed)));
      }
    }
    return copies;
  }

  @ParameterizedTest(name = "{0} with {1}, -Dflotilla.seed={2}")
  @MethodSource("copies")
  void aCopyDestroysNothingAndClaimsNoMoreThanItDid(Route route, Other other, long seed)
      throws Exception {
    Random random = new Random(new Random(seed).nextLong() + (route.name() + other).hashCode());
    keys =
        new RandomKeys(
            random, other != Other.KVROCKS, other != Other.KVROCKS && other != Other.REDIS_7);
    RespSocket cluster = rig.emptyCluster();
    try (RedisProcess server = other == Other.FLOTILLA ? null : start(other);
        RespSocket outside = server == null ? null : server.connect()) {
      RespSocket source = server == null || route == Route.LIVE_EXPORT ? cluster : outside;
      target = route == Route.LIVE_EXPORT ? outside : cluster;
      boolean overwrites = random.nextBoolean();
      List<String> occupation = fill(source, random.nextInt(4) > 0, overwrites);
      wanted = keys.describe(source);
      String input = save(route, source, server);
      RandomKeys.run(target, occupation);
      before = keys.describe(target);

      Copy copy = new Copy(route, input, server == null ? 0 : server.port, overwrites);
      copy.check(copy.runAndCut(random.nextLong(4_500_000)));
      int exitCode = copy.run();
      copy.check(exitCode);
      assertThat(exitCode).as(copy.output).isEqualTo(copy.mustFail() ? 1 : 0);
      if (!overwrites && !before.isEmpty()) {
        Copy forced = new Copy(route, input, copy.otherPort, /* overwrites= */ true);
        assertThat(forced.run()).as(forced.output).isZero();
        forced.check(0);
      }
      assertThat(keys.describe(target)).containsOnlyKeys(allNames());
      if (route == Route.RDB_FILE) {
        assertAnRdbExportLoads(other);
      }
    } finally {
      rig.stopServers();
    }
  }

  private static RedisProcess start(Other other, String... settings) throws IOException {
    return other == Other.KVROCKS
        ? RedisProcess.kvrocks(other.program(), temp, FreePorts.base())
        : new RedisProcess(other.program(), temp, FreePorts.base(), settings);
  }

  /** Writes the source's keys, and returns the commands that make those of the target. */
  private List<String> fill(RespSocket source, boolean isOccupied, boolean overwrites)
      throws IOException {
    Random random = keys.random();
    List<String> occupation = new ArrayList<>();
    int large = random.nextInt(24);
    for (int i = 0; i < 24; i++) {
      String name = List.of("k", "{tag}", "\u00fe{").get(random.nextInt(3)) + i;
      List<String> value = keys.commands(name, RandomKeys.TYPES.get(i % 6), i == large);
      RandomKeys.run(source, value);
      int choice = i == large && overwrites ? 0 : random.nextInt(3);
      if (choice == 0) {
        occupation.addAll(keys.commands(name, RandomKeys.TYPES.get(random.nextInt(6)), false));
      } else if (choice == 1) {
        occupation.addAll(value);
      }
    }
    occupation.add("SET unrelated 1");
    return isOccupied ? occupation : List.of();
  }

  /** Saves the source for a route that reads a file, and returns the file's name. */
  private static String save(Route route, RespSocket source, RedisProcess server)
      throws IOException {
    Path file = Files.createTempDirectory(temp, "input").resolve("saved");
    switch (route) {
      case JSON_LINES -> Files.write(file, rig.run(0, "export").outBytes());
      case UNDELETE -> rig.run(0, "backup", "create", file.toString());
      case RDB_FILE -> {
        CopyRig.write(source, "SAVE");
        return server.dump.toString();
      }
      default -> {
        return "";
      }
    }
    CopyRig.write(source, "FLUSHALL");
    return file.toString();
  }

  private void assertAnRdbExportLoads(Other other) throws IOException {
    Path folder = Files.createTempDirectory(temp, "export");
    String format =
        other == Other.VALKEY_SERVER ? "valkey" : other == Other.REDIS_7 ? "rdb7" : "rdb";
    Files.write(
        folder.resolve("dump.rdb"), rig.run(0, "export", "redis/", "--format", format).outBytes());
    try (RedisProcess server = start(other, "--dir", folder.toString());
        RespSocket loaded = server.connect()) {
      assertThat(keys.describe(loaded)).isEqualTo(keys.describe(target));
    }
  }

  private Set<String> allNames() {
    Set<String> names = new HashSet<>(before.keySet());
    names.addAll(wanted.keySet());
    return names;
  }

  private final class Copy {
    final Route route;
    final String input;
    final int otherPort;
    final boolean overwrites;
    String output = "";

    Copy(Route route, String input, int otherPort, boolean overwrites) {
      this.route = route;
      this.input = input;
      this.otherPort = otherPort;
      this.overwrites = overwrites;
    }

    /** A live copy refuses any foreign key, and undelete is asked to keep existing keys. */
    boolean mustFail() {
      return !overwrites
          && route != Route.UNDELETE
          && before.keySet().stream()
              .filter(name -> route.isLive() || wanted.containsKey(name))
              .anyMatch(name -> !before.get(name).equals(wanted.get(name)));
    }

    int run() {
      return run("127.0.0.1:" + cutPort(), rig.withCluster());
    }

    private int cutPort() {
      return route == Route.LIVE_IMPORT_BY_REDIS_PORT
          ? rig.port
          : route.isLive() ? otherPort : rig.httpPort;
    }

    /** A live copy would wait for its server for minutes, so it is also interrupted. */
    int runAndCut(long bytes) throws Exception {
      AtomicReference<Thread> thread = new AtomicReference<>();
      Runnable onCut = route.isLive() ? () -> thread.get().interrupt() : () -> {};
      try (CuttingProxy proxy = new CuttingProxy(cutPort(), bytes, onCut)) {
        List<String> cluster =
            route.isLive()
                ? rig.withCluster()
                : List.of("--cluster", "http://" + proxy.address(), "--timeout", "2s");
        FutureTask<Integer> exitCode = new FutureTask<>(() -> run(proxy.address(), cluster));
        thread.set(new Thread(exitCode));
        thread.get().start();
        return exitCode.get();
      }
    }

    private int run(String address, List<String> cluster) {
      String url = "redis://" + address;
      List<String> words =
          new ArrayList<>(
              switch (route) {
                case JSON_LINES, RDB_FILE -> List.of("import", input);
                case UNDELETE -> List.of("undelete", input, "--prefix", "redis/");
                case LIVE_IMPORT -> List.of("import", "--once", "--redis", url);
                case LIVE_IMPORT_BY_REDIS_PORT ->
                    List.of(
                        "import", "--once", "--redis=redis://127.0.0.1:" + otherPort, "--to", url);
                case LIVE_EXPORT -> List.of("export", "--once", "--redis", url);
              });
      words.addAll(overwrites ? List.of("--overwrite") : List.of());
      CommandRun run = new CommandRun();
      int exitCode =
          run.run(Stream.concat(words.stream(), cluster.stream()).toArray(String[]::new));
      output = (words + " => " + exitCode + "\n" + run.out() + run.err()).replace('%', '_');
      return exitCode;
    }

    /** A request that was sent before the cut may be applied while the keys are read. */
    void check(int exitCode) {
      Awaitility.await()
          .pollDelay(Duration.ZERO)
          .atMost(Duration.ofSeconds(20))
          .untilAsserted(() -> check(exitCode, keys.describe(target)));
    }

    private void check(int exitCode, Map<String, String> now) {
      for (String name : allNames()) {
        String old = before.get(name);
        String copied = wanted.getOrDefault(name, old);
        if (old != null && !overwrites) {
          assertThat(now.get(name)).as("%s was kept by %s", name, output).isEqualTo(old);
        } else if (exitCode != 0) {
          assertThat(now.get(name)).as("%s after %s", name, output).isIn(old, copied);
        }
        if (exitCode == 0 && (overwrites || old == null || route != Route.UNDELETE)) {
          assertThat(now.get(name)).as("%s arrived by %s", name, output).isEqualTo(copied);
        }
      }
    }
  }
}
