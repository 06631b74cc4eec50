package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Runs the client programs in {@code resources/redis/faults} against one port, and reports how a
 * fault has affected them.
 *
 * <p>Each library logs in with its name as the password. It subscribes to {@code news}, and has a
 * writer for each of three kinds: single commands ({@code lone}), pipelines and MULTI. A writer
 * works in rounds, and pushes to the lists {@code LIBRARY:KIND:N} of database 1. The programs print
 * these lines:
 *
 * <pre>
 * LIBRARY heard MESSAGE
 * LIBRARY done KIND ROUND COMMANDS
 * LIBRARY failed KIND ROUND ERROR
 * LIBRARY refused KIND ROUND ERROR    the first reply of a go-redis attempt other than the last
 * LIBRARY unanswered KIND ROUND       the library's own timeout has passed
 * </pre>
 *
 * Celery does not push to these lists. Its kinds are {@code task} and {@code ping}.
 */
final class FaultedLibraries implements AutoCloseable {
  /** The password of the test itself. */
  static final String OPERATOR = "operator";

  private static final String CELERY = "celery";
  private static final List<String> NODE = List.of("ioredis-5", "ioredis-6", "node-redis");
  private static final List<String> JAVA = List.of("lettuce", "redisson", "jedis");
  private static final List<String> PYTHON = List.of("redis-py-4", "redis-py-7", "go-redis");

  /** The passwords of the rate-limited programs. */
  static final List<String> CALLERS = Stream.of(NODE, JAVA, PYTHON).flatMap(List::stream).toList();

  /**
   * The passwords without a rate limit. Celery's worker exits when a plain command is rejected, as
   * the manual warns.
   */
  static final List<String> UNLIMITED = List.of(OPERATOR, "celery-producer", "celery-worker");

  private static final int LISTS = 20;
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final Pattern ROUND =
      Pattern.compile("(\\S+) (done|failed|refused|unanswered) (\\w+) (\\d+) ?(.*)");
  private static final Pattern MARK = Pattern.compile("\\d+\\.\\d+");

  private final int port;
  private final List<LibraryProgram> programs = new ArrayList<>();
  private final Set<String> knownFaults = new HashSet<>();
  private int messages;

  FaultedLibraries(Path folder, int port) throws IOException {
    this.port = port;
    Files.createDirectories(folder);
    for (String name : NODE) {
      add(folder, name, RedisLibraries.node("faults/callers.cjs", port, name));
    }
    add(folder, "redis-py-4", RedisLibraries.python("faults/redis_py.py", port, "redis-py-4"));
    add(folder, "redis-py-7", RedisLibraries.newerPython("faults/redis_py.py", port, "redis-py-7"));
    add(folder, "go-redis", RedisLibraries.python("faults/go_redis.py", port, "go-redis"));
    programs.add(
        new LibraryProgram(folder, "java", JAVA, RedisLibraries.java("faults/Callers.java", port)));
    for (String role : List.of("worker", "producer")) {
      String[] command = RedisLibraries.python("faults/celery_app.py", port, role);
      programs.add(new LibraryProgram(folder, "celery-" + role, List.of(CELERY), command));
    }
  }

  private void add(Path folder, String library, String[] command) {
    programs.add(new LibraryProgram(folder, library, List.of(library), command));
  }

  /** Starts any program that is not running, and waits until every library works. */
  void start() throws IOException {
    for (LibraryProgram program : programs) {
      // After an earlier test, a subscriber may have stopped receiving messages.
      if (!program.isAlive() || program.libraries().stream().anyMatch(this::missedLastMessage)) {
        program.close();
        program.start();
      }
    }
    assertThat(awaitWork()).as("before the fault").isEmpty();
  }

  private boolean missedLastMessage(String library) {
    return !library.equals(CELERY) && count(library + " heard " + messages + ".") == 0;
  }

  /** Waits until every library works again, and returns the problems not reported before. */
  List<String> harm() throws IOException {
    List<String> harm = awaitWork();
    for (Map.Entry<String, WriterReport> writer : reports().entrySet()) {
      writer.getValue().faults(lists(writer.getKey())).stream()
          .map(fault -> writer.getKey() + " " + fault)
          .filter(knownFaults::add)
          .forEach(harm::add);
    }
    return harm;
  }

