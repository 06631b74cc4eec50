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

  /** Uses a redis-py version that retries commands, unlike Debian's. */
  static String[] newerPython(String program, Object... arguments) {
    Path python = installed("REDIS_PY_7", "redis-py-7", "bin/python");
    return line(Stream.of(python, PROGRAMS.resolve(program)), arguments);
  }

  /** Runs a program with Celery 5.6, which recovers from broken connections better than 5.2. */
  static String[] newerCelery(String program, Object... arguments) {
    Path python = installed("CELERY_5_6", "celery", "bin/python");
    return line(Stream.of(python, PROGRAMS.resolve(program)), arguments);
  }

  static String[] sidekiq(String program, Object... arguments) {
    assumeTrue(HostTools.attempt("bash", "-c", "hash sidekiq").exit() == 0, "Sidekiq" + MISSING);
    return line(Stream.of("sidekiq", "-r", PROGRAMS.resolve(program)), arguments);
  }

  /** Puts Lettuce, Redisson and Jedis on the class path. */
  static String[] java(String program, Object... arguments) {
    return javaWith(installed("REDIS_CALLERS", "redis-callers", "lib") + "/*", program, arguments);
  }

  static String[] javaWith(String jars, String program, Object... arguments) {
    Path java = Path.of(System.getProperty("java.home"), "bin", "java");
    return line(
        Stream.of(java, "-XX:TieredStopAtLevel=1", "-cp", jars, PROGRAMS.resolve(program)),
        arguments);
  }

  static String[] laravel(String program, Object... arguments) {
    assumeTrue(Files.exists(Path.of("/usr/share/php/Illuminate/Queue")), "Laravel" + MISSING);
    return line(Stream.of("php", PROGRAMS.resolve(program)), arguments);
  }

  static String[] predis(String program) {
    Path libraries = installed("DEBIAN_UNSTABLE", "debian-unstable", "usr/share/php");
    return line(Stream.of("php", "-d", "include_path=" + libraries, PROGRAMS.resolve(program)));
  }

  /** Compiles a program with go-redis from the files in a folder. */
  static String[] go(Path folder, String... files) {
    Path libraries = installed("DEBIAN_UNSTABLE", "debian-unstable", "usr/share/gocode");
    Path go = installed("GO_TOOLS", "go", "bin/go");
    Path program = folder.resolve("go-program");
    Stream<Object> environment =
        Stream.of("env", "-C", folder, "GO111MODULE=off", "CGO_ENABLED=0", "GOPATH=" + libraries);
    HostTools.run(
        line(Stream.concat(environment, Stream.of(go, "build", "-o", program)), (Object[]) files));
    return line(Stream.of(program));
  }

  static String[] node(String program, Object... arguments) {
    Path modules = installed("REDIS_LIBRARIES", "redis-libraries", "node_modules");
    // The program would reconnect forever, so kill it when the thread that started it exits.
    Stream<Object> node =
        Stream.of("setpriv", "--pdeathsig", "KILL", "env", "NODE_PATH=" + modules, "node");
    return line(Stream.concat(node, Stream.of(PROGRAMS.resolve(program))), arguments);
  }

  /**
   * Resolves a file in the tool's directory, which the environment variable names and which
   * defaults to the cache.
   */
  private static Path installed(String variable, String tool, String file) {
    String usual = System.getProperty("user.home") + "/.cache/flotilla/" + tool;
    Path path = Path.of(Objects.requireNonNullElse(System.getenv(variable), usual), file);
    assumeTrue(Files.exists(path), path + MISSING);
    return path;
  }

  private static String[] line(Stream<Object> program, Object... arguments) {
    return Stream.concat(program, Stream.of(arguments))
        .map(Object::toString)
        .toArray(String[]::new);
  }
}
