package dev.flotilla.system.build;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** If {@link Sources} missed a dependency, {@link SuitesTest} would silently pass. */
final class SourcesTest {
  @TempDir private Path root;

  @Test
  void aClassUsesWhatItsCodeNamesAndWhatThatUses() throws IOException {
    String test =
        write(
            "app/src/test/java/dev/flotilla/app/AppTest.java",
            """
            import static dev.flotilla.help.Helper.Inner.help;
            /** Unused is only a word here. */
            class AppTest {
              char quote = '"'; // and Unused here
              Object[] all = {Neighbour.LIMIT, "Unused", "../docs/page.md", "/cases/all.txt"};
              Object other = new dev.flotilla.lib.Qualified();
            }
            """);
    List<String> used =
        List.of(
            test,
            write("app/pom.xml", ""),
            write("app/src/main/java/dev/flotilla/app/Neighbour.java", ""),
            write(
                "app/src/test/java/dev/flotilla/help/Helper.java", "import dev.flotilla.lib.Far;"),
            write("app/src/test/resources/cases/all.txt", ""),
            write("docs/page.md", ""),
            write("lib/pom.xml", ""),
            write("lib/src/main/java/dev/flotilla/lib/Far.java", "dev.flotilla.proto.kv.v1.Put p;"),
            write("lib/src/main/java/dev/flotilla/lib/Qualified.java", ""),
            "proto/src/main/protobuf");
    write("app/src/main/java/dev/flotilla/app/Unused.java", "");
    write("lib/src/test/java/dev/flotilla/help/Helper.java", "");

    assertThat(new Sources(root).usedBy(List.of(test))).containsOnlyKeys(used);
  }

  private String write(String file, String text) throws IOException {
    Files.createDirectories(root.resolve(file).getParent());
    Files.writeString(root.resolve(file), text);
    return file;
  }
}
