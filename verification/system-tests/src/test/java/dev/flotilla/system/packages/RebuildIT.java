package dev.flotilla.system.packages;

import static dev.flotilla.system.packages.SmallCheckout.DERIVED;
import static dev.flotilla.system.packages.SmallCheckout.GREETER;
import static dev.flotilla.system.packages.SmallCheckout.LIMITS;
import static dev.flotilla.system.packages.SmallCheckout.MAIN;
import static dev.flotilla.system.packages.SmallCheckout.MESSAGES;
import static dev.flotilla.system.packages.SmallCheckout.PICOCLI;
import static dev.flotilla.system.packages.SmallCheckout.RESOURCE;
import static dev.flotilla.system.packages.SmallCheckout.UNUSED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.cluster.StartScript;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the start script compiles only what has changed, and never runs stale code. */
@EnabledOnOs(OS.LINUX)
final class RebuildIT {
  private static final String LOG = "launcher/target/flotilla-build.log";
  private static final String LIB = "launcher/target/flotilla/lib";
  private static final String MESSAGE_CLASS = "proto/kv/target/quick/classes/kv/Put.class";
  private static final String UNUSED_CLASS = "dev/flotilla/redis/Unused.class";
  private static final String PLAIN_MAVEN = "mvn -q process-classes";

  private static SmallCheckout built;
  private SmallCheckout checkout;

  @BeforeAll
  static void build(@TempDir Path folder) throws Exception {
    assumeTrue(
        Stream.of("git", "mvn", "flock").allMatch(StartScript::isOnPath),
        "git, Maven or flock is missing");
    built = SmallCheckout.create(folder.resolve("checkout"));
    assertThat(built.start(UNUSED_CLASS + " unused.txt kv/Spare.class"))
        .contains("twice=20", "width=1", "text=first text", "field=1", "lambda=greet")
        .endsWith("copies=1", "copies=1", "copies=1");
  }

  @BeforeEach
  void copy(@TempDir Path folder) throws Exception {
    checkout = built.copyTo(folder.resolve("checkout"));
  }

  @Test
  void newTimesAndAnEditorsFilesBuildNothing() throws Exception {
    checkout.shell("git ls-files | xargs touch");
    checkout.write(LIMITS + "~", "a backup");

    assertThat(checkout.shell("./flotilla").err()).isEmpty();
  }

  @Test
  void aChangedMethodCompilesOneFileIntoTheClassesThatMavenMakes() throws Exception {
    checkout.edit(LIMITS, "first", "later");
    assertThat(checkout.start()).contains("text=later text");
    assertCompiledOnly(LIMITS);

    checkout.edit(UNUSED, "new Object() {}", "null");
    assertThat(checkout.start("'dev/flotilla/redis/Unused$1.class'")).endsWith("copies=0");
    assertCompiledOnly(UNUSED);

    List<String> incremental = classes();
    checkout.shell("git clean -qdfx && ./flotilla");
    assertThat(incremental).containsExactlyInAnyOrderElementsOf(classes());
  }

  @Test
  void aChangedConstantReachesAnotherModuleThroughAnotherConstant() throws Exception {
    checkout.edit(LIMITS, "MAX = 10", "MAX = 11");

    assertThat(checkout.start()).contains("twice=22");
    assertCompiledOnly(DERIVED, LIMITS, MAIN);
  }

  @Test
  void aChangedSignatureReachesItsCallers() throws Exception {
    checkout.edit(LIMITS, "int width()", "double width()");

    assertThat(checkout.start()).contains("width=1.0");
    assertCompiledOnly(LIMITS, MAIN);
  }

  @Test
  void aChangedInterfaceReachesALambdaThatDoesNotNameItsMethod() throws Exception {
    checkout.edit(LIMITS, "first", "later");
    checkout.start();
    checkout.edit(GREETER, "greet()", "welcome()");

    assertThat(checkout.start()).contains("lambda=welcome", "text=later text");
  }

  @Test
  void aDeletedClassIsGoneAndTheMessagesAreKept() throws Exception {
    FileTime compiled = timeOf(MESSAGE_CLASS);
    checkout.shell("rm " + UNUSED + " && touch " + MESSAGES);

    assertThat(checkout.start(UNUSED_CLASS)).endsWith("copies=0");
    assertThat(timeOf(MESSAGE_CLASS)).isEqualTo(compiled);
  }

