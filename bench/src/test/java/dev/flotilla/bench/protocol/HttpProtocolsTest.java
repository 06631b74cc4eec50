package dev.flotilla.bench.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how the benchmark encodes HTTP requests and validates the responses. */
class HttpProtocolsTest {

  private static final String DONE = "{\"response\":\"\",\"error_code\":\"SUCCESS\"}";
  private static final LoadOperation SET = new LoadOperation.Set(bytes("k"), bytes("v"));

  private final FormProtocol form = new FormProtocol("db:8080");
  private final RestProtocol rest = new RestProtocol("db:8080");
  private final List<@Nullable String> ends = new ArrayList<>();

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private @Nullable OperationFailure check(
      HttpProtocol protocol, LoadOperation operation, int status, long revision, String body) {
    Map<String, String> headers =
        Map.of("X-Flotilla-Group", "g2", "X-Flotilla-Revision", Long.toString(revision));
    CheckedAnswer answer =
        protocol.check(operation, new HttpAnswer(status, headers::get, bytes(body)));
    if (operation instanceof LoadOperation.Scan && answer.failure() == null) {
      ends.add(answer.cursor());
    }
    return answer.failure();
  }

  private static String sent(HttpProtocol protocol, LoadOperation operation) {
    ByteBuf out = Unpooled.buffer();
    protocol.encode(operation, out);
    return out.toString(UTF_8);
  }

  private static String code(@Nullable OperationFailure failure) {
    return failure == null ? "" : failure.code();
  }

  private LoadOperation.Scan scan(int limit, String cursor) {
    return new LoadOperation.Scan(bytes("k-"), limit, cursor);
  }

  @Test
  void formsAreEscaped() {
    assertThat(FormProtocol.form(new LoadOperation.Set(bytes("a b"), bytes("x|y&z=é+%"))))
        .asString(UTF_8)
        .isEqualTo("key=a%20b&request=SET%7Ca%20b%7Cx%7Cy%26z%3D%C3%A9%2B%25");
    assertThat(sent(form, SET))
        .isEqualTo(
            "POST /request HTTP/1.1\r\n"
                + "Host: db:8080\r\n"
                + "Content-Type: application/x-www-form-urlencoded\r\n"
                + "Content-Length: 25\r\n\r\n"
                + "key=k&request=SET%7Ck%7Cv");
  }

  @Test
  void anAckedSetIsComparedByteForByte() {
    assertThat(check(form, SET, 200, 1, DONE)).isNull();
    assertThat(code(check(form, SET, 200, 1, DONE.replace(",", ", ")))).isEqualTo("MISMATCH");
    assertThat(code(check(form, SET, 200, 1, ""))).isEqualTo("MISMATCH");
  }

  @Test
  void aReadMustFindTheKeysOwnValue() {
    LoadOperation get = new LoadOperation.Get(bytes("k"), bytes("007"), 5);
    for (String value : List.of("007ab", "008ab", "007abc")) {
      String expected = value.equals("007ab") ? "" : "MISMATCH";
      String found = DONE.replace("\"\"", "\"1|" + value + "\"");
      assertThat(code(check(form, get, 200, 1, found))).isEqualTo(expected);
      assertThat(code(check(rest, get, 200, 1, value))).isEqualTo(expected);
    }
    assertThat(code(check(form, get, 200, 0, DONE.replace("\"\"", "\"0|\""))))
        .isEqualTo("MISMATCH");
    assertThat(code(check(rest, get, 404, 0, "{}"))).isEqualTo("MISMATCH");
  }

  @Test
  void escapesInAValueAreUndone() {
    LoadOperation get = new LoadOperation.Get(bytes("k"), bytes("a\"b"), 3);
    assertThat(check(form, get, 200, 1, DONE.replace("\"\"", "\"1|a\\\"b\""))).isNull();
  }

  @Test
  void anErrorCountsAsNotAppliedOnlyIfItsBodySaysSo() {
    for (HttpProtocol protocol : List.of(form, rest)) {
      String member = protocol == form ? "error_code" : "code";
      String refusal = "{\"" + member + "\":\"OVERLOADED\",\"outcome\":\"not_applied\"}";
      assertThat(check(protocol, SET, 429, 0, refusal))
          .isEqualTo(new OperationFailure("OVERLOADED", Effect.NOT_APPLIED, "429 " + refusal));
      assertThat(check(protocol, SET, 502, 0, "<html>"))
          .isEqualTo(new OperationFailure("HTTP_502", Effect.UNKNOWN, "502 <html>"));
    }
  }

  @Test
  void restHasARequestForEachOperation() {
    assertThat(line(new LoadOperation.Set(bytes("a/b"), bytes("v")))).isEqualTo("PUT /v1/kv/a%2Fb");
    assertThat(line(new LoadOperation.Get(bytes("k"), new byte[0], -1))).isEqualTo("GET /v1/kv/k");
    assertThat(line(scan(7, ""))).isEqualTo("GET /v1/kv?prefix=k-&limit=7");
    assertThat(line(scan(7, "AQ"))).endsWith("&cursor=AQ");
    assertThat(sent(rest, new LoadOperation.SetIf(bytes("k"), bytes("v"), 12)))
        .contains("If-Match: \"12\"\r\n")
        .endsWith("\r\n\r\nv");
  }

  private String line(LoadOperation operation) {
    return sent(rest, operation).lines().findFirst().orElseThrow().replace(" HTTP/1.1", "");
  }

  @Test
  void aWriteOverRestRaisesTheRevision() {
    LoadOperation conditional = new LoadOperation.SetIf(bytes("k"), bytes("v"), 5);
    assertThat(check(rest, SET, 201, 1, "")).isNull();
    assertThat(check(rest, conditional, 200, 6, "")).isNull();
    assertThat(code(check(rest, SET, 200, 0, ""))).isEqualTo("MISMATCH");
    assertThat(code(check(rest, conditional, 200, 5, ""))).isEqualTo("MISMATCH");
    assertThat(code(check(rest, conditional, 412, 7, "{}"))).isEqualTo("CONFLICT");
  }

  @Test
  void aListIsCheckedAndTellsWhereItEnds() {
    String two =
        "{\"keys\":[{\"key\":\"k-1\",\"revision\":1,\"size\":3},"
            + "{\"key\":\"k-2\",\"revision\":4,\"size\":3}],\"cursor\":";
    assertThat(check(rest, scan(2, ""), 200, 0, two + "\"next\"}")).isNull();
    assertThat(check(rest, scan(2, ""), 200, 0, two + "null}")).isNull();
    assertThat(ends).containsExactly("next", null);
    for (String wrong : List.of(two, two.replace("k-2", "x-2") + "null}", "[]")) {
      assertThat(code(check(rest, scan(2, ""), 200, 0, wrong))).isEqualTo("MISMATCH");
    }
    assertThat(code(check(rest, scan(1, ""), 200, 0, two + "null}"))).isEqualTo("MISMATCH");
    assertThat(ends).hasSize(2);
  }
}
