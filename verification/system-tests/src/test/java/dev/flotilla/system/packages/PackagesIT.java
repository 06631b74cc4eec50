package dev.flotilla.system.packages;

import static dev.flotilla.system.packages.Workplace.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.marcnuri.helm.Helm;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.docs.ManualNote;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the packages that deploy/packages/build.sh makes from the jars of this build. */
@EnabledOnOs(OS.LINUX)
final class PackagesIT {
  private static final String INSTALL = "docs/start/install.md";
  private static final String SYSTEMD = "docs/operate/systemd.md";

  /** A link to a file, without its anchor. */
  private static final Pattern LINK = Pattern.compile("]\\(([^):#\\s]+)[)#]");

  @TempDir private static Path temp;
  private static Path packages;
  private static Path unpacked;
  private static Workplace tools;

  /**
   * The environment of a user's machine, without Maven or Java on the PATH and without JAVA_HOME.
   */
  private static Map<String, String> userEnvironment;

  @BeforeAll
  static void build() throws Exception {
    String java = System.getProperty("java.home");
    packages = temp.resolve("packages");
    String path = System.getenv("PATH") + ":/usr/sbin:/sbin";
    tools = new Workplace(temp, Map.of("JAVA_HOME", java, "PATH", path));
    assumeTrue(
        tools
                .attempt(
                    "sh", "-c", "for t in zip unzip curl dpkg-deb; do command -v $t || exit; done")
                .exitCode()
            == 0,
        "zip, unzip, curl or dpkg-deb is missing");
    tools.run(CHECKOUT.resolve("deploy/packages/build.sh"), "--built", "--output", packages);
    unpacked = Files.createDirectory(temp.resolve("un packed"));
    asRoot(unpacked, unpacked, manual(INSTALL, "Packages").subList(0, 1));
    unpacked = only(unpacked, "flotilla-*[0-9]");
    userEnvironment =
        Map.of("JAVA_HOME", "", "PATH", pathWithoutMavenAndJava(), "FLOTILLA_START_CACHE", "off");
  }

  @Test
  void theArchiveRunsWithoutTheCheckout(@TempDir Path folder) throws Exception {
    Workplace user = new Workplace(folder, userEnvironment);
    assertThat(user.attempt("sh", "-c", "command -v mvn").exitCode()).isNotZero();
    List<String> steps = manual(INSTALL, "Packages");
    assertThat(steps).hasSize(2).last().asString().endsWith(" up");
    upAndTheReadmesCalls(user, unpacked.resolveSibling(steps.getLast().replace(" up", "")), "");

    // This command needs the encryption library in lib/backup.
    user.run(unpacked.resolve("flotilla"), "backup", "key", "create", "key.json");
    assertThat(folder.resolve("key.json")).isNotEmptyFile();
  }

  @Test
  void oneArchiveHasARuntimeWithItsLicenceAndTheOtherHasNone(@TempDir Path folder)
      throws Exception {
    Workplace user = new Workplace(folder, userEnvironment);
    String options = "FLOTILLA_JAVA_OPTS=-XshowSettings:properties -Xshare:on";
    assertThat(user.run("env", options, unpacked.resolve("flotilla"), "--version").err())
        .contains("java.home = " + unpacked.toRealPath().resolve("runtime"));
    assertThat(unpacked.resolve("runtime/legal/java.base/LICENSE")).isNotEmptyFile();
    assertThat(tools.run("dpkg-deb", "--field", only(packages, "*.deb")).out())
        .doesNotContain("jre");

    tools.run("tar", "-C", folder, "-x", "-f", only(packages, "*-linux-*64.tar.gz"));
    Path plain = only(folder, "flotilla-*");
    assertThat(plain.resolve("runtime")).doesNotExist();
    assertThat(tools.run(plain.resolve("flotilla"), "--version").out()).startsWith("flotilla ");
  }

