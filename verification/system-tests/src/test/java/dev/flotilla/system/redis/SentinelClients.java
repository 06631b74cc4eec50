package dev.flotilla.system.redis;

import static dev.flotilla.system.machines.ThreeMachines.REDIS_PORT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the programs of {@code resources/sentinel}. Their settings are the code blocks of the
 * manual, in which only the addresses are replaced. No program is ever restarted.
 *
 * <p>Each library repeatedly takes the time in milliseconds as a mark. It adds the mark to the set
 * {@code written:LIBRARY}, publishes it to its own subscriber, and enqueues it for its own blocked
 * worker. Each success prints {@code LIBRARY wrote|heard|took MARK TIME}. Spring, go-redis and
 * Predis do not publish, and BullMQ and Celery only enqueue. BullMQ keeps its jobs, so they count
 * as its writes.
 */
final class SentinelClients implements AutoCloseable {
  private static final Path PAGE = Checkout.ROOT.resolve("docs/reference/sentinel-libraries.md");
  private static final Path PROGRAMS = Path.of("src/test/resources/sentinel");

  /** A code block whose first line is a comment with the name of its file. */
  private static final Pattern SETTINGS =
      Pattern.compile("(?ms)^```\\w+\\n(?:#|//) (\\S+)\\n(.*?)^```$");

  private static final Pattern KEYTOOL = Pattern.compile("`(keytool .*?)`");
  private static final Pattern SUCCESS = Pattern.compile("(\\S+) (wrote|heard|took) (\\d+) (\\d+)");
  private static final List<String> ALL_ACTIONS = List.of("wrote", "heard", "took");

  record Success(String library, String action, long mark, long time) {}

  private final Path folder;
  private final SentinelServers servers;
  private final List<LibraryProgram> programs = new ArrayList<>();
  private final List<String> expectedActions = new ArrayList<>();

  SentinelClients(Path parent, SentinelServers servers) throws IOException {
    this.folder = Files.createDirectory(parent.resolve("clients"));
    this.servers = servers;
    HostTools.run("cp", "-r", PROGRAMS + "/.", servers.caFile().toString(), folder.toString());
    String subnet = servers.network().address(1).replaceFirst("1$", "");
    String page = Files.readString(PAGE).replace("10.0.0.", subnet);
    for (MatchResult block : SETTINGS.matcher(page).results().toList()) {
      Files.writeString(folder.resolve(block.group(1)), block.group(2));
    }
    String keytool = KEYTOOL.matcher(page).results().findFirst().orElseThrow().group(1);
    String javaHome = System.getProperty("java.home");
    HostTools.run(inFolder("bash", "-c", "\"$0\"/bin/" + keytool, javaHome));
  }

  void startAll() {
    String node = file("callers.cjs");
    String python = file("callers.py");
    start(ALL_ACTIONS, RedisLibraries.node(node, "ioredis"), "ioredis");
    start(List.of("wrote", "took"), RedisLibraries.node(node, "bullmq"), "bullmq");
    start(ALL_ACTIONS, RedisLibraries.node(node, "node-redis"), "node-redis");
    start(ALL_ACTIONS, RedisLibraries.newerCelery(python, "callers"), "redis-py");
    start(List.of("took"), RedisLibraries.newerCelery(python, "worker"), "celery");
    start(ALL_ACTIONS, RedisLibraries.sidekiq(file("callers.rb"), "-c", 2), "sidekiq");
    String[] java = RedisLibraries.java(file("SentinelCallers.java"));
    start(ALL_ACTIONS, java, "lettuce", "jedis", "redisson");
    expectedActions.addAll(List.of("spring wrote", "spring took")); // in the same JVM
    start(
        List.of("wrote", "took"),
        RedisLibraries.go(folder, "callers.go", "settings.go"),
        "go-redis");
    start(List.of("wrote", "took"), RedisLibraries.predis(file("callers.php")), "predis");
  }

  /** Starts one ioredis, which writes again 10 ms after each reply. */
  void startWriter() {
    start(List.of("wrote"), RedisLibraries.node(file("callers.cjs"), "writer"), "ioredis");
  }

  private void start(List<String> actions, String[] command, String... libraries) {
    String name = String.join("+", libraries);
    programs.add(new LibraryProgram(folder, name, List.of(libraries), inFolder(command)));
    programs.getLast().start();
    for (String library : libraries) {
      actions.forEach(action -> expectedActions.add(library + " " + action));
    }
    // Programs that start together can take longer to load than their timeouts allow.
    awaitWorkSince(0, "the start of " + name);
  }

  private String file(String name) {
    return folder.resolve(name).toString();
  }

  private String[] inFolder(String... command) {
    // Linux divides CPU time among sessions, so give each client its own session, like each server.
    Stream<String> prefix =
        Stream.of("setsid", "env", "-C", folder.toString(), "TOKEN=" + servers.token());
    return Stream.concat(prefix, Stream.of(command)).toArray(String[]::new);
  }

  /**
   * Waits until every writer, subscriber and worker has handled a mark that is later than this
   * call. Returns how many milliseconds each library needed.
   */
  Map<String, Long> awaitWork(String situation) {
    long start = System.currentTimeMillis();
    awaitWorkSince(start, situation);
    Map<String, Long> millis = new TreeMap<>();
    firstSuccessesSince(start)
        .values()
        .forEach(first -> millis.merge(first.library(), first.time() - start, Math::max));
    return millis;
  }

  private void awaitWorkSince(long start, String situation) {
    SentinelServers.await(situation + ", with logs in " + folder)
        .failFast(() ->
            assertThat(programs)
                .filteredOn(program -> !program.isAlive())
                .extracting(LibraryProgram::lastWords)
                .as(situation)
                .isEmpty())
        .untilAsserted(
            () -> assertThat(firstSuccessesSince(start).keySet()).containsAll(expectedActions));
  }

  private Map<String, Success> firstSuccessesSince(long start) {
    Map<String, Success> first = new TreeMap<>();
    successes()
        .filter(success -> success.mark() > start)
        .forEach(success -> first.putIfAbsent(success.library() + " " + success.action(), success));
    return first;
  }

  private Stream<Success> successes() {
    return programs.stream()
        .flatMap(LibraryProgram::lines)
        .map(SUCCESS::matcher)
        .filter(Matcher::matches)
        .map(line ->
            new Success(
                line.group(1),
                line.group(2),
                Long.parseLong(line.group(3)),
                Long.parseLong(line.group(4))));
  }

  List<Success> acknowledgedWrites() {
    return successes().filter(success -> success.action().equals("wrote")).toList();
  }

  /** The acknowledged writes that the master does not have. */
  List<Success> lostWrites() {
    int master = servers.master();
    List<Success> lost = new ArrayList<>();
    acknowledgedWrites().stream()
        .collect(Collectors.groupingBy(Success::library))
        .forEach((library, writes) -> {
          Set<String> stored = storedMarks(master, library);
          writes.stream().filter(write -> !stored.contains("" + write.mark())).forEach(lost::add);
        });
    return lost;
  }

  private Set<String> storedMarks(int master, String library) {
    String jobs = "bull:jobs:mark";
    String command =
        library.equals("bullmq") ? "KEYS " + jobs + "*" : "SMEMBERS written:" + library;
    return servers.call(master, REDIS_PORT, command).stream()
        .map(line -> line.replace(jobs, ""))
        .collect(Collectors.toSet());
  }

  @Override
  public void close() {
    programs.forEach(LibraryProgram::close);
  }
}
