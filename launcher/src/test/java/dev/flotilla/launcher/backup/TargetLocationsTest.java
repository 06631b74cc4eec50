package dev.flotilla.launcher.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TargetLocationsTest {
  @Test
  void foldersAreDistinctTargetsUnlessLinkedEmptyOrAbsent(@TempDir Path root) throws IOException {
    Path here = Files.createDirectories(root.resolve("here/generation")).getParent();
    Path copy = Files.createDirectories(root.resolve("copy/generation")).getParent();
    Path link = Files.createSymbolicLink(root.resolve("link"), here);
    Path unmounted = Files.createDirectory(root.resolve("unmounted"));

    assertThat(new Path[] {here, copy, link, unmounted, root.resolve("absent")})
        .filteredOn(other -> TargetLocations.areDistinct(here.toString(), other.toString()))
        .containsExactly(copy);
  }

  @Test
  void bucketsAndPrefixesTellTargetsApartAndEndpointsDoNot() {
    assertThat(
            new String[] {
              "s3://acme/db", "s3://acme/db at https://b:9000 (2)", "s3://acme/db2", "s3://other/db"
            })
        .filteredOn(other -> TargetLocations.areDistinct("s3://acme/db at https://a", other))
        .containsExactly("s3://acme/db2", "s3://other/db");
  }
}
