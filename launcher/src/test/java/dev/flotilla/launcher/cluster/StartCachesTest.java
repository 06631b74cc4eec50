package dev.flotilla.launcher.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StartCachesTest {
  /** Stands in for the start script. Its first port is taken, and it cannot cache a balancer. */
  private static final String SCRIPT =
      """
      #!/usr/bin/env bash
      umask 077
      options=${FLOTILLA_JAVA_OPTS:-}
      case "$*" in
      *27080*) exit 1 ;;
      up*)
        echo follower >"$FLOTILLA_REHEARSAL/node.1"
        echo leader and follower >"$FLOTILLA_REHEARSAL/node.2"
        touch "$FLOTILLA_REHEARSAL"/{balancer.3,ready}
        ;;
      rehearse-commands) echo classes >"${options##*=}" ;;
      node) [[ "$options" =~ Configuration=([^ ]*) ]] && cp "${BASH_REMATCH[1]}" "${options##*=}" ;;
      balancer) echo half >"${options##*=}" && exit 1 ;;
      esac
      """;

  @TempDir private Path caches;
  @TempDir private Path work;

  private StartCaches maker;

  @BeforeEach
  void install() throws IOException {
    Path script = Files.writeString(work.resolve("flotilla"), SCRIPT);
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
    maker = new StartCaches(script.toString(), caches, work);
  }

  @Test
  void theLargestRecordingBecomesACacheThatOtherUsersCanRead() throws Exception {
    maker.make(List.of("processes"), List.of("node", "up"));

    assertThat(caches.toFile().list()).containsExactlyInAnyOrder("command.jsa", "node.aot");
    assertThat(caches.resolve("node.aot")).hasContent("leader and follower");
    assertThat(Files.getPosixFilePermissions(caches.resolve("node.aot")))
        .isEqualTo(PosixFilePermissions.fromString("rw-r--r--"));
  }

  @Test
  void nothingRunsForCachesThatExistOrAreNotWanted() throws Exception {
    maker.make(List.of("processes", "up"), List.of("single"));

    assertThat(caches).isEmptyDirectory();
  }
}
