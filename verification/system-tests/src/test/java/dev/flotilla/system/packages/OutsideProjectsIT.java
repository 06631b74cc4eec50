package dev.flotilla.system.packages;

import static dev.flotilla.system.packages.Workplace.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.SmallCluster;
import io.micrometer.common.KeyValue;
import io.micrometer.core.instrument.Metrics;
import java.io.File;
import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;

/**
 * Tests external programs that use the client and the starter from this build's Maven repository.
 * By default, the oldest and the newest Spring Boot run on the JDK 21 in JAVA_21_HOME. {@code
 * -Dflotilla.matrix} runs every supported version on both that JDK and the current one, and {@code
 * -Dflotilla.matrix=4.0.0,4.2.1} runs the listed versions.
 */
final class OutsideProjectsIT {
  private static final Path PROJECT = PublishedJars.PROGRAMS;
  private static final Path THIS_JAVA = Path.of(System.getProperty("java.home"));
  private static final Pattern PROGRAM =
      Pattern.compile("## From Java\n.*?```java\n(.*?)```", Pattern.DOTALL);
  private static final String PROGRAM_OUTPUT = "ordered\nshipped\n";
  private static final String CONNECT = "FlotillaClient.connect(\"127.0.0.1:7001\")";

  @TempDir private static Path temp;
  private static SmallCluster cluster;

  /** A cluster without access control, for programs that call the nodes. */
  private static SmallCluster open;

  private static String version;

  /** A token that is restricted to the prefix shop/. */
  private static String token;

  @BeforeAll
  static void start() throws IOException {
    version = PublishedJars.version();
    cluster = new SmallCluster(Files.createDirectory(temp.resolve("cluster")));
    open = new SmallCluster(Files.createDirectory(temp.resolve("open")));
    token = addAnn(temp, "--cluster " + cluster.balancer);
    awaitToken(FlotillaClient.builder(cluster.balancer).token(token));
  }