  @Test
  void theArchiveHasTheManualAndTheExamples() throws IOException {
    for (String part : List.of("README.md", "docs", "examples")) {
      try (Stream<Path> pages = Files.walk(CHECKOUT.resolve(part))) {
        assertThat(pages.filter(file -> file.toString().matches(".*\\.(md|png|py|java)")))
            .isNotEmpty()
            .allSatisfy(file -> assertThat(unpacked.resolve(CHECKOUT.relativize(file))).exists());
      }
    }
    List<Path> targets = new ArrayList<>();
    try (Stream<Path> files = Files.walk(unpacked)) {
      for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        String text = Files.readString(page);
        assertThat(text).as("%s", page).doesNotContain("launcher/target/flotilla/lib/");
        LINK.matcher(text)
            .results()
            .forEach(link -> targets.add(page.resolveSibling(link.group(1))));
      }
    }
    assertThat(targets).hasSizeGreaterThan(100).allSatisfy(target -> assertThat(target).exists());
    assertThat(unpacked.resolve("README.md")).content().contains("](docs/");
  }

  @Test
  void theHelpListsOnlyWhatTheArchiveCanDo(@TempDir Path folder) throws Exception {
    Workplace user = new Workplace(folder, userEnvironment);
    Path flotilla = unpacked.resolve("flotilla");
    assertThat(user.run(flotilla, "--help").out())
        .containsPattern("(?m)^ +chaos ")
        .doesNotContainPattern("(?m)^ +(bench|simulate) ");
    assertThat(unpacked.resolve("share/completion.bash"))
        .content()
        .contains("chaos")
        .doesNotContain("simulate");
    assertThat(user.attempt(flotilla, "bench").err()).contains("needs a checkout");
  }

  @Test
  void theDebianPackageRunsAndKeepsDataAndSettings(@TempDir Path folder) throws Exception {
    assumeTrue("root".equals(System.getProperty("user.name")), "only root can make a user");
    Path root = emptySystem(folder);
    Path deb = only(packages, "*.deb");
    Path home = root.resolve("opt/flotilla");

    Path byHand = Files.createDirectories(home.resolve("lib")).resolve("flotilla-proto-0.2.0.jar");
    Files.createFile(byHand);
    assertThat(dpkg(root, "--install", deb).err()).contains("is not from this package");
    assertThat(home.resolve("flotilla")).doesNotExist();
    tools.run("rm", "-r", home);

    Files.createSymbolicLink(
        Files.createDirectory(folder.resolve("target")).resolve("packages"), packages);
    asRoot(root, folder, manual("README.md", "Install"));
    List<String> steps = new ArrayList<>(manual(SYSTEMD, "With your own cluster file"));
    // The page leaves it to the reader to bring the certificates to a machine.
    steps.replaceAll(step -> step.startsWith("flotilla cert") ? step + " && cp tls/* ." : step);
    asRoot(root, folder, steps);
    assertThat(folder.resolve("tls/admin.key")).exists();
    assertOwnedByTheUser(root, "var/lib/flotilla");
    for (String file : List.of("ca.crt", "n1.crt", "n1.key", "balancer.crt", "balancer.key")) {
      assertOwnedByTheUser(root, "etc/flotilla/tls/" + file);
    }
    assertThat(root.resolve("usr/lib/systemd/system/flotilla-node@.service"))
        .content()
        .contains("ExecStart=/opt/flotilla/start");
    assertThat(home.resolve("start")).isExecutable();
    assertThat(root.resolve("usr/share/bash-completion/completions/flotilla"))
        .content()
        .contains("complete -F _complete_flotilla");
    assertThat(List.of("README.md", "docs/operate/deploy.md", "examples/jobs/jobs.py"))
        .allSatisfy(
            file -> assertThat(root.resolve("usr/share/doc/flotilla/" + file)).isNotEmptyFile());

    upAndTheReadmesCalls(
        new Workplace(folder, userEnvironment),
        root.resolve("usr/bin/flotilla"),
        "--groups 1 --data-dir system/var/lib/flotilla/local");
    Files.writeString(root.resolve("etc/flotilla/flotilla.env"), "FLOTILLA_MEMORY=2GiB\n");
    Files.writeString(home.resolve("node.aot"), "the classes of the earlier version");
    String kept = dataAndSettings(root);
    assertThat(kept).contains("IDENTITY", "cluster.yaml", "flotilla.env");

    Workplace.Result upgrade = dpkg(root, "--install", laterVersion(deb, folder));
    assertThat(upgrade.exitCode()).as("%s", upgrade).isZero();
    assertThat(upgrade.out()).contains("Setting up flotilla (99)", "restart --rolling");
    assertThat(home.resolve("node.aot")).doesNotExist();
    assertThat(dataAndSettings(root)).isEqualTo(kept);

    for (String removal : List.of("--remove", "--purge")) {
      assertThat(dpkg(root, removal, "flotilla").exitCode()).isZero();
      assertThat(home).doesNotExist();
      assertThat(dataAndSettings(root)).as(removal).isEqualTo(kept);
    }
  }

  @Test
  void theExampleIsAClusterFile(@TempDir Path folder) throws IOException {
    Path file = Files.copy(unpacked.resolve("share/cluster.yaml"), folder.resolve("cluster.yaml"));
    CommandRun run = new CommandRun();
    assertThat(run.run("cert", "create", "--cluster", file.toString())).as(run::err).isZero();
    assertThat(List.of("ca.crt", "n1.crt", "n1.key", "balancer.crt", "balancer.key", "admin.key"))
        .allSatisfy(name -> assertThat(folder.resolve("tls").resolve(name)).exists());
  }

  @Test
  void theArchiveIsInstalledByHandAsTheManualSays(@TempDir Path folder) throws Exception {
    assumeTrue("root".equals(System.getProperty("user.name")), "only root can make a user");
    assumeTrue(
        tools
                .attempt("sh", "-c", "command -v systemd-sysusers && command -v systemd-tmpfiles")
                .exitCode()
            == 0,
        "systemd's tools are missing");
    Path root = emptySystem(folder);
    for (String name :
        List.of(
            "opt",
            "usr/local/bin",
            "usr/lib/sysusers.d",
            "usr/lib/tmpfiles.d",
            "etc/systemd/system")) {
      Files.createDirectories(root.resolve(name));
    }

    asRoot(root, folder, manual(SYSTEMD, "Without Debian's packages"));

    assertOwnedByTheUser(root, "var/lib/flotilla");
    assertThat(root.resolve("etc/systemd/system/flotilla-node@.service"))
        .content()
        .contains("ExecStart=/opt/flotilla/start");
    assertThat(root.resolve("opt/flotilla/start")).isExecutable();
    assertThat(root.resolve("etc/flotilla/flotilla.env")).isNotEmptyFile();
    Workplace user = new Workplace(folder, userEnvironment);
    assertThat(user.run(root.resolve("usr/local/bin/flotilla"), "--version").out())
        .startsWith("flotilla ");
  }

  /** Checks the ELF headers, because the build script selects the libraries only by name. */
  @Test
  void everyNativeLibraryIsForThisPlatform() throws IOException {
    short machine = machineOf(Files.newInputStream(Path.of("/proc/self/exe")));
    List<String> libraries = new ArrayList<>();
    for (Path jar : jars()) {
      try (ZipFile zip = new ZipFile(jar.toFile())) {
        for (ZipEntry entry : Collections.list(zip.entries())) {
          if (entry.getName().matches(".*\\.(so|dll|dylib|jnilib)")) {
            assertThat(machineOf(zip.getInputStream(entry))).as("%s", entry).isEqualTo(machine);
            libraries.add(entry.getName());
          }
        }
      }
    }
    assertThat(List.of("rocksdb", "epoll", "tcnative"))
        .allSatisfy(
            name -> assertThat(libraries).filteredOn(each -> each.contains(name)).hasSize(1));
  }

  @Test
  void theChecksumsCoverEveryFile() throws Exception {
    List<String> checked =
        tools.run("sh", "-c", "cd packages && sha256sum -c SHA256SUMS").out().lines().toList();
    try (Stream<Path> files = Files.list(packages)) {
      assertThat(files.map(file -> file.getFileName() + ": OK"))
          .filteredOn(line -> !checked.contains(line))
          .containsExactly("SHA256SUMS: OK");
    }
  }

  @Test
  void theBillsOfMaterialsNameEveryJar() throws IOException {
    List<String> named = new ArrayList<>();
    for (String glob : List.of("*[0-9].cdx.json", "*-backup-plugins.cdx.json")) {
      var bill = Json.MAPPER.readTree(only(packages, glob));
      Stream.concat(
              bill.path("components").valueStream(), Stream.of(bill.at("/metadata/component")))
          .forEach(each ->
              named.add(each.path("name").asString() + "-" + each.path("version").asString()));
    }
    assertThat(jars())
        .extracting(jar -> jar.getFileName().toString())
        .filteredOn(jar -> named.stream().noneMatch(jar::startsWith))
        .isEmpty();
  }

  @Test
  void helmRendersThePackagedChart() throws IOException {
    Path chart = only(packages, "*.tgz");
    assertThat(new Helm(chart).lint().strict().call().isFailed()).isFalse();
    String version = chart.getFileName().toString().replaceAll("^flotilla-|\\.tgz$", "");
    assertThat(new Helm(chart).template().call())
        .contains("kind: StatefulSet", "flotilla:" + version);
  }

  @Test
  void theMavenRepositoryHasSourcesJavadocAndPropertyMetadata() throws Exception {
    tools.run("tar", "-x", "-f", only(packages, "*-maven.tar.gz"));
    Path group = temp.resolve("repository/dev/flotilla");
    Path client = only(group.resolve("flotilla-client"), "[0-9]*");
    Path starter = only(group.resolve("flotilla-spring-boot-starter"), "[0-9]*");

    assertThat(entry(client, "*-sources.jar", "dev/flotilla/client/FlotillaClient.java"))
        .contains("class FlotillaClient");
    assertThat(entry(client, "*-javadoc.jar", "dev/flotilla/client/FlotillaClient.html"))
        .contains("executeAll");
    assertThat(entry(starter, "*-sources.jar", "dev/flotilla/spring/FlotillaCache.java"))
        .contains("class FlotillaCache");
    assertThat(entry(starter, "*-javadoc.jar", "dev/flotilla/spring/FlotillaCacheManager.html"))
        .contains("getCache");
    var metadata =
        Json.MAPPER.readTree(
            entry(starter, "*[0-9].jar", "META-INF/spring-configuration-metadata.json"));
    assertThat(metadata.path("properties").valueStream())
        .allSatisfy(each -> assertThat(each.has("description")).as("%s", each).isTrue())
        .extracting(each -> each.path("name").asString())
        .contains("flotilla.addresses", "flotilla.cache-ttl", "flotilla.tls.ca")
        .as("in the manual, where some are short for flotilla.NAME")
        .allSatisfy(name ->
            assertThat(CHECKOUT.resolve("docs/develop/spring.md"))
                .content()
                .containsPattern("`(flotilla)?" + name.replace("flotilla.", ".") + "[`=.]"));

    // A class under any other name could clash with one of the application.
    try (ZipFile jar = new ZipFile(only(client, "*[0-9].jar").toFile())) {
      assertThat(jar.stream().map(ZipEntry::getName))
          .filteredOn(name -> name.matches(".*\\.(class|so)|META-INF/services/.+"))
          .hasSizeGreaterThan(1_000)
          .filteredOn(
              name -> !name.matches("dev/flotilla/.*|META-INF/services/dev\\.flotilla\\..*"))
          .containsExactly("module-info.class");
    }
  }

  private static void upAndTheReadmesCalls(Workplace user, Path flotilla, String options)
      throws Exception {
    assertThat(QuickStart.run(user, flotilla, options)).doesNotContain("Building");
  }

  /** The commands below a heading, for this machine's architecture. */
  private static List<String> manual(String page, String heading) throws IOException {
    List<String> steps = ManualNote.runBy(PackagesIT.class, page, heading);
    assertThat(steps).as("%s: %s", page, heading).isNotEmpty();
    return "aarch64".equals(System.getProperty("os.arch"))
        ? steps.stream()
            .map(step -> step.replace("x86_64", "aarch64").replace("amd64", "arm64"))
            .toList()
        : steps;
  }

  /**
   * Runs the steps in one shell, in a directory that contains the packages. Absolute paths in the
   * steps are redirected below {@code root}.
   */
  private static void asRoot(Path root, Path folder, List<String> steps) throws Exception {
    for (String glob : List.of("*-jre.tar.gz", "*.deb")) {
      Path file = only(packages, glob);
      if (!Files.exists(folder.resolve(file.getFileName()))) {
        Files.createSymbolicLink(folder.resolve(file.getFileName()), file);
      }
    }
    StringBuilder script =
        new StringBuilder(Files.readString(Path.of("src/test/resources/manual/root.sh")));
    steps.forEach(step -> script.append(step.replace(" /", " \"$ROOT\"/")).append(" || exit\n"));
    Map<String, String> variables = new HashMap<>(tools.variables());
    variables.put("ROOT", root.toString());
    new Workplace(folder, variables).run("bash", "-c", script);
  }

  private static void assertOwnedByTheUser(Path root, String file) throws IOException {
    String[] account = Files.readAllLines(root.resolve("etc/passwd")).getLast().split(":", -1);
    assertThat(account[0]).isEqualTo("flotilla");
    assertThat(Files.getAttribute(root.resolve(file), "unix:uid")).as(file).hasToString(account[2]);
  }

  /** Creates the minimal root file system that dpkg and useradd need. */
  private static Path emptySystem(Path folder) throws IOException {
    Path root = folder.resolve("system");
    for (String name : List.of("etc", "var/lib/dpkg/info", "var/lib/dpkg/updates")) {
      Files.createDirectories(root.resolve(name));
    }
    Files.createFile(root.resolve("var/lib/dpkg/status"));
    Files.writeString(root.resolve("etc/passwd"), "root:x:0:0::/root:/bin/sh\n");
    Files.writeString(root.resolve("etc/group"), "root:x:0:\n");
    return root;
  }

  /**
   * Runs dpkg. The package's scripts get {@code root} as DPKG_ROOT and change nothing outside it.
   */
  private static Workplace.Result dpkg(Path root, String action, Object what) throws Exception {
    return tools.attempt(
        "dpkg",
        "--root=" + root,
        "--log=" + root.resolve("dpkg.log"),
        "--force-script-chrootless,depends,unsafe-io",
        action,
        what);
  }

  private static Path laterVersion(Path deb, Path folder) throws Exception {
    Path tree = folder.resolve("later");
    Path later = folder.resolve("later.deb");
    tools.run("dpkg-deb", "--raw-extract", deb, tree);
    tools.run("sed", "-i", "s/^Version: .*/Version: 99/", tree.resolve("DEBIAN/control"));
    tools.run("dpkg-deb", "-Znone", "--build", tree, later);
    return later;
  }

  /**
   * Lists the name, owner, permissions and checksum of etc/passwd and of each data and
   * configuration file.
   */
  private static String dataAndSettings(Path root) throws Exception {
    String list =
        "cd \"$0\" && find etc/passwd etc/flotilla var/lib/flotilla var/backups/flotilla"
            + " -printf '%p %U %G %m\\n' -type f -exec cksum {} + | sort";
    return tools.run("bash", "-o", "pipefail", "-c", list, root).out();
  }

  /** Returns a directory with links to every program on the PATH except mvn and java. */
  private static String pathWithoutMavenAndJava() throws IOException {
    Map<String, Path> programs = new HashMap<>();
    for (String folder : System.getenv("PATH").split(File.pathSeparator, -1)) {
      File[] files = new File(folder).listFiles();
      for (File file : files == null ? new File[0] : files) {
        programs.putIfAbsent(file.getName(), file.toPath().toAbsolutePath());
      }
    }
    programs.remove("mvn");
    programs.remove("java");
    Path bin = Files.createDirectory(temp.resolve("bin"));
    for (Path program : programs.values()) {
      Files.createSymbolicLink(bin.resolve(program.getFileName()), program);
    }
    return bin.toString();
  }

  /** The field e_machine of an ELF file. */
  private static short machineOf(InputStream file) throws IOException {
    try (file) {
      byte[] header = file.readNBytes(20);
      assertThat(header).startsWith(0x7f, 'E', 'L', 'F');
      return ByteBuffer.wrap(header).order(ByteOrder.LITTLE_ENDIAN).getShort(18);
    }
  }

  private static List<Path> jars() throws IOException {
    try (Stream<Path> files = Files.walk(unpacked.resolve("lib"))) {
      return files.filter(file -> file.toString().endsWith(".jar")).toList();
    }
  }

  private static String entry(Path folder, String glob, String name) throws Exception {
    return tools.run("unzip", "-p", only(folder, glob), name).out();
  }

  private static Path only(Path folder, String glob) throws IOException {
    List<Path> found = new ArrayList<>();
    try (var files = Files.newDirectoryStream(folder, glob)) {
      files.forEach(found::add);
    }
    assertThat(found).as("%s in %s", glob, folder).hasSize(1);
    return found.getFirst();
  }
}
