package dev.flotilla.system.surface;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Everything that the previous release documented is still there. At a release, {@code
 * -Dflotilla.surface=VERSION} records what it offers. A removal that the changelog announces takes
 * its lines out of the recording.
 */
final class PublicSurfaceTest {
  private static final Path RECORDING = Path.of("src/test/resources/surface/0.7.0.txt");

  @Test
  void noClassMessageFlagSettingRouteOrMetricIsGone() throws Exception {
    compare(declared(), line -> !line.startsWith(JsonSurface.FIELD));
  }

  @Tag("slow")
  @Test
  void noFieldOfTheJsonIsGone(@TempDir Path temp) throws Exception {
    SortedSet<String> today = JsonSurface.lines(temp);
    compare(today, line -> line.startsWith(JsonSurface.FIELD));
    String version = System.getProperty("flotilla.surface");
    if (version != null) {
      today.addAll(declared());
      Files.write(RECORDING.resolveSibling(version + ".txt"), today);
    }
  }

  private static SortedSet<String> declared() throws Exception {
    SortedSet<String> lines = JavaSurface.lines();
    lines.addAll(OperatorSurface.lines());
    return lines;
  }

  private static void compare(Set<String> today, Predicate<String> compared) throws IOException {
    Set<String> released = read(RECORDING);
    released.removeIf(compared.negate());
    assertThat(released).isNotEmpty();
    assertThat(breaks(released, today)).as("changes since " + RECORDING).isEmpty();
  }

  @Test
  void aRemovalOrANewAbstractMethodIsABreakAndAnAdditionIsNot() {
    Set<String> released = Set.of("flag get -b", "java A interface", "abstract A old()");
    Set<String> today =
        Set.of("flag get -c", "java A interface", "abstract A more()", "abstract B b()");
    assertThat(breaks(released, today))
        .containsExactlyInAnyOrder("gone: flag get -b", "new: abstract A more()");
  }

  private static Set<String> read(Path release) throws IOException {
    return new TreeSet<>(
        Files.readAllLines(release).stream().filter(line -> !line.startsWith("#")).toList());
  }

  private static List<String> breaks(Set<String> released, Set<String> today) {
    List<String> breaks = new ArrayList<>();
    for (String line : released) {
      // An abstract method may get a default.
      if (!today.contains(line) && !line.startsWith(JavaSurface.ABSTRACT)) {
        breaks.add("gone: " + line);
      }
    }
    for (String line : today) {
      if (line.startsWith(JavaSurface.ABSTRACT) && !released.contains(line)) {
        String type = "java " + line.split(" ", 3)[1];
        if (released.contains(type + " interface") || released.contains(type + " class")) {
          breaks.add("new: " + line);
        }
      }
    }
    return breaks;
  }
}
