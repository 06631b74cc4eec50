package dev.flotilla.redis;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the dependency rules of this module. */
class RedisArchitectureTest {
  private static final String ROOT = "dev.flotilla.redis";
  private static final String[] MACHINERY =
      rooms("engine", "session", "read", "lane", "batch", "job", "large", "listing", "runtime");

  /** The packages that the command families build on. */
  private static final String[] FOUNDATIONS = rooms("resp", "syntax", "view", "command", "tree");

  private static final String[] FAMILIES =
      rooms(
          "string",
          "keys",
          "hash",
          "list",
          "set",
          "zset",
          "stream",
          "geo",
          "hyperloglog",
          "sort",
          "lua");

  /** Matches code that branches on a command's name, taken from its spec or its first argument. */
  private static final Pattern COMPARED_NAME =
      Pattern.compile(
          "(spec|spec\\(\\)|command)\\.name\\(\\)\\s*\\.(equals|startsWith|endsWith|contains|matches)"
              + "|(switch |equals|contains|containsKey|get)\\([\\w.()]*(spec|spec\\(\\)|command)\\.name\\(\\)"
              + "|(switch \\(Arguments.keyword|Arguments\\.is)\\((arguments|words|command)\\.(getFirst\\(|get\\(0)"
              + "|\\bname\\.(equals|startsWith|endsWith)\\(\"");

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages(ROOT);

  private static String[] rooms(String... names) {
    return Stream.of(names).map(name -> ROOT + "." + name + "..").toArray(String[]::new);
  }

  private static void assertWall(String[] inside, String... outside) {
    noClasses()
        .that()
        .resideInAnyPackage(inside)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(outside)
        .check(CLASSES);
  }

  @Test
  void onlyTheEngineAndTheRootPackageDependOnEnginePackages() {
    noClasses()
        .that()
        .resideOutsideOfPackages(MACHINERY)
        .and()
        .resideOutsideOfPackage(ROOT)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(MACHINERY)
        .check(CLASSES);
  }

  @Test
  void enginePackagesDoNotDependOnCommandFamilies() {
    assertWall(MACHINERY, FAMILIES);
  }

  @Test
  void foundationPackagesDoNotDependOnCommandFamilies() {
    assertWall(FOUNDATIONS, FAMILIES);
  }

  @Test
  void handlersReachTheClusterOnlyThroughTheirView() {
    assertWall(FAMILIES, "dev.flotilla.client..");
  }

  @Test
  void lanesAndReadsDoNotDependOnSessionsOrTheEngine() {
    assertWall(
        rooms("lane", "batch", "job", "large", "listing", "runtime"),
        rooms("read", "session", "engine"));
    assertWall(rooms("read"), rooms("session", "engine"));
  }

  @Test
  void batchesDoNotDependOnLanesNorJobsOnEither() {
    assertWall(rooms("batch", "job"), rooms("lane"));
    assertWall(rooms("job"), rooms("batch"));
  }

  @Test
  void sessionsSendNoRequestsOfTheirOwn() {
    assertWall(
        rooms("session"), "dev.flotilla.client..", "dev.flotilla.proto.kv..", ROOT + ".tree..");
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching(ROOT + ".(*)..").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void onlyTheTableComparesTheNameOfACommand() throws IOException {
    List<String> found = new ArrayList<>();
    for (String folder :
        List.of("src/main/java", "../load-balancer/src/main/java/dev/flotilla/balancer/redis")) {
      try (Stream<Path> files = Files.walk(Path.of(folder))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          boolean readsLua =
              file.toString().contains("/lua/vm/") || file.toString().contains("/lua/library/");
          if (!file.getParent().endsWith("command") && !readsLua) {
            COMPARED_NAME
                .matcher(Files.readString(file))
                .results()
                .forEach(match -> found.add(file.getFileName() + ": " + match.group()));
          }
        }
      }
    }
    assertThat(found).as("give the command's row a flag instead").isEmpty();
  }
}