  @Test
  void nothingRunsWhileAnotherModuleUsesWhatWasDeleted() throws Exception {
    checkout.edit(LIMITS, "public static int width() { return 1; }", "");
    assertFailsIn("Main.java");
    checkout.shell("git checkout -q . && rm " + DERIVED);
    assertFailsIn("Main.java");
  }

  @Test
  void aChangedMessageReachesItsUsersAndADeletedOneIsGone() throws Exception {
    checkout.edit(MESSAGES, "key = 1", "key = 7");
    checkout.edit(MESSAGES, "message Spare {}", "");
    checkout.edit(LIMITS, "return 1;", "return 1");
    assertFailsIn("Limits.java");
    FileTime compiled = timeOf(MESSAGE_CLASS);
    checkout.shell("git checkout -q " + LIMITS);

    assertThat(checkout.start("kv/Spare.class")).contains("field=7").endsWith("copies=0");
    assertThat(timeOf(MESSAGE_CLASS)).as("kept from the failed build").isEqualTo(compiled);
  }

  @ParameterizedTest
  @ValueSource(strings = {"./flotilla", PLAIN_MAVEN})
  void aChangedDependencyIsReplacedAndARemovedOneIsGone(String build) throws Exception {
    String library = "picocli/CommandLine.class";
    checkout.shell("sed -i 's/<picocli.version>[^<]*/<picocli.version>4.7.6/' pom.xml && " + build);
    assertThat(checkout.start(library)).contains("picocli=4.7.6").endsWith("copies=1");

    checkout.edit("redis/pom.xml", PICOCLI, "");
    checkout.edit(MAIN, "picocli.CommandLine.VERSION", "null");
    checkout.shell(build);
    assertThat(checkout.start(library)).endsWith("copies=0");
  }

  @Test
  void aBranchThatOnlyDeletesAFileIsBuilt() throws Exception {
    checkout.shell(
        "git switch -qc other && git rm -q "
            + RESOURCE
            + " && git commit -qm Delete && git switch -q main");
    checkout.start();

    checkout.shell("git switch -q other");
    assertThat(checkout.start("unused.txt")).endsWith("copies=0");
    checkout.shell("git switch -q main");
    assertThat(checkout.start("unused.txt")).endsWith("copies=1");
  }

  @Test
  void aBranchWhoseFilesAreOlderThanTheJarsIsBuilt() throws Exception {
    checkout.shell("git switch -qc other");
    checkout.edit(LIMITS, "first", "later");
    checkout.shell("git commit -qam Edit && ./flotilla");

    checkout.shell("git switch -q main && find redis/src -exec touch -t 200001010000 {} +");
    assertThat(checkout.start()).contains("text=first text");
  }

  @Test
  void jarsOfPlainMavenAreUsedUntilTheSourcesChange() throws Exception {
    checkout.edit(LIMITS, "first", "later");
    checkout.shell(PLAIN_MAVEN + " && cp -p launcher/target/flotilla/checksums ..");
    assertThat(checkout.shell("./flotilla").err()).isEmpty();

    // These are the sources that the script has last built, but the jars are others.
    checkout.shell("git checkout -q . && cp -p ../checksums launcher/target/flotilla");
    assertThat(checkout.start()).contains("text=first text");
  }

  @Test
  void aDeletedResourceThatPlainMavenKeepsIsGone() throws Exception {
    checkout.shell(PLAIN_MAVEN + " && rm " + RESOURCE + " && " + PLAIN_MAVEN);

    assertThat(checkout.start("unused.txt")).endsWith("copies=0");
  }

  @Test
  void anEditDuringPlainMavenIsBuilt() throws Exception {
    // Maven writes the folder of the jars last.
    checkout.edit(LIMITS, "first", "later");
    checkout.shell(PLAIN_MAVEN + " && echo edited >>" + RESOURCE + " && touch " + LIB);

    assertThat(checkout.shell("./flotilla").err()).startsWith("Building");
  }