  private static void awaitToken(FlotillaClientBuilder asAnn) {
    Awaitility.await("the balancer knows the token")
        .atMost(Workplace.TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(() -> {
          try (FlotillaClient ann = asAnn.connect()) {
            ann.put("shop/open", "yes");
          }
        });
  }

  @AfterAll
  static void stop() {
    cluster.close();
    open.close();
  }

  /**
   * Runs the program verbatim, connected directly to the nodes, on the Java version that prints the
   * most warnings.
   */
  @Test
  void theReadmesProgramNeedsTwoJarsAndPrintsNoWarning(@TempDir Path folder) throws Exception {
    Files.writeString(
        folder.resolve("Example.java"), readmesProgram().replace("127.0.0.1:7001", open.node));

    Workplace.Result result =
        new Workplace(folder, Map.of())
            .run(
                THIS_JAVA.resolve("bin/java"),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                twoJars(),
                "Example.java");

    assertThat(result.out()).isEqualTo(PROGRAM_OUTPUT);
    assertThat(result.err()).isEmpty();
  }

  @Test
  void theProgramOfTheUpgradeTestsRunsWithThePublishedJar(@TempDir Path folder) throws Exception {
    Workplace.Result result =
        new Workplace(folder, Map.of())
            .run(
                "sh",
                "-c",
                "printf 'progress\\nlist\\nwatch\\nstop\\n' | \"$0\" \"$@\"",
                THIS_JAVA.resolve("bin/java"),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                twoJars(),
                PROJECT.resolveSibling("upgrade/Application.java"),
                "old/",
                open.node);

    assertThat(result.out()).matches("progress: ok\nlist: 40\nwatch: .*old/.*\nstop: ok\n");
    assertThat(result.err()).isEmpty();
  }

  /** The programs are not compiled again, so their class files must link against the new jar. */
  @Test
  void programsCompiledAgainstThePreviousReleaseRunWithTheNewJar(@TempDir Path folder)
      throws Exception {
    Workplace project = new Workplace(folder, Map.of());
    project.run(
        THIS_JAVA.resolve("bin/javac"),
        "-J-XX:TieredStopAtLevel=1",
        "-proc:none",
        "-cp",
        Release.previous().classPath(),
        "-d",
        "classes",
        PROJECT.resolveSibling("upgrade/EveryOperation.java"),
        PROJECT.resolve("Transfer.java"));

    assertThat(runCompiled(project, "EveryOperation", "check compiled/\nnumbered compiled\n"))
        .startsWith("check compiled/: ok\nnumbered compiled: ok [");
    assertThat(runCompiled(project, "Transfer", "")).isEqualTo("10 = 7 + 3\n");
  }

  private static String runCompiled(Workplace project, String program, String input)
      throws Exception {
    try (Workplace.Running running =
        project.start(
            THIS_JAVA.resolve("bin/java"),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            "classes" + File.pathSeparator + twoJars(),
            program,
            open.node)) {
      running.process().outputWriter().append(input).close();
      Workplace.Result result = running.await();
      assertThat(result.exitCode()).as("%s: %s", program, result).isZero();
      return result.out();
    }
  }

  /** The jar shades gRPC and Netty, which load their TLS components by name. */
  @Test
  void theSameJarsLogInWithATokenAndWithCertificates(@TempDir Path folder) throws Exception {
    try (SmallCluster secured = SmallCluster.secured(folder, "user/ann", "client/shop")) {
      Path tls = folder.resolve("tls");
      String secret =
          addAnn(folder, "--cluster " + secured.balancer + " --cert " + tls.resolve("admin.crt"));
      awaitToken(FlotillaClient.builder(secured.balancer).tls(tls.resolve("ca.crt")).token(secret));

      Workplace.Result result =
          new Workplace(folder, Map.of())
              .run(
                  THIS_JAVA.resolve("bin/java"),
                  "-XX:TieredStopAtLevel=1",
                  "-cp",
                  twoJars(),
                  PROJECT.resolve("WithTls.java"),
                  tls,
                  secured.node,
                  secured.balancer,
                  secret);

      String refused =
          "permission denied: the key 'bank/balance' is outside the prefixes that ann may write";
      assertThat(result.out().lines())
          .containsExactly("token: " + refused, "user: " + refused, "node: all keys");
      assertThat(result.err()).isEmpty();
    }
  }

  /**
   * Runs with and without Micrometer on the class path, which the client's module does not read by
   * default.
   */
  @Test
  void aModuleThatRequiresOnlyTheClientRuns(@TempDir Path folder) throws Exception {
    Files.writeString(
        folder.resolve("module-info.java"), "module shop { requires dev.flotilla.client; }");
    Files.writeString(
        folder.resolve("Example.java"),
        "package shop;\n"
            + readmesProgram()
                .replace("127.0.0.1:7001", open.node)
                .replace("void main()", "class Example { void main()")
            + "}");
    Workplace project = new Workplace(folder, Map.of());
    project.run(
        THIS_JAVA.resolve("bin/javac"),
        "-J-XX:TieredStopAtLevel=1",
        "--module-path=" + twoJars(),
        "-d",
        "classes",
        "module-info.java",
        "Example.java");

    String micrometer = jarOf(Metrics.class) + File.pathSeparator + jarOf(KeyValue.class);
    for (String option : List.of("--limit-modules=shop", "--class-path=" + micrometer)) {
      Workplace.Result result =
          project.run(
              THIS_JAVA.resolve("bin/java"),
              "-XX:TieredStopAtLevel=1",
              option,
              "--module-path=classes" + File.pathSeparator + twoJars(),
              "--module=shop/shop.Example");

      assertThat(result.out()).isEqualTo(PROGRAM_OUTPUT);
      assertThat(result.err()).isEmpty();
    }
  }

  @Test
  void theModuleOffersEveryServiceOfTheJar() throws IOException {
    ModuleDescriptor module =
        ModuleFinder.of(clientJar()).find("dev.flotilla.client").orElseThrow().descriptor();
    Map<String, Set<String>> listed = new TreeMap<>();
    try (FileSystem jar = FileSystems.newFileSystem(clientJar());
        Stream<Path> files = Files.list(jar.getPath("META-INF/services"))) {
      for (Path file : files.toList()) {
        listed.put(file.getFileName().toString(), Set.copyOf(Files.readAllLines(file)));
      }
    }

    assertThat(module.uses()).isEqualTo(listed.keySet());
    assertThat(module.provides())
        .hasSameSizeAs(listed.keySet())
        .allSatisfy(service ->
            assertThat(service.providers()).hasSameElementsAs(listed.get(service.service())));
  }

  @Test
  void everyLibraryInTheJarHasItsNotice() throws IOException {
    try (FileSystem jar = FileSystems.newFileSystem(clientJar())) {
      String libraries =
          Pattern.compile("(?m)^  ([a-z0-9.]+)  ")
              .matcher(Files.readString(jar.getPath("META-INF/THIRD-PARTY.txt")))
              .results()
              .map(line -> Pattern.quote(line.group(1)))
              .collect(Collectors.joining("|"));
      // A library may itself have shaded another library.
      String named =
          "dev\\.flotilla\\.shaded\\.(common|proto|%s)(\\.(?!shaded|thirdparty|repackaged|org\\b|com\\b)\\w+)*"
              .formatted(libraries);

      assertThat(ModuleFinder.of(clientJar()).findAll().iterator().next().descriptor().packages())
          .filteredOn(name -> !name.matches("dev\\.flotilla\\.(?!shaded).*"))
          .isNotEmpty()
          .allMatch(name -> name.matches(named), "named in THIRD-PARTY.txt");
      assertThat(Files.readString(jar.getPath("META-INF/notices/netty/NOTICE.txt")))
          .contains("The Netty Project", "JCTools");
    }
  }

  private static Path clientJar() throws IOException {
    return PublishedJars.jar("flotilla-client");
  }

  private static Path jarOf(Class<?> type) throws URISyntaxException {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  private static String twoJars() throws IOException, URISyntaxException {
    return clientJar() + File.pathSeparator + jarOf(Logger.class);
  }

  @ParameterizedTest
  @MethodSource("dev.flotilla.system.packages.PublishedJars#boots")
  void aSpringBootApplicationWorksWithinItsPrefix(String boot, @TempDir Path folder)
      throws Exception {
    Path java21 = PublishedJars.java21();
    Workplace project =
        new Workplace(folder, Map.of("MAVEN_OPTS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"));
    String classPath = resolve(project, boot);
    assertThat(classPath.split(File.pathSeparator, -1))
        .extracting(jar -> Path.of(jar).getFileName().toString())
        .contains("spring-boot-" + boot + ".jar")
        .filteredOn(jar -> jar.matches("(flotilla|netty|grpc|protobuf|guava|caffeine).*"))
        .containsExactlyInAnyOrder(
            "flotilla-client-" + version + ".jar",
            "flotilla-spring-boot-starter-" + version + ".jar");

    runShop(project, java21, classPath, "shop/" + boot + "/21/");
    if (System.getProperty("flotilla.matrix") != null) {
      runShop(project, THIS_JAVA, classPath, "shop/" + boot + "/25/");
    }
  }

  private static void runShop(Workplace project, Path java, String classPath, String prefix)
      throws Exception {
    Path classes = Files.createTempDirectory(project.folder(), "classes");
    Files.writeString(project.folder().resolve("Example.java"), readmesProgramBelow(prefix));
    project.run(
        java.resolve("bin/javac"),
        "-J-XX:TieredStopAtLevel=1",
        "-parameters",
        "-proc:none",
        "-cp",
        classPath,
        "-d",
        classes,
        "Example.java",
        PROJECT.resolve("Shop.java"));

    Workplace.Result result =
        project.run(
            java.resolve("bin/java"),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-cp",
            classes + File.pathSeparator + classPath,
            "shop.Shop",
            "--server.address=127.0.0.1",
            "--server.port=0",
            "--spring.security.user.password=secret",
            "--spring.main.banner-mode=off",
            "--logging.level.root=warn",
            "--management.endpoint.health.show-components=always",
            "--flotilla.addresses=" + cluster.balancer,
            "--flotilla.token=" + token,
            "--flotilla.key-prefix=" + prefix,
            "--flotilla.timeout=1m",
            "--flotilla.connect-timeout=1m",
            "--flotilla.health-timeout=1m");

    assertThat(result.out().lines())
        .as("%s: %s", prefix, result)
        .containsSubsequence(
            "ordered",
            "shipped",
            "prices: 1 1",
            "cache entries: 1",
            "reports while locked: 0",
            "reports afterwards: 1",
            "visits: 1 2",
            "visits without the stored session: 1",
            "health: {\"status\":\"UP\"}",
            "a missing page, signed out: 302",
            "a missing page, signed in: 404",
            "an asynchronous answer: done")
        .anyMatch(line -> line.matches("refused: .*bank/balance.* outside the prefixes.*"));
    assertThat(result.err()).as(prefix).isEmpty();
  }

  /** Returns the project's class path as resolved by Maven. */
  private static String resolve(Workplace project, String boot) throws Exception {
    PublishedJars.maven(
        project,
        Files.readString(PROJECT.resolve("pom.xml"))
            .replace("@BOOT@", boot)
            .replace("@VERSION@", version)
            .replace("@WEB@", boot.startsWith("3.") ? "web" : "webmvc"),
        "-Dmdep.outputFile=class-path",
        "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath");
    return Files.readString(project.folder().resolve("class-path"));
  }

  private static String readmesProgram() throws IOException {
    Matcher program = PROGRAM.matcher(Files.readString(CHECKOUT.resolve("README.md")));
    assertThat(program.find()).isTrue();
    assertThat(program.group(1)).contains(CONNECT);
    return program.group(1);
  }

  /**
   * Returns the README's program, adapted to Java 21, the token and a key prefix that the token may
   * use.
   */
  private static String readmesProgramBelow(String prefix) throws IOException {
    String connect =
        "FlotillaClient.builder(\"%s\").token(\"%s\").connect()".formatted(cluster.balancer, token);
    return readmesProgram()
            .replace(CONNECT, connect)
            .replaceAll("\\.(store|add|shardedLock)\\(\"", "$0" + prefix)
            .replace("IO.println", "System.out.println")
            .replace("void main()", "public class Example { public static void run()")
        + "}";
  }

  /**
   * Enables access control and returns the token of a user who may read and write the prefix shop/
   * and the README's queue.
   */
  private static String addAnn(Path folder, String options) throws IOException {
    Path root =
        Files.writeString(folder.resolve("root.token"), tokenIn(access("enable " + options)));
    String asRoot = options + " --token-file " + root;
    access("grant shop --read shop/ --write shop/ " + asRoot);
    access("grant shop --read jobs/shipping/ --write jobs/shipping/ " + asRoot);
    return tokenIn(access("add-user ann --role shop " + asRoot));
  }

  private static String access(String arguments) {
    CommandRun run = new CommandRun();
    assertThat(run.run(("access " + arguments + " --timeout 1m").split(" ", -1)))
        .as(run::err)
        .isZero();
    return run.out();
  }

  private static String tokenIn(String output) {
    return Pattern.compile("flotilla_[\\w-]+")
        .matcher(output)
        .results()
        .findFirst()
        .orElseThrow()
        .group();
  }
}
