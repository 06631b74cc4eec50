package dev.flotilla.bench.server;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Paths, ports and JVM options for a benchmark on this machine.
 *
 * @param root the source tree from which the benchmark runner and the systems that Flotilla is
 *     compared with are built
 * @param checkout the Flotilla checkout that is measured
 * @param basePort the base of all ports. Other systems and Flotilla's HTTP use ports from {@code
 *     basePort + 100}. Flotilla's gRPC ports keep their default distance below its HTTP port, and
 *     so start at {@code basePort - 779}
 */
public record BenchEnvironment(Path root, Path checkout, int basePort) {
  /** The heap size of each server JVM, in the syntax of {@code -Xmx}. */
  public static final String SERVER_HEAP = "512m";

  /** The JDK that runs every JVM. */
  private static final Path JAVA_HOME = Path.of(System.getProperty("java.home", ""));

  private static final String CLIENT_HEAP = "1g";

  /** JVM options required by the various versions of Netty, protobuf and RocksDB. */
  private static final List<String> COMMON_JVM_OPTIONS =
      List.of(
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "--add-opens=java.base/java.nio=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
          "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn");

  // Name prefixes of the load generator's jars, which every client needs.
  private static final List<String> CLIENT_JARS =
      List.of("flotilla-bench-", "HdrHistogram-", "jackson-", "picocli-", "jspecify-");

  /**
   * Returns the JVM command for another system's server. The command selects G1, which gives RheaKV
   * more throughput than the serial and parallel collectors.
   */
  public List<String> serverJvm(String classPath) {
    return jvm(SERVER_HEAP, classPath, "-XX:+UseTransparentHugePages", "-XX:+UseG1GC");
  }

  /**
   * Returns the JVM command for a load generator. The command selects the serial collector, because
   * the servers share the cores.
   */
  public List<String> clientJvm(String classPath) {
    return jvm(CLIENT_HEAP, classPath, "-XX:+UseSerialGC");
  }

  /**
   * Returns a mutable command line, to which the caller appends the main class and its arguments.
   */
  private static List<String> jvm(String heap, String classPath, String... options) {
    List<String> command = new ArrayList<>(List.of(JAVA_HOME.resolve("bin/java").toString()));
    command.addAll(List.of(options));
    command.addAll(COMMON_JVM_OPTIONS);
    command.addAll(List.of("-Xms" + heap, "-Xmx" + heap, "-cp", classPath));
    return command;
  }

  /** Returns a mutable command line that runs the checkout's {@code flotilla} script. */
  public List<String> flotilla(String... arguments) {
    List<String> command = new ArrayList<>(List.of(checkout.resolve("flotilla").toString()));
    command.addAll(List.of(arguments));
    return command;
  }

  /** Returns the class path of Flotilla's jars. */
  public String flotillaClassPath() {
    return lib() + "/*";
  }

  /**
   * Returns the class path of a separately built system plus the load generator. Flotilla's other
   * libraries are excluded, because their versions would conflict.
   */
  public String classPathOf(String name) throws IOException {
    Path target = buildDirectoryOf(name);
    List<String> entries = new ArrayList<>();
    entries.add(target.resolve("classes").toString());
    entries.add(target.resolve("lib") + "/*");
    try (Stream<Path> jars = Files.list(lib())) {
      jars.filter(jar -> CLIENT_JARS.stream().anyMatch(jar.getFileName().toString()::startsWith))
          .map(Path::toString)
          .sorted()
          .forEach(entries::add);
    }
    return String.join(":", entries);
  }

  /**
   * Returns the version in the file name of one of a system's jars.
   *
   * @throws IOException if the system has not been built
   */
  public String versionOf(String name, String artifact) throws IOException {
    // Requires a digit, because this name may be a prefix of another artifact's name.
    Pattern jar = Pattern.compile(Pattern.quote(artifact) + "-([0-9].*)\\.jar");
    Path jars = buildDirectoryOf(name).resolve("lib");
    if (Files.isDirectory(jars)) {
      try (Stream<Path> files = Files.list(jars)) {
        for (Path file : files.toList()) {
          Matcher matcher = jar.matcher(file.getFileName().toString());
          if (matcher.matches()) {
            return matcher.group(1);
          }
        }
      }
    }
    throw new IOException("bench/compare/" + name + " is not built; bench/run builds it");
  }

  /** Loads a separately built client into this JVM, and passes the addresses to its constructor. */
  public <T> T connect(String name, String className, Class<T> type, List<String> addresses)
      throws IOException {
    Path target = buildDirectoryOf(name);
    List<URL> classPath = new ArrayList<>(List.of(target.resolve("classes").toUri().toURL()));
    try (Stream<Path> jars = Files.list(target.resolve("lib"))) {
      for (Path jar : jars.toList()) {
        classPath.add(jar.toUri().toURL());
      }
    }
    try {
      return new URLClassLoader(classPath.toArray(URL[]::new), type.getClassLoader())
          .loadClass(className)
          .asSubclass(type)
          .getConstructor(List.class)
          .newInstance(addresses);
    } catch (ReflectiveOperationException e) {
      throw new IOException(
          "the client of "
              + name
              + " has not started: "
              + (e.getCause() == null ? e : e.getCause()),
          e);
    }
  }

  /** Returns the Maven build directory of a separately built system. */
  public Path buildDirectoryOf(String name) {
    return root.resolve("bench/compare").resolve(name).resolve("target");
  }

  private Path lib() {
    return root.resolve("bench/target/flotilla/lib");
  }
}