  /**
   * Returns the writers, such as {@code lettuce:multi}, that duplicated a command after a
   * client-side timeout.
   */
  Set<String> repeatersAfterSilence() throws IOException {
    Set<String> repeaters = new TreeSet<>();
    for (Map.Entry<String, WriterReport> writer : reports().entrySet()) {
      if (writer.getValue().repeatedAfterSilence(lists(writer.getKey()))) {
        repeaters.add(writer.getKey());
      }
    }
    return repeaters;
  }

  /** Counts the output lines with this prefix. */
  long count(String start) {
    return count(lines().toList(), start);
  }

  /** Runs a command as the operator. */
  String call(String command) throws IOException {
    try (RespSocket socket = logIn()) {
      return socket.call(command);
    }
  }

  private RespSocket logIn() throws IOException {
    RespSocket socket = new RespSocket(new Socket(), port);
    socket.call("AUTH default " + OPERATOR);
    socket.call("SELECT 1");
    return socket;
  }

  private Stream<String> lines() {
    return programs.stream().flatMap(LibraryProgram::lines);
  }

  /**
   * Waits until every library makes progress. Returns messages about programs that have exited and
   * expected lines that never appeared.
   */
  private List<String> awaitWork() {
    String message = ++messages + ".";
    Map<String, Long> before = new TreeMap<>();
    List<String> lines = lines().toList();
    programs.stream()
        .flatMap(program -> program.libraries().stream())
        .flatMap(library -> signsOfLife(library, message))
        .forEach(sign -> before.put(sign, count(lines, sign)));
    List<String> harm = new ArrayList<>();
    try {
      Awaitility.await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofMillis(500))
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(
              () -> call("PUBLISH news " + message).startsWith(":") && missing(before).isEmpty());
    } catch (ConditionTimeoutException e) {
      harm.add("nobody has printed " + missing(before));
    }
    ended().map(LibraryProgram::lastWords).forEach(harm::add);
    return harm;
  }

  private static Stream<String> signsOfLife(String library, String message) {
    Stream<String> signs =
        library.equals(CELERY)
            ? Stream.of("done task", "done ping")
            : Stream.of("heard " + message, "done lone", "done pipeline", "done multi");
    return signs.map(sign -> library + " " + sign);
  }

  private List<String> missing(Map<String, Long> before) {
    Set<String> gone =
        ended().flatMap(program -> program.libraries().stream()).collect(Collectors.toSet());
    List<String> lines = lines().toList();
    // The first new line may be about a round from before the fault's end.
    return before.keySet().stream()
        .filter(sign -> !gone.contains(sign.substring(0, sign.indexOf(' '))))
        .filter(sign -> count(lines, sign) < before.get(sign) + 2)
        .toList();
  }

  private static long count(List<String> lines, String start) {
    return lines.stream().filter(line -> line.startsWith(start)).count();
  }

  private Stream<LibraryProgram> ended() {
    return programs.stream().filter(program -> !program.isAlive());
  }

  private Map<String, WriterReport> reports() {
    Map<String, WriterReport> reports = new TreeMap<>();
    lines()
        .map(ROUND::matcher)
        .filter(Matcher::matches)
        .filter(line -> !line.group(1).equals(CELERY))
        .forEach(line ->
            reports
                .computeIfAbsent(line.group(1) + ":" + line.group(3), _ -> new WriterReport())
                .add(line.group(2), Long.parseLong(line.group(4)), line.group(5)));
    return reports;
  }

  private List<List<String>> lists(String writer) throws IOException {
    List<List<String>> lists = new ArrayList<>();
    try (RespSocket socket = logIn()) {
      for (int i = 0; i < LISTS; i++) {
        socket.write(RespSocket.command("LRANGE", writer + ":" + i, "0", "-1"));
      }
      for (int i = 0; i < LISTS; i++) {
        String reply = socket.read();
        assertThat(reply).startsWith("*");
        lists.add(MARK.matcher(reply).results().map(MatchResult::group).toList());
      }
    }
    return lists;
  }

  @Override
  public void close() {
    programs.forEach(LibraryProgram::close);
  }
}
