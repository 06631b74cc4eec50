package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ScanCommandTest {
  private final CommandRun run = new CommandRun();
  @AutoClose private final FakeBalancer balancer = new FakeBalancer();

  private int scan(String... arguments) {
    List<String> all = new ArrayList<>(List.of("scan"));
    all.addAll(List.of(arguments));
    all.addAll(List.of("--cluster", balancer.url()));
    return run.run(all.toArray(String[]::new));
  }

  private void keys(int count) {
    for (int i = 0; i < count; i++) {
      balancer.put(String.format("k%04d", i), "v");
    }
  }

  @Test
  void keysArePrintedAsATableWithHeadings() {
    balancer.put("a", "hello");
    balancer.put("session", "x", "30s");
    assertThat(scan()).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines())
        .containsExactly(
            "KEY      REVISION  SIZE  EXPIRES",
            "a               1     5",
            "session         2     1  1970-01-01T00:00:01Z");
    assertThat(run.err()).isEmpty();
  }

  @Test
  void aPrefixIsEncodedAndObeyed() {
    balancer.put("user/ä&b", "1");
    balancer.put("other", "1");
    assertThat(scan("user/ä&", "--keys-only")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).containsExactly("user/ä&b");
  }

  @Test
  void pagesAreFollowedToTheEnd() {
    keys(25);
    balancer.pageKeys = 10;
    assertThat(scan("--keys-only")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).hasSize(25).contains("k0000", "k0010", "k0024");
    assertThat(balancer.requests).hasSize(3);
    assertThat(run.err()).isEmpty();
  }

  @Test
  void truncationByTheLimitIsReported() {
    keys(11);
    assertThat(scan("--limit", "10", "--keys-only")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).hasSize(10);
    assertThat(run.err()).contains("the first 10 keys; more follow");
  }

  @Test
  void aScanIntoAFileHasNoDefaultLimit() {
    keys(1_001);
    assertThat(scan("-o", "json")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).hasSize(1_001);
  }

  @Test
  void aValueThatItsPageLacksIsReadOrReported() {
    balancer.put("large", "hello");
    String page = "{'keys':[{'key':'large','revision':1,'size':5},{'key':'gone','size':1}%s]}";
    balancer.answerNext("GET", 200, page.formatted("").replace('\'', '"'));
    assertThat(scan("--values", "-o", "json")).as(run::err).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).singleElement().asString().contains("\"value\":\"hello\"");

    balancer.answerNext(
        "GET", 200, page.formatted(",{'key':'h','type':'hash'}").replace('\'', '"'));
    assertThat(scan("--values", "-o", "json")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("the value of h");
  }

  @Test
  void aLimitThatIsJustEnoughLeavesNothingOut() {
    keys(10);
    balancer.pageKeys = 4;
    assertThat(scan("--limit", "10", "--keys-only")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).hasSize(10);
    assertThat(run.err()).isEmpty();
  }

  @Test
  void moreThanOnePageOfRowsHasOneHeading() {
    keys(1_001);
    assertThat(scan("--limit", "2000")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).hasSize(1_002);
    assertThat(run.outLines().stream().filter(line -> line.startsWith("KEY"))).hasSize(1);
  }

  @Test
  void jsonOutputIsOneDocumentPerKey() {
    balancer.put("a\nb", "hello");
    assertThat(scan("-o", "json")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).containsExactly("{\"key\":\"a\\nb\",\"revision\":1,\"size\":5}");
  }

  @Test
  void aKeyThatWouldNotStayOnItsLineIsShownInBase64() {
    balancer.put("a\nb", "hello");
    scan("--keys-only");
    assertThat(run.outLines()).containsExactly("base64:YQpi");
  }

  @Test
  void anEmptyResultPrintsOnlyTheHeadings() {
    assertThat(scan("none/")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).containsExactly("KEY  REVISION  SIZE  EXPIRES");
  }

  @Test
  void aRepeatedCursorFailsTheScan() {
    balancer.answerNext("GET", 200, "{\"keys\":[],\"cursor\":\"c\"}");
    balancer.answerNext("GET", 200, "{\"keys\":[],\"cursor\":\"c\"}");
    assertThat(scan()).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("returned the same cursor twice");
  }

  @Test
  void aServerThatIsNotABalancerIsReported() {
    balancer.answerNext("GET", 404, "");
    assertThat(scan()).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("Is it a balancer");
    balancer.answerNext("GET", 200, "<html>");
    assertThat(scan()).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("sent an unexpected response");
  }

  @Test
  void aGroupWithoutALeaderExitsWithNoQuorum() {
    balancer.answerNext("GET", 503, "{\"code\":\"NO_LEADER\",\"detail\":\"g1 has no leader\"}");
    assertThat(scan()).isEqualTo(ExitCode.NO_QUORUM);
  }

  @Test
  void aLimitBelowOneIsAUsageError() {
    assertThat(scan("--limit", "0")).isEqualTo(ExitCode.USAGE);
    assertThat(balancer.requests).isEmpty();
  }

  @Test
  void keysThatAreNoTextKeepTheirBytes() {
    String page =
        "{\"keys\":[{\"key_base64\":\"/w==\",\"revision\":7,\"size\":1}],\"cursor\":null}";
    balancer.answerNext("GET", 200, page);
    balancer.answerNext("GET", 200, page);
    assertThat(scan("--keys-only")).isEqualTo(ExitCode.DONE);
    assertThat(scan("-o", "json", "--keys-only")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).containsExactly("base64:/w==", "{\"keyBase64\":\"/w==\"}");
  }
}
