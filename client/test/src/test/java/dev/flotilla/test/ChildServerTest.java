package dev.flotilla.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shell scripts stand in for servers that misbehave. EmbeddedServerIT runs the real one. */
final class ChildServerTest {
  /** Gives the scripts the data directory, the etcd address, and a way to report readiness. */
  private static final String PRELUDE =
      """
      for argument; do
        case "$argument" in
        --data-dir=*) data=${argument#*=} ;;
        --set=balancer.etcd=*) etcd=${argument##*=} ;;
        esac
      done
      home=$(dirname "$0")
      echo "$etcd" >>"$home/attempts"
      serve() { echo "{\\"ready\\":true,\\"etcd\\":$1}"; exec cat; }
      """;

  @TempDir private Path temp;

  private ChildServer start(String script, Duration timeout) throws Exception {
    ServerJava java = new ServerJava(FakeFiles.java(temp.resolve("java"), "25", PRELUDE + script));
    return ChildServer.start(java, FakeFiles.cache(temp), FakeFiles.artifact(temp, ""), timeout);
  }

  private void assertNothingIsLeft() throws IOException {
    assertThat(FakeFiles.cached(temp, "run-")).isEmpty();
    assertThat(ProcessHandle.current().children()).isEmpty();
  }

  @Test
  void takenPortsAreReplaced() throws Exception {
    String script =
        """
        case $(($(wc -l <"$home/attempts"))) in
        1) echo "A port is taken"; exit 1 ;;
        2) serve null ;;
        *) serve "\\"$etcd\\"" ;;
        esac
        """;
    try (ChildServer server = start(script, Duration.ofMinutes(1))) {
      assertThat(Files.readAllLines(temp.resolve("java/bin/attempts")))
          .hasSize(3)
          .endsWith(server.address(ChildServer.Port.ETCD));
    }
    assertNothingIsLeft();
  }

  @Test
  void aServerThatCannotStartShowsTheEndOfItsOutputAndItsLog() throws IOException {
    String script =
        """
        mkdir -p "$data/logs"; echo "the disk is on fire" >"$data/logs/flotilla.log"
        seq 100000; echo "error: no" >&2; exit 70
        """;

    assertThatIllegalStateException()
        .isThrownBy(() -> start(script, Duration.ofMinutes(1)))
        .withMessageContainingAll("exit code 70", "100000\nerror: no", "the disk is on fire")
        .withMessageNotContaining("\n50000\n");
    assertNothingIsLeft();
  }

  @Test
  void aServerThatHangsIsKilled() throws IOException {
    assertThatIllegalStateException()
        .isThrownBy(() -> start("exec cat", Duration.ofMillis(1)))
        .withMessageContaining("is not ready");
    assertNothingIsLeft();
  }

  @Test
  void anInterruptedStartLeavesNothing() throws IOException {
    Thread.currentThread().interrupt();
    try {
      assertThatException()
          .isThrownBy(() -> start("exec cat", Duration.ofMinutes(1)))
          .isInstanceOf(InterruptedException.class);
    } finally {
      Thread.interrupted();
    }
    assertNothingIsLeft();
    FakeFiles.cache(temp).newRun().close();
  }
}
