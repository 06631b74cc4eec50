package dev.flotilla.system.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.text.Durations;
import dev.flotilla.common.text.Sizes;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterDocument;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.Tuning;
import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that docs/reference/configuration.md lists every key, and the default of every tuning key.
 */
final class ConfigurationPageTest {
  private static final Path PAGE = Checkout.ROOT.resolve("docs/reference/configuration.md");
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| `((?:timings|limits|reads)\\.[a-z-]+)` \\| `([^`]+)` \\|");

  @Test
  void thePageHasEveryKeyAndItsDefault() throws IOException, ReflectiveOperationException {
    Map<String, String> listed = new TreeMap<>();
    ROW.matcher(Files.readString(PAGE))
        .results()
        .forEach(row -> listed.put(row.group(1), row.group(2)));
    Map<String, String> expected = new TreeMap<>();
    for (RecordComponent section : Tuning.class.getRecordComponents()) {
      Object values = section.getAccessor().invoke(Tuning.DEFAULT);
      for (RecordComponent key : section.getType().getRecordComponents()) {
        String name = section.getName() + "." + kebab(key.getName());
        Object value = values == null ? null : key.getAccessor().invoke(values);
        if (value == null) {
          assertThat(Files.readString(PAGE))
              .contains("| `" + name + "` |"); // the default is described in prose
        } else {
          expected.put(name, text(value));
        }
      }
    }
    assertThat(listed).isEqualTo(expected);
  }

  @Test
  void thePageNamesEveryKeyOfTheClusterFile() throws IOException {
    String page = Files.readString(PAGE);
    List<String> keys = keys("", ClusterDocument.class).toList();

    assertThat(keys).contains("cluster", "nodes.N.zone", "balancer.jwt.issuer");
    assertThat(keys.stream().filter(key -> !page.contains("`" + key + "`"))).isEmpty();
  }

  /** Covers the environment variables that do not correspond to keys of the cluster file. */
  @Test
  void thePageNamesEveryVariableForUsers() throws IOException {
    String page = Files.readString(PAGE);
    Path reserved =
        Checkout.ROOT.resolve("server/src/main/java/dev/flotilla/server/config/Overrides.java");
    Stream<String> variables =
        Pattern.compile("\"(FLOTILLA_\\w+)\"")
            .matcher(Files.readString(reserved))
            .results()
            .map(found -> found.group(1));

    assertThat(variables.filter(name -> !page.contains("`" + name + "`")))
        .as("those with which Flotilla's processes talk to each other")
        .containsExactly("FLOTILLA_PREPARED", "FLOTILLA_REHEARSAL", "FLOTILLA_SUPERVISED");
  }

  private static Stream<String> keys(String prefix, Class<?> section) {
    return Stream.of(section.getRecordComponents())
        .flatMap(key -> {
          String name = prefix + kebab(key.getName());
          Class<?> type =
              key.getGenericType() instanceof ParameterizedType list
                  ? (Class<?>) list.getActualTypeArguments()[0]
                  : key.getType();
          return type.isRecord() && type != ClusterConfig.Endpoint.class && type != HostPort.class
              ? keys(name + (type == key.getType() ? "." : ".N."), type)
              : Stream.of(name);
        });
  }

  private static String kebab(String name) {
    return name.replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
  }

  private static String text(Object value) {
    return switch (value) {
      case Duration duration -> Durations.format(duration);
      case Long bytes -> Sizes.format(bytes);
      default -> value.toString();
    };
  }
}
