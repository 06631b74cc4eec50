package dev.flotilla.launcher.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests {@code flotilla txn}, directly and through the shell's {@code commit}. JSON is written with
 * single quotes here.
 */
final class TxnCommandTest {
  private static final String GET = json("{'op':'get','key':'a'}\n");

  private final CommandRun run = new CommandRun();
  @AutoClose private final FakeBalancer balancer = new FakeBalancer();

  private static String json(String text) {
    return text.replace('\'', '"');
  }

  private int txn(String lines) {
    InputStream in = new ByteArrayInputStream(lines.getBytes(UTF_8));
    return run.run(new TxnCommand(run.terminal, () -> in), "--cluster", balancer.url());
  }

  private int shell(String lines) {
    InputStream before = System.in;
    System.setIn(new ByteArrayInputStream(lines.getBytes(UTF_8)));
    try {
      return run.run("shell", "--keep-going", "--cluster", balancer.url());
    } finally {
      System.setIn(before);
    }
  }

  @Test
  void aFailedConditionIsExitCodeFourAndNamesItsLine() {
    balancer.answerNext(
        "POST",
        412,
        json("{'op':1,'outcome':'not_applied','detail':'operation 1 (get): changed'}"));

    assertThat(txn("# a note\n" + GET + "\n" + GET)).isEqualTo(ExitCode.COMPARE_FAILED);

    assertThat(run.err()).contains("Line 4 (get): changed. It had no effect.");
    assertThat(run.out()).isEmpty();
  }

  @Test
  void nothingIsSentIfOneLineIsWrongOrTooMany() {
    assertThat(txn(GET + json("{'op':'put','key':'a','keep_tl':true}"))).isEqualTo(ExitCode.FAILED);
    assertThat(txn(GET.repeat(1_001))).isEqualTo(ExitCode.FAILED);

    assertThat(run.err()).contains("Line 2: There is no field keep_tl", "keep_ttl", "Line 1001");
    assertThat(balancer.requests).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'ops':[%s,%s]}",
        "# a note\r\n{\r\n  'ops': [\r\n    %s,\r\n\r\n    %s\r\n  ]\r\n}\r\n",
        "[%s,\n%s]"
      })
  void theBodyOfTheRouteIsSentAsItIs(String form) {
    String get = GET.strip();
    balancer.answerNext("POST", 200, json("{'results':[{'status':404},{'status':404}]}"));

    assertThat(txn(json(form).formatted(get, get))).as(run::err).isEqualTo(ExitCode.DONE);

    assertThat(balancer.lastBody).isEqualTo(json("{'ops':[%s,%s]}").formatted(get, get));
    assertThat(run.outLines()).hasSize(2);
  }

  @Test
  void aFailureNamesItsOperationWithinALine() {
    balancer.answerNext(
        "POST",
        412,
        json("{'op':1,'outcome':'not_applied','detail':'operation 1 (get): changed'}"));

    assertThat(txn(json("{'ops':[%s,%s]}").formatted(GET.strip(), GET.strip())))
        .isEqualTo(ExitCode.COMPARE_FAILED);

    assertThat(run.err()).contains("Line 1, operation 2 (get): changed.");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          {"op":"add","key":"a","delta":NaN}       | NaN is not a number that JSON allows
          {"op":"add","key":"a","delta":-Infinity} | -Infinity is not a number
          {"op":"add","key":"a","delta":+1}        | plus sign
          {"op":"get","key":"a"} {"op":"get"}      | follows
          {"op":"get","key":"a"} // why            | comment
          {"op":"get","key":"a"]                   | expected '}'
          {"op":"get","key":"a",}                  | column 23
          {'op':'get'}                             | double-quote
          {"op":"get","key":"a                     | end-of-input
          {"ops":[],"id":"x"}                      | ops and no other
          {"ops":{}}                               | array
          {"ops":[{"op":"get","kei":"a"}]}         | did you mean key?
          {"key":"a","value":"1","revision":3}     | flotilla import
          SET a 1                                  | {"op":"put","key":"a","value":"1"}
          """)
  void aWrongLineIsExplainedWithoutTheParsersSettings(String line, String words) {
    assertThat(txn(GET + line)).isEqualTo(ExitCode.FAILED);

    assertThat(run.err())
        .contains("Line 2", words)
        .doesNotContain("`", "Feature", "enable", "VALUE_", "Source", "did you mean op?");
    assertThat(balancer.requests).isEmpty();
  }

  @Test
  void aMistakeInABodyOfManyLinesHasItsOwnLine() {
    assertThat(txn(json("\n{'ops':[\n{'op':'get','key':'a'},\n{'op':'add','delta':NaN}\n]}")))
        .isEqualTo(ExitCode.FAILED);

    assertThat(run.err()).contains("Line 4: ", "NaN");
  }

  @ParameterizedTest
  @CsvSource({
    "set k v EX 60, --ttl 60s",
    "set k v nx px 500, --if-absent --ttl 500ms",
    "multi, begin",
    "hset h f v, redis-cli"
  })
  void theShellSaysWhatTakesThePlaceOfRedissWords(String line, String advice) {
    assertThat(shell(line)).isEqualTo(ExitCode.USAGE);

    assertThat(run.err()).contains(advice);
  }

  @Test
  void theShellStoresNoWordThatHasLostItsQuotes() {
    assertThat(shell("set k user:'ann'\n")).isEqualTo(ExitCode.USAGE);

    assertThat(balancer.values).isEmpty();
  }

  @Test
  void anAnswerWithoutAllResultsIsNoSuccess() {
    balancer.answerNext("POST", 200, json("{'results':[{'status':404}]}"));

    assertThat(txn(GET + GET)).isEqualTo(ExitCode.FAILED);

    assertThat(run.err()).contains("unknown");
  }

  @Test
  void anUnknownOutcomeWithoutAnIdWarnsOfARepeat() {
    balancer.answerNext("POST", 502, "<html>a proxy</html>");

    assertThat(txn(GET)).isEqualTo(ExitCode.FAILED);

    assertThat(run.err()).contains("twice", "--id");
  }

  @Test
  void anIdIsSentWithEachAttempt() {
    balancer.answerNext("POST", 504, json("{'outcome':'unknown'}"));
    balancer.answerNext("POST", 503, json("{'outcome':'not_applied'}"));

    assertThat(shell("begin\nincr a\ncommit --id pay-7\n".repeat(2))).isNotZero();

    assertThat(balancer.identities).containsExactly("pay-7 1", "pay-7 1");
    assertThat(run.err()).contains("Repeat it unchanged");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "begin\nset a 1\n",
        "begin\nset a 1\nexit\n",
        "begin now\nset a 1\ncommit\n",
        "begin\nset a 1\nset b\ncommit\n",
        "begin\nset a 1\nset b 'open\ncommit\n",
        "begin\nset a 1\nscan\ncommit\n",
        "begin\nset a 1\nbegin\nset b 1\ncommit\n",
        "begin\ndelete --prefix a\ncommit\n",
        "begin\nset a 1\n{\"op\":\ncommit\n",
        "begin\nset a 1\nabort\ncommit\n"
      })
  @Tag("slow")
  void theShellSendsNoPartOfATransactionWithAMistake(String lines) {
    assertThat(shell(lines)).isNotZero();

    assertThat(balancer.requests).isEmpty();
  }

  @Test
  void theShellNamesANoBreakSpace() {
    assertThat(shell("get\u00a0a")).isEqualTo(ExitCode.USAGE);

    assertThat(run.err()).contains("no-break space");
  }
}
