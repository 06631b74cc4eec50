package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class CasCommandTest {
  private final CommandRun run = new CommandRun();
  @AutoClose private final FakeBalancer balancer = new FakeBalancer();

  private int cas(String... arguments) {
    List<String> all = new ArrayList<>(List.of("cas", "--cluster", balancer.url()));
    all.addAll(List.of(arguments));
    return run.run(all.toArray(String[]::new));
  }

  @Test
  void theExpectedValueIsReplaced() {
    balancer.put("state", "ready");
    assertThat(cas("state", "ready", "running")).isEqualTo(ExitCode.DONE);
    assertThat(balancer.text("state")).isEqualTo("running");
    assertThat(run.outLines()).containsExactly("replaced, revision 2");
  }

  @Test
  void aDifferentValueExitsWithCompareFailed() {
    balancer.put("state", "done");
    assertThat(cas("state", "ready", "running")).isEqualTo(ExitCode.COMPARE_FAILED);
    assertThat(balancer.text("state")).isEqualTo("done");
    assertThat(balancer.requests).hasSize(1);
    assertThat(run.err()).contains("another one (revision 1)", "flotilla get state");
  }

  @Test
  void aConcurrentWriteOfTheSameValueExitsWithCompareFailed() {
    balancer.put("state", "ready");
    balancer.beforePut.add(() -> balancer.put("state", "ready"));
    assertThat(cas("state", "ready", "running")).isEqualTo(ExitCode.COMPARE_FAILED);
    assertThat(balancer.text("state")).isEqualTo("ready");
    assertThat(run.err()).contains("was changed since");
  }

  @Test
  void anAbsentKeyExitsWithNotFound() {
    assertThat(cas("state", "ready", "running")).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(balancer.values).isEmpty();
  }

  @Test
  void theAbsentFlagCreatesAKeyButNeverReplacesOne() {
    assertThat(cas("--absent", "lock", "me")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).containsExactly("created, revision 1");
    assertThat(cas("--absent", "lock", "you")).isEqualTo(ExitCode.COMPARE_FAILED);
    assertThat(balancer.text("lock")).isEqualTo("me");
  }

  @Test
  void jsonNamesTheRevision() {
    assertThat(cas("--absent", "lock", "me", "-o", "json")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines())
        .containsExactly("{\"key\":\"lock\",\"created\":true,\"revision\":\"1\",\"group\":\"g1\"}");
  }

  @Test
  void theTtlOptionIsSentWithTheNewValue() {
    balancer.put("lock", "me");
    assertThat(cas("--ttl", "30s", "lock", "me", "me")).isEqualTo(ExitCode.DONE);
    assertThat(balancer.requests.getLast()).isEqualTo("PUT /v1/kv/lock?ttl=30s");
  }

  @Test
  void anUnknownOutcomeIsReportedAndNotRetried() {
    balancer.put("state", "ready");
    balancer.answerNext(
        "PUT",
        504,
        "{\"code\":\"TIMEOUT\",\"outcome\":\"unknown\",\"detail\":\"No answer in time\"}");
    assertThat(cas("state", "ready", "running")).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(run.err()).contains("Whether it took effect is unknown.");
    assertThat(balancer.requests).hasSize(2);
  }

  @Test
  void tooFewOrTooManyValuesAreAUsageError() {
    assertThat(cas("state")).isEqualTo(ExitCode.USAGE);
    assertThat(cas("state", "ready")).isEqualTo(ExitCode.USAGE);
    assertThat(cas("--absent", "state", "ready", "running")).isEqualTo(ExitCode.USAGE);
    assertThat(balancer.requests).isEmpty();
  }

  @Test
  void valuesMayBeginWithADash() {
    balancer.put("offset", "-x");
    assertThat(cas("--", "offset", "-x", "-y")).isEqualTo(ExitCode.DONE);
    assertThat(balancer.text("offset")).isEqualTo("-y");
  }
}
