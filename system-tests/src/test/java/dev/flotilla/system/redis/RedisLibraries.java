package dev.flotilla.system.redis;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.system.cluster.HostTools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;

/** The command lines of the programs in {@code resources/redis}. A missing library skips a test. */
final class RedisLibraries {
  private static final Path PROGRAMS = Path.of("src/test/resources/redis");
  private static final String MISSING = " is missing; .ci/full installs it";

  private RedisLibraries() {}

  static String[] python(String program, Object... arguments) {
    String python = "/usr/bin/python3";
    assumeTrue(HostTools.attempt(python, "-c", "import redis").exit() == 0, "redis-py" + MISSING);
    return line(Stream.of(python, PROGRAMS.resolve(program)), arguments);
  }

  static String[] node(String program, Object... arguments) {
    String usual = System.getProperty("user.home") + "/.cache/flotilla/redis-libraries";
    Path modules =
        Path.of(
            Objects.requireNonNullElse(System.getenv("REDIS_LIBRARIES"), usual), "node_modules");
    assumeTrue(Files.isDirectory(modules), modules + MISSING);
    // It would reconnect for ever, so it ends with the thread that starts it.
    Stream<Object> node =
        Stream.of("setpriv", "--pdeathsig", "KILL", "env", "NODE_PATH=" + modules, "node");
    return line(Stream.concat(node, Stream.of(PROGRAMS.resolve(program))), arguments);
  }

  private static String[] line(Stream<Object> program, Object... arguments) {
    return Stream.concat(program, Stream.of(arguments))
        .map(Object::toString)
        .toArray(String[]::new);
  }
}
