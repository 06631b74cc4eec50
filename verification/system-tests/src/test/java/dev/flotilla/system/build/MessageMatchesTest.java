package dev.flotilla.system.build;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keeps shipped code from deciding by Flotilla's own messages, whose wording is free to change. */
final class MessageMatchesTest {
  private static final Path EXCEPTIONS = Path.of("src/test/resources/message-matches.txt");
  private static final Pattern SHIPPED =
      Pattern.compile(
          "(?!(.*/)?(bench|examples|simulation|testing|system-tests)/src/|(verification|simulation|bench|examples)/|.*/vendor/)"
              + "(.*/src/main/.*\\.(java|js)|flotilla|deploy/helm/.*\\.sh)");

  @Test
  void shippedCodeExaminesOnlyTheListedMessages() throws IOException {
    Sources sources = new Sources(Checkout.ROOT);
    Map<String, String> shipped = new TreeMap<>();
    sources.files().stream()
        .filter(file -> SHIPPED.matcher(file).matches())
        .forEach(file -> shipped.put(file, sources.read(file)));
    List<String> listed =
        Files.readAllLines(EXCEPTIONS).stream().filter(line -> !line.matches("(#.*)?")).toList();

    assertThat(MessageMatches.in(shipped))
        .as(
            "Give the failure a typed cause instead of matching its text. %s lists the matches"
                + " of other programs' messages, and no line there may be obsolete.",
            EXCEPTIONS)
        .containsExactlyInAnyOrderElementsOf(listed);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "return failed.message().contains(\"disk is full\");",
        "return s.contains(\"disk is full\");",
        "return s.equals(FULL);",
        "return Other.FULL.equals(s);",
        "return Objects.equals(e.getMessage(), \"full\");",
        "return String.valueOf(x.getMessage()).toLowerCase(Locale.ROOT).endsWith(\"full\");",
        "String s = status.getDescription(); return s.indexOf(word) > 0;",
        "var s = Failures.describe(x); return s.matches(\".*full\");",
        "return WORD.matcher(x.getMessage()).find();",
        "return Pattern.compile(\"is (full|empty)\").matcher(x.getMessage()).find();",
        "return Pattern.matches(\".*is full\", s);",
        "return node.problem().equals(Kind.DOWN.text());",
        "return limit.text().startsWith(\"OOM \");",
        "return words.stream().anyMatch(x.getMessage()::contains);",
        "return Set.of(\"down\", \"silent\").contains(node.problem());",
        "return switch (s) { case \"disk is full\" -> true; default -> false; };",
        "return switch (x.getMessage()) { case \"full\" -> true; default -> false; };"
      })
  void findsAMatch(String body) throws IOException {
    assertThat(matchesIn(body)).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "return failed.code() == Code.FULL;",
        "return problem.equals(lastProblem);",
        "return message.endsWith(\".\");",
        "return name.startsWith(\"redis\");",
        "return reply.code().equals(\"OOM\");"
      })
  void allowsWhatDependsOnNoWording(String body) throws IOException {
    assertThat(matchesIn(body)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a.js if (error.detail.includes('level')) {",
        "a.js if (s === 'the disk is full') {",
        "a.js if (/full/.test(error.message)) {",
        "flotilla grep -q '^Ready' \"$log\"",
        "flotilla [[ \"$output\" == *'is full'* ]]"
      })
  void findsAMatchInAScript(String nameAndText) throws IOException {
    String[] parts = nameAndText.split(" ", 2);
    assertThat(MessageMatches.in(Map.of(parts[0], parts[1]))).hasSize(1);
  }

  private static List<String> matchesIn(String body) throws IOException {
    String constants =
        "static final String FULL = \"the disk is full\";"
            + " static final Pattern WORD = Pattern.compile(\"full\");";
    return MessageMatches.in(
        Map.of(
            "Other.java",
            "class Other { " + constants + " }",
            "Sample.java",
            "class Sample { " + constants + " boolean f() { " + body + " } }"));
  }
}
