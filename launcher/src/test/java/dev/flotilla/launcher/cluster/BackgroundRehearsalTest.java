package dev.flotilla.launcher.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
final class BackgroundRehearsalTest {
  @TempDir private Path folder;

  @Test
  void stopEndsTheRehearsalAndItsCluster() throws Exception {
    Path pids = folder.resolve("pids");
    Path script = folder.resolve("flotilla");
    Files.writeString(
        script,
        """
        #!/bin/sh
        tail -f /dev/null &
        echo $$ $! >"%1$s.next" && mv "%1$s.next" "%1$s"
        while :; do wait; done
        """
            .formatted(pids));
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
    BackgroundRehearsal rehearsal = new BackgroundRehearsal(script.toString(), "up");
    assertThat(rehearsal.notice()).isPresent();
    rehearsal.start();
    Awaitility.await().until(() -> Files.exists(pids));
    String[] started = Files.readString(pids).strip().split(" ", -1);
    ProcessHandle own = ProcessHandle.of(Long.parseLong(started[0])).orElseThrow();
    ProcessHandle cluster = ProcessHandle.of(Long.parseLong(started[1])).orElseThrow();

    rehearsal.stop();

    assertThat(own.isAlive()).isFalse();
    // An orphan that nobody has reaped yet counts as alive, but no longer has a command.
    Awaitility.await().atMost(1, TimeUnit.MINUTES).until(() -> cluster.info().command().isEmpty());
  }

  @Test
  void withTheCacheInPlaceNothingIsAnnounced() {
    assertThat(new BackgroundRehearsal("flotilla", null).notice()).isEmpty();
  }
}