  @Test
  void aMissingJarIsBuilt() throws Exception {
    checkout.shell("rm " + LIB + "/flotilla-redis-*.jar");

    assertThat(checkout.start()).contains("twice=20");
  }

  @Test
  void anEditThatIsUndoneDuringTheBuildIsNotKept() throws Exception {
    checkout.shell("rm " + UNUSED);
    startWith(
        "mvn", "sed -i s/first/later/ %s; mvn \"$@\"; git checkout -q %1$s".formatted(LIMITS));

    assertThat(checkout.start()).contains("text=first text");
  }

  @ParameterizedTest
  @ValueSource(strings = {"TERM", "KILL"})
  void whatAnInterruptedMavenHasHalfWrittenIsNotUsed(String signal) throws Exception {
    checkout.shell("rm " + UNUSED);
    checkout.edit(LIMITS, "MAX = 10", "MAX = 11");
    Workplace.Result interrupted =
        startWith(
            "mvn",
            "mvn \"$@\"; truncate -s 100 redis/target/quick/*.jar proto/kv/target/quick/*.jar;"
                + (" kill -" + signal + " $PPID $$"));
    assertThat(interrupted.exitCode()).isNotZero();
    assertThat(interrupted.out()).isEmpty();

    checkout.edit(LIMITS, "MAX = 11", "MAX = 10");
    assertThat(checkout.start(UNUSED_CLASS)).contains("twice=20", "field=1").endsWith("copies=0");
  }

  @Test
  void theNextBuildWaitsForTheMavenOfAKilledScript() throws Exception {
    checkout.shell("rm " + UNUSED + " && mkfifo ../go");
    startWith("mvn", "kill -KILL $PPID; read -r _ <../go; exec mvn \"$@\"");
    checkout.edit(LIMITS, "MAX = 10", "MAX = 11");

    // The orphan begins when the second script has printed its first line.
    String printed =
        checkout
            .shell("./flotilla 2>&1 | { read -r line; echo >../go; echo \"$line\"; cat; }")
            .out();

    assertThat(printed).startsWith("Waiting for another build.").contains("twice=22");
  }

  /** The script moves the old jars away, and then the new ones into their place. */
  @ParameterizedTest
  @ValueSource(strings = {LIB + ".old", LIB})
  void aKillWhileTheJarsAreReplacedLeavesNoStaleOnes(String destination) throws Exception {
    checkout.edit(LIMITS, "MAX = 10", "MAX = 11");
    Workplace.Result killed =
        startWith("mv", "mv \"$@\"; [ \"$2\" != " + destination + " ] || kill -KILL $PPID");
    assertThat(killed.exitCode()).isEqualTo(137);

    checkout.shell("git checkout -q .");
    assertThat(checkout.start()).contains("twice=20");
  }

  /** Runs the start script with a shell script in place of one of its tools. */
  private Workplace.Result startWith(String tool, String script) throws Exception {
    checkout
        .write("../bin/" + tool, "#!/bin/sh\nPATH=${PATH#*:}\n" + script + "\n")
        .toFile()
        .setExecutable(true);
    return checkout.attempt("PATH=$PWD/../bin:$PATH ./flotilla");
  }

  private void assertCompiledOnly(String... sources) throws IOException {
    assertThat(checkout.read(LOG).lines())
        .containsExactlyElementsOf(Stream.of(sources).map(each -> "Compiled " + each).toList());
  }

  private void assertFailsIn(String source) throws Exception {
    Workplace.Result result = checkout.attempt("./flotilla");
    assertThat(result.exitCode()).isOne();
    assertThat(result.out()).isEmpty();
    assertThat(result.err()).contains("the build failed", source);
  }

  private FileTime timeOf(String file) throws IOException {
    return Files.getLastModifiedTime(checkout.root().resolve(file));
  }

  /** The name and checksum of each entry in the jar of {@code redis}. */
  private List<String> classes() throws IOException {
    try (var jars = Files.newDirectoryStream(checkout.root().resolve(LIB), "flotilla-redis-*");
        ZipFile jar = new ZipFile(jars.iterator().next().toFile())) {
      return jar.stream().map(entry -> entry.getName() + " " + entry.getCrc()).toList();
    }
  }
}
