package dev.flotilla.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The Java runtime for the server, which may be newer than that of the tests. */
record ServerJava(Path home) {
  private static final int MIN_VERSION = 25;
  private static final Pattern VERSION = Pattern.compile("(?m)^JAVA_VERSION=\"?(\\d{1,4})");
  private static final Pattern TOOLCHAIN = Pattern.compile("<jdkHome>\\s*([^<]*?)\\s*</jdkHome>");
  private static final String CONTAINER = "With Docker, FlotillaContainer runs the server instead.";

  /** The options of {@code up --single} in the start script. A newer Java may lack some. */
  private static final List<String> OPTIONS =
      List.of(
          "-XX:+IgnoreUnrecognizedVMOptions",
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "-XX:+ExitOnOutOfMemoryError",
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-Xms64m",
          "-Xmx256m",
          "-XX:MaxDirectMemorySize=128m",
          "-Dio.netty.leakDetection.level=disabled",
          "-Dflotilla.memory.caches=32");

  /** Other variables are the application's, such as its cluster's settings or a debugger's port. */
  private static final Pattern INHERITED = Pattern.compile("PATH|LANG|LC_\\w+|LD_LIBRARY_PATH");

  static ServerJava find(Properties properties, Map<String, String> environment) {
    return find(
        properties,
        environment,
        List.of("/usr/lib/jvm", "/opt/java", "/Library/Java/JavaVirtualMachines"));
  }

  /** Returns the first runtime that is new enough. The last argument names folders of runtimes. */
  static ServerJava find(
      Properties properties, Map<String, String> environment, List<String> systemFolders) {
    if (properties.getProperty("os.name", "").startsWith("Windows")) {
      throw new IllegalStateException("Flotilla's server does not run on Windows. " + CONTAINER);
    }
    String chosen = properties.getProperty("flotilla.test.java", "");
    Stream<String> homes =
        chosen.isBlank()
            ? usualHomes(properties, environment, systemFolders)
            : Stream.of(chosen.replaceFirst("/bin/java$", ""));
    return homes
        .flatMap(home -> Stream.of(home, home + "/Contents/Home", home + "/lib/jvm"))
        .map(home -> new ServerJava(Path.of(home).toAbsolutePath()))
        .filter(ServerJava::isUsable)
        .findFirst()
        .orElseThrow(() -> missing(chosen));
  }

  private static IllegalStateException missing(String chosen) {
    return new IllegalStateException(
        "Flotilla's test server needs Java "
            + MIN_VERSION
            + (chosen.isBlank() ? ", and found none" : ", which is not in " + chosen)
            + ". Unpack one from https://adoptium.net into ~/jdk, or name its folder with"
            + " -Dflotilla.test.java=FOLDER. The tests keep their own Java. "
            + CONTAINER);
  }

  private static Stream<String> usualHomes(
      Properties properties, Map<String, String> environment, List<String> systemFolders) {
    String user = properties.getProperty("user.home");
    List<String> homes = new ArrayList<>();
    homes.add(properties.getProperty("java.home"));
    homes.add(environment.getOrDefault("JAVA_HOME", homes.getFirst()));
    for (String file : List.of("toolchains.xml", "discovered-jdk-toolchains-cache.xml")) {
      TOOLCHAIN
          .matcher(read(Path.of(user, ".m2", file)))
          .results()
          .forEach(toolchain -> homes.add(toolchain.group(1)));
    }
    homes.add(user + "/jdk");
    Stream<String> folders =
        Stream.concat(
            Stream.of("/jdk", "/.jdks", "/.sdkman/candidates/java", "/.gradle/jdks")
                .map(user::concat),
            systemFolders.stream());
    return Stream.concat(homes.stream(), folders.flatMap(ServerJava::children));
  }

  private static Stream<String> children(String folder) {
    File[] files = new File(folder).listFiles();
    return files == null ? Stream.empty() : Stream.of(files).map(File::getPath).sorted();
  }

  private static String read(Path file) {
    try {
      return new String(Files.readAllBytes(file), UTF_8);
    } catch (IOException e) {
      return "";
    }
  }

  private boolean isUsable() {
    Matcher version = VERSION.matcher(read(home.resolve("release")));
    return version.find()
        && Integer.parseInt(version.group(1)) >= MIN_VERSION
        && Files.isExecutable(home.resolve("bin/java"));
  }

  /** Returns a text that changes when the runtime is updated. */
  String identity() {
    return home + read(home.resolve("release")) + home.resolve("lib/modules").toFile().length();
  }

  /** Returns a JVM with the server's options and class path, which runs in the jars' folder. */
  ProcessBuilder command(ServerJars jars, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(home.resolve("bin/java").toString());
    command.addAll(OPTIONS);
    command.addAll(List.of("-cp", String.join(File.pathSeparator, jars.names())));
    command.addAll(arguments);
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().keySet().removeIf(name -> !INHERITED.matcher(name).matches());
    return builder.directory(jars.directory().toFile()).redirectErrorStream(true);
  }
}
