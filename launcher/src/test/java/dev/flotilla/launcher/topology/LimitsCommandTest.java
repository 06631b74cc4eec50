package dev.flotilla.launcher.topology;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.operations.LimitsReport;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.data.FakeBalancer;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.json.Json;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LimitsCommandTest {
  private static final int MIB = 1 << 20;

  private final FakeBalancer balancer = new FakeBalancer();
  private final CommandRun run = new CommandRun();
  private long nanos;

  @AfterEach
  void close() {
    balancer.close();
  }

  private void answer(String method, int mebibytes, @Nullable Integer ofFile) {
    LimitsReport report =
        new LimitsReport("Raised.", false, true, mebibytes * MIB, 4 * MIB, ofFile);
    balancer.answerNext(method, 200, Json.text(report));
  }

  /** Runs {@code limits raise} with a fake clock that allows two polls before the timeout. */
  private int raise() {
    Poller poller = new Poller(() -> nanos, _ -> nanos += TimeUnit.MINUTES.toNanos(1));
    return run.run(new LimitsCommand(run.terminal, poller), "raise", "-c", balancer.url());
  }

  @Test
  void raiseWaitsForTheGroupsAndWarnsOfALowerConfiguredLimit() {
    answer("PUT", 1, MIB);
    answer("GET", 1, MIB);
    answer("GET", 4, MIB);

    assertThat(raise()).as(run::err).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).containsExactly("Raised.");
    assertThat(run.err()).contains("takes only 1MiB", "limits.value-bytes");
  }

  @Test
  void raiseExitsWithNoQuorumIfTheNewLimitNeverTakesEffect() {
    answer("PUT", 1, null);
    answer("GET", 1, null);
    answer("GET", 1, null);

    assertThat(raise()).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(run.out()).isEmpty();
  }
}
