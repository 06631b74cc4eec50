package dev.flotilla.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ServerJavaTest {
  @TempDir private Path home;
  private Properties properties;

  @BeforeEach
  void runOnJava21() throws IOException {
    properties =
        FakeFiles.properties(Map.of("user.home", home, "java.home", java("own", "21.0.9")));
  }

  private Path java(String folder, String version) throws IOException {
    return FakeFiles.java(home.resolve(folder), version, "");
  }

  private Path found() {
    return ServerJava.find(properties, Map.of(), List.of(home + "/system")).home();
  }

  @ParameterizedTest
  @ValueSource(strings = {"own", "jdk", "jdk/jdk-25+36", ".jdks/t", "system/t/Contents/Home"})
  void theUsualPlacesAreSearched(String folder) throws IOException {
    java("system/old", "1.8.0_452");
    Path java = java(folder, "25");

    assertThat(found()).isEqualTo(java);
  }

  @Test
  void mavensToolchainsAreSearched() throws IOException {
    Path java = java("my tools/jdk", "26.0.1");
    Files.writeString(
        Files.createDirectory(home.resolve(".m2")).resolve("toolchains.xml"),
        "<jdkHome>%s</jdkHome><jdkHome>\n  %s\n</jdkHome>".formatted(home.resolve("gone"), java));

    assertThat(found()).isEqualTo(java);
  }

  @Test
  void thePropertyNamesAFolderOrAProgramAndNothingElseIsTried() throws IOException {
    java("own", "25");
    Path chosen = java("chosen", "25.0.1");
    for (Path name : List.of(chosen, chosen.resolve("bin/java"))) {
      properties.setProperty("flotilla.test.java", name.toString());
      assertThat(found()).isEqualTo(chosen);
    }

    java("chosen", "24");
    assertThatIllegalStateException()
        .isThrownBy(this::found)
        .withMessageContaining("not in " + chosen);
  }

  @Test
  void withoutJava25TheErrorSaysHowToGetItAndNamesTheContainer() {
    assertThatIllegalStateException()
        .isThrownBy(this::found)
        .withMessageContainingAll("Java 25", "adoptium", "flotilla.test.java", "FlotillaContainer");
  }

  @Test
  void onWindowsTheErrorNamesTheContainer() throws IOException {
    java("own", "25");
    properties.setProperty("os.name", "Windows 11");

    assertThatIllegalStateException().isThrownBy(this::found).withMessageContaining("Container");
  }
}
