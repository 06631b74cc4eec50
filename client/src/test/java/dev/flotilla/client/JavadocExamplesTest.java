package dev.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The examples in the public classes' Javadoc are code that compiles, and none is missing. */
class JavadocExamplesTest {
  private static final Path SOURCES = Path.of("src/main/java/dev/flotilla/client");
  private static final String BEGIN = "{@snippet :\n";

  private static final String CLASS =
      """
      import dev.flotilla.client.*;
      import java.nio.file.Path;
      import java.time.Duration;
      import java.util.*;

      class Example%d {
        void run(%s Outcome<WriteResult> outcome, NotAppliedException e) {
          %s
        }
      }
      """;

  private static List<String> examples() throws IOException {
    List<String> examples = new ArrayList<>();
    try (Stream<Path> files = Files.list(SOURCES)) {
      for (Path file : files.filter(path -> path.toString().endsWith(".java")).toList()) {
        String text = Files.readString(file);
        for (int at = text.indexOf(BEGIN); at >= 0; at = text.indexOf(BEGIN, at + 1)) {
          int begin = at + BEGIN.length();
          examples.add(text.substring(begin, end(text, begin)).replaceAll("(?m)^ +\\* ?", ""));
        }
      }
    }
    return examples;
  }

  /** Returns the index of the brace that closes the snippet tag. */
  private static int end(String text, int begin) {
    int open = 1;
    int at = begin;
    for (; open > 0; at++) {
      char c = text.charAt(at);
      open += c == '{' ? 1 : c == '}' ? -1 : 0;
    }
    return at - 1;
  }

  private static JavaFileObject source(int number, String example) {
    String client = example.contains("FlotillaClient client =") ? "" : "FlotillaClient client,";
    String text = CLASS.formatted(number, client, example);
    return new SimpleJavaFileObject(
        URI.create("string:///Example" + number + ".java"), JavaFileObject.Kind.SOURCE) {
      @Override
      public CharSequence getCharContent(boolean ignoreEncodingErrors) {
        return text;
      }
    };
  }

  @Test
  void everyExampleCompiles(@TempDir Path classes) throws IOException {
    List<String> examples = examples();
    assertThat(examples).hasSizeGreaterThan(30);
    DiagnosticCollector<JavaFileObject> problems = new DiagnosticCollector<>();
    boolean compiled =
        ToolProvider.getSystemJavaCompiler()
            .getTask(
                null,
                null,
                problems,
                List.of("-proc:none", "-implicit:none", "-d", classes.toString()),
                null,
                IntStream.range(0, examples.size())
                    .mapToObj(i -> source(i, examples.get(i)))
                    .toList())
            .call();
    assertThat(compiled).as(() -> problems.getDiagnostics().toString()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        FlotillaClient.class,
        FlotillaClientBuilder.class,
        Request.class,
        Request.Get.class,
        Request.Put.class,
        Request.Delete.class,
        Request.Add.class,
        Request.Scan.class,
        KeyCheck.class,
        TxnResult.class,
        Transaction.class,
        Counter.class,
        Keyspace.class,
        Lease.class,
        Lock.class,
        Leadership.class,
        Watch.class
      })
  void everyPublicMethodAppearsInAnExample(Class<?> type) throws IOException {
    String examples = String.join("\n", examples());
    assertThat(
            Arrays.stream(type.getDeclaredMethods())
                .filter(method -> Modifier.isPublic(method.getModifiers()) && !method.isSynthetic())
                .map(method -> "." + method.getName() + "("))
        .allMatch(examples::contains);
  }
}
