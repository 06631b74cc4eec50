package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.TestCluster;
import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.lang.module.ModuleDescriptor.Version;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Checks the libraries on a server's class path, and that a checkout's other programs start without
 * being on it.
 */
class DistributionIT {
  /** The allowed prefixes of jar names. Every new library needs a justification. */
  private static final List<String> ALLOWED =
      List.of(
          "HdrHistogram",
          "animal-sniffer-annotations",
          "annotations",
          "bcpkix",
          "bcprov",
          "bcutil",
          "caffeine",
          "commons-logging",
          "error_prone_annotations",
          "failureaccess",
          "flotilla-backup-0",
          "flotilla-client-core",
          "flotilla-common",
          "flotilla-control",
          "flotilla-kv-fsm",
          "flotilla-launcher",
          "flotilla-load-balancer",
          "flotilla-proto",
          "flotilla-raft-node",
          "flotilla-redis",
          "flotilla-transfer",
          "flotilla-server",
          "grpc-",
          "gson",
          "guava",
          "hash4j",
          "j2objc-annotations",
          "jackson-",
          "jline-reader",
          "jline-terminal",
          "jspecify",
          "jsr305",
          "jul-to-slf4j",
          "listenablefuture",
          "log4j-api",
          "log4j-to-slf4j",
          "logback-",
          "luaj-jse",
          "micrometer-",
          "netty-",
          "nimbus-jose-jwt",
          "opentelemetry-",
          "perfmark-api",
          "picocli",
          "prometheus-metrics-",
          "proto-google-common-protos",
          "protobuf-java",
          "reactive-streams",
          "reactor-",
          "resilience4j-",
          "rocksdbjni",
          "slf4j-api",
          "snakeyaml",
          "spring-");

  /**
   * The oldest versions to ship of the libraries that read bytes from the network, as of December
   * 2026. Raise one when an advisory names it.
   */
  private static final Map<String, String> MIN_VERSIONS =
      Map.of(
          "io.netty",
          "4.2.21",
          "io.grpc",
          "1.85.1",
          "com.google.protobuf",
          "4.35.1",
          "org.springframework.boot",
          "4.2.0",
          "org.bouncycastle",
          "1.87",
          "com.nimbusds",
          "10.10");

  private static JsonNode billOfMaterials() {
    return Json.MAPPER
        .readTree(Checkout.ROOT.resolve("launcher/target/flotilla/sbom.cdx.json"))
        .path("components");
  }

  @Test
  void theBillOfMaterialsNamesEveryLibrary() throws IOException {
    List<String> named =
        billOfMaterials()
            .valueStream()
            .map(each -> each.path("name").asString() + "-" + each.path("version").asString())
            .toList();
    try (Stream<Path> files = Files.list(Checkout.ROOT.resolve("launcher/target/flotilla/lib"))) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .filteredOn(jar -> named.stream().noneMatch(jar::startsWith))
          .singleElement()
          .asString()
          .startsWith("flotilla-launcher");
    }
  }

  @Test
  void noLibraryIsOlderThanTheListAllows() {
    MIN_VERSIONS.forEach((group, min) ->
        assertThat(billOfMaterials().valueStream())
            .filteredOn(each -> each.path("group").asString().equals(group))
            .filteredOn(each -> !each.path("name").asString().startsWith("netty-tcnative"))
            .extracting(each -> Version.parse(each.path("version").asString()))
            .as("%s, by the list of December 2026", group)
            .isNotEmpty()
            .allSatisfy(version -> assertThat(version).isGreaterThanOrEqualTo(Version.parse(min))));
  }

  @Test
  void holdsWhatServersNeedAndEachLibraryOnce() throws IOException {
    List<String> jars;
    try (Stream<Path> files = Files.list(Checkout.ROOT.resolve("launcher/target/flotilla/lib"))) {
      jars = files.map(file -> file.getFileName().toString()).sorted().toList();
    }
    assertThat(jars)
        .isNotEmpty()
        .noneMatch(jar -> jar.endsWith("-tests.jar"))
        .allSatisfy(jar -> assertThat(ALLOWED).anyMatch(jar::startsWith));
    assertThat(jars)
        .filteredOn(jar -> !jar.matches(".*-(linux|osx|windows)-.*")) // one for each platform
        .extracting(jar -> jar.replaceFirst("-[0-9].*", ""))
        .doesNotHaveDuplicates();
  }

  /**
   * {@link #ALLOWED} has neither library, so they are not on the class path of servers or CLI
   * commands.
   */
  @Test
  void s3AndEncryptionAreInAFolderOfTheirOwn() throws IOException {
    List<String> jars;
    try (Stream<Path> files =
        Files.list(Checkout.ROOT.resolve("tools/backup-plugins/target/flotilla/lib"))) {
      jars = files.map(file -> file.getFileName().toString()).toList();
    }
    List<String> libraries = List.of("s3-", "sdk-core-", "tink-", "flotilla-backup-plugins-");
    assertThat(libraries)
        .allMatch(library -> jars.stream().anyMatch(jar -> jar.startsWith(library)))
        .noneMatch(library -> ALLOWED.stream().anyMatch(library::startsWith));
    assertThat(jars).noneMatch(jar -> jar.matches("(netty|httpclient-4|rocksdb).*"));
    assertThat(jars)
        .as("the SDK's HTTP clients")
        .filteredOn(jar -> jar.matches(".*-client-[0-9].*"))
        .singleElement()
        .asString()
        .startsWith("apache5-client-");
  }

  @Test
  void theSimulatorStartsFromTheCheckout() throws IOException, InterruptedException {
    assumeTrue(
        Files.isDirectory(Checkout.ROOT.resolve("verification/simulation/target/flotilla")),
        "this build leaves out the simulator");
    Release.Ran simulated = TestCluster.run(List.of("simulate", "--seeds", "2", "--from", "11"));
    assertThat(simulated.exitCode()).as(simulated.output()).isZero();
    assertThat(simulated.output()).contains("2 seeds").doesNotContain("Exception");
  }

  @Test
  void anUnknownHostIsNoStackTrace(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("c.json");
    Files.writeString(file, "{\"peers\":[{\"id\":1,\"address\":\"no.such.host.invalid:8081\"}]}");
    Release.Ran status = TestCluster.run(List.of("status", "-c", file.toString()));
    assertThat(status.output())
        .contains("has a host name that does not resolve")
        .doesNotContain("\tat ", "WARNING");
  }
}
