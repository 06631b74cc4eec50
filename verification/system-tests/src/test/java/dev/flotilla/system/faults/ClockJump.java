package dev.flotilla.system.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Map;
import java.util.Set;
import org.awaitility.Awaitility;

/** The leader's wall clock jumps forward by an hour and back again, which must have no effect. */
final class ClockJump implements FaultCase {
  private static final Duration JUMP = Duration.ofHours(1);

  /** Far less than the jump, more than an election on a busy machine. */
  private static final Duration MAX_GAP = Duration.ofSeconds(20);

  private int victim;
  private long oldTerm;
  private Path offset = Path.of("");

  @Override
  public String name() {
    return "wall clock of the leader jumps";
  }

  @Override
  public Set<Need> needs() {
    return Set.of(Need.FAKETIME);
  }

  @Override
  public void prepare(FaultedCluster cluster) {
    victim = cluster.followers().getFirst();
    offset = cluster.directory().resolve("clock-offset");
    write("+0");
    ServerProcess node = cluster.node(victim);
    node.end();
    node.start(
        Map.of(
            "LD_PRELOAD",
            HostTools.fakeTime().orElseThrow().toString(),
            "FAKETIME_TIMESTAMP_FILE",
            offset.toString(),
            "FAKETIME_CACHE_DURATION",
            "1",
            "FAKETIME_DONT_FAKE_MONOTONIC",
            "1"));
    cluster.awaitHealthy();
    cluster.makeLeader(victim);
  }

  @Override
  public void inject(FaultedCluster cluster) {
    oldTerm = cluster.term();
    write("+" + JUMP.toSeconds());
    Awaitility.await("the clock of n" + victim + " has jumped")
        .until(() -> ahead(cluster).compareTo(JUMP.dividedBy(2)) > 0);
  }

  private void write(String text) {
    try {
      Files.writeString(offset, text + "\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns how far the node's clock is ahead of ours, according to its HTTP Date header. */
  private Duration ahead(FaultedCluster cluster) throws IOException {
    try (PlainHttp http = new PlainHttp(cluster.httpAddress(victim))) {
      PlainHttp.Answer answer = http.send("GET", "/livez", Map.of(), new byte[0], 2_000);
      return Duration.between(
          Instant.now(),
          ZonedDateTime.parse(answer.header("date"), DateTimeFormatter.RFC_1123_DATE_TIME)
              .toInstant());
    }
  }

  @Override
  public String shown(FaultedCluster cluster) {
    Duration ahead;
    try {
      ahead = ahead(cluster);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    assertThat(ahead).isGreaterThan(JUMP.minusMinutes(1));
    // Leadership is not asserted, because on a busy machine it changes for unrelated reasons.
    return "n"
        + victim
        + " was "
        + ahead.toMinutes()
        + " min ahead, term "
        + oldTerm
        + " -> "
        + cluster.term();
  }

  @Override
  public void heal(FaultedCluster cluster) {
    write("+0");
    if (!cluster.node(victim).isAlive()) {
      cluster.node(victim).start();
    }
  }

  /** Restarts the node without libfaketime, which would slow it down during the next fault. */
  @Override
  public void leave(FaultedCluster cluster) {
    cluster.node(victim).end();
    cluster.node(victim).start();
  }

  @Override
  public void judge(FaultTrial.Course course) {
    long gap =
        course
            .clients()
            .timeline()
            .longestGapNanos("g1", course.injectedNanos(), course.healedNanos());
    assertThat(Duration.ofNanos(gap)).as("longest time without a success").isLessThan(MAX_GAP);
  }
}
