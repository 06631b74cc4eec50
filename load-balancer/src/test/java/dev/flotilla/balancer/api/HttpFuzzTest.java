package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.balancer.http.IncomingRequest;
import dev.flotilla.balancer.http.TestConnection;
import dev.flotilla.balancer.http.WebApplication;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.balancer.web.BalancerWeb;
import dev.flotilla.balancer.web.WebServices;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.scan.ScanCursor;
import dev.flotilla.testing.Fuzzer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Requests that are nearly valid, over a connection without a socket, to a fake database that
 * answers in term 7.
 */
final class HttpFuzzTest {
  private static final FakeKv KV = new FakeKv(3);
  private static final FakeOperator OPERATOR = new FakeOperator(KV);
  private static final PrometheusMeterRegistry METERS =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private static final AdmissionControl GATE = TestGates.open(KV, TestApi.LIMITS, METERS);
  private static final BalancerWeb WEB =
      new BalancerWeb(
          new WebServices(KV, GATE, TestApi.feeds(KV), OPERATOR.services(), METERS), Runnable::run);

  private static final Pattern STATUS = Pattern.compile("^HTTP/1\\.1 (\\d{3}) ");
  private static final Pattern TERM =
      Pattern.compile("\r\nX-Flotilla-Term: 7\r\n", Pattern.CASE_INSENSITIVE);
  private static final String JSON = "Content-Type: application/json\n\n";

  @BeforeAll
  static void start() {
    WEB.start().join();
  }

  @AfterAll
  static void close() {
    WEB.close();
    OPERATOR.close();
  }

  @Test
  void fuzzedRequestsCauseNoServerErrorAndRefusedOnesWriteNothing() {
    String cursor = ScanCursor.encode(ByteString.copyFromUtf8("ab"));
    Fuzzer.of("http api")
        .examples(
            "POST /request\n\nkey=a&request=SET|a|1",
            "POST /request\n\nkey=%C3%BC&request=GET%7C%C3%BC%7C",
            "POST /request\nX-Client-Id: c\nX-Request-Seq: 7\nX-Acked-Below: 3\nX-Timeout: 2s\n\n"
                + "request=DELETE|a|&key=a",
            "PUT /v1/kv/a%20b?ttl=30s\nIf-None-Match: *\n\nvalue",
            "PUT /v1/kv/a\nIf-Match: \"17\"\nContent-Encoding: identity\n\nvalue",
            "POST /v1/kv/n?add=5&min=-1&max=100&ttl=2h\n\n",
            "GET /v1/kv/a?consistency=lease\nIf-None-Match: \"1\", W/\"2\"\n\n",
            "HEAD /v1/kv/a?consistency=stale\n\n",
            "DELETE /v1/kv/a\nIf-Match: *\n\n",
            "GET /v1/kv?prefix=a%2F&limit=10&cursor=" + cursor + "\n\n",
            "POST /v1/kv:batch\n"
                + JSON
                + "{\"ops\":[{\"op\":\"put\",\"key\":\"a\",\"value\":\"\\u00fc\",\"ttl\":\"5m\"},"
                + "{\"op\":\"get\",\"key_base64\":\"YWI=\"},"
                + "{\"op\":\"delete\",\"key\":\"a\",\"if_revision\":3},"
                + "{\"op\":\"put\",\"key\":\"b\",\"value_base64\":\"\",\"if_absent\":true}]}",
            "POST /v1/kv:txn\n"
                + JSON
                + "{\"ops\":[{\"op\":\"check\",\"key\":\"t\",\"if_change_revision\":0},"
                + "{\"op\":\"put\",\"key\":\"a\",\"value\":\"1\",\"keep_ttl\":true},"
                + "{\"op\":\"get\",\"key_base64\":\"YWI=\"}]}",
            "POST /api/write\n" + JSON + "{\"data\":\"x\",\"source\":\"y\"}",
            "POST /api/step-down\n" + JSON + "{\"group\":\"g1\"}",
            "POST /api/chaos\n" + JSON + "{\"action\":\"pause\",\"node\":\"n1\"}",
            "POST /api/health\n\n",
            "GET /api/locate?key=a\n\n",
            "GET /api/ring\n\n",
            "GET /ui/kv.js\nIf-None-Match: \"x\"\nAccept-Encoding: gzip\n\n",
            "OPTIONS /v1/kv/a\n\n",
            // Truncating these names for the error message would split a surrogate pair.
            "GET /v1/kv?" + "a".repeat(39) + "%F0%9F%98%80=1\n\n",
            "POST /api/write\n" + JSON + "{\"" + "a".repeat(39) + "\ud83d\ude00\":\"\"}",
            "POST /api/write\n" + JSON + "{\"\\ud83d\":\"\"}")
        .run(HttpFuzzTest::exchange);
  }

  @Test
  void fuzzedFramingCausesNoServerErrorAndEveryExecutedRequestIsAnswered() {
    Fuzzer.of("http framing")
        .examples(
            "POST /request HTTP/1.1\r\nHost: x\r\nContent-Length: 21\r\n\r\nkey=a&request=SET|a|1",
            "PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nok"
                + "GET /v1/kv/a HTTP/1.1\r\nHost: x\r\n\r\n",
            "PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
                + "3\r\nabc\r\n0\r\n\r\nDELETE /v1/kv/a HTTP/1.1\r\nHost: x\r\n\r\n",
            "PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\nTrailer: a\r\n\r\n"
                + "2;x=1\r\nab\r\n0\r\na: b\r\n\r\n",
            "PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\nx",
            "GET /v1/kv/a HTTP/1.0\r\nConnection: keep-alive\r\nHost: [::1]:80\r\n\r\n",
            "HEAD /v1/kv/a;b=c HTTP/1.1\r\nHost: db.local\r\n\r\n",
            "PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nOrigin: http://x\r\nSec-Fetch-Site: none\r\n\r\n")
        .run(input -> {
          String answers = answers(input);
          assertThat(answers).doesNotContain("HTTP/1.1 5");
          assertThat(TERM.matcher(answers).results().count())
              .isEqualTo(
                  KV.seen.stream().filter(seen -> !(seen instanceof KvRequest.Scan)).count());
        });
  }

  private static void exchange(byte[] input) {
    String answer = answers(request(input));
    Matcher status = STATUS.matcher(answer);
    assertThat(status.find()).as("an answer: %s", answer).isTrue();
    int code = Integer.parseInt(status.group(1));
    assertThat(code).as(answer).isLessThan(500);
    boolean executed = KV.seen.stream().anyMatch(KvRequest.Write.class::isInstance);
    if (code == 400 || code > 412) {
      assertThat(executed).as("a refused request was executed: %s", answer).isFalse();
    }
  }

  /** Sends the input in two parts, and lets time pass until the connection is closed. */
  private static String answers(byte[] input) {
    KV.reset();
    OnTestThread application = new OnTestThread();
    try (TestConnection connection = new TestConnection(WEB.routes(), application, GATE)) {
      int half = input.length / 2;
      connection.send(Arrays.copyOf(input, half));
      connection.send(Arrays.copyOfRange(input, half, input.length));
      connection.endInput();
      application.deliverAnswers();
      for (int second = 0; second < 30 && connection.isOpen(); second++) {
        connection.pass(1);
      }
      assertThat(connection.isOpen()).isFalse();
      assertThat(GATE.memoryBytes()).isZero();
      assertThat(METERS.get("flotilla_balancer_in_flight").gauge().value()).isZero();
      return connection.received();
    }
  }

  /**
   * Delivers responses on the test thread. Spring responds on other threads, but the socketless
   * connection is single-threaded.
   */
  private static final class OnTestThread implements WebApplication {
    private final Queue<Runnable> answers = new ArrayDeque<>();

    @Override
    public boolean serves(String path) {
      return WEB.serves(path);
    }

    @Override
    public CompletableFuture<WebResponse> handle(IncomingRequest request) {
      CompletableFuture<WebResponse> answer = WEB.handle(request);
      CompletableFuture<WebResponse> delivered = new CompletableFuture<>();
      answers.add(() -> delivered.complete(answer.orTimeout(1, TimeUnit.MINUTES).join()));
      return delivered;
    }

    void deliverAnswers() {
      while (!answers.isEmpty()) {
        answers.remove().run();
      }
    }
  }

  /** An input is a request without its Content-Length, and with plain line ends. */
  private static byte[] request(byte[] input) {
    String text = new String(input, StandardCharsets.ISO_8859_1);
    int blank = text.indexOf("\n\n");
    String head = blank < 0 ? text : text.substring(0, blank);
    String body = blank < 0 ? "" : text.substring(blank + 2);
    int line = head.indexOf('\n') < 0 ? head.length() : head.indexOf('\n');
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (String part :
        new String[] {
          head.substring(0, line),
          " HTTP/1.1\r\nHost: x\r\nConnection: close",
          head.substring(line).replace("\n", "\r\n"),
          "\r\nContent-Length: " + body.length() + "\r\n\r\n",
          body
        }) {
      bytes.writeBytes(part.getBytes(StandardCharsets.ISO_8859_1));
    }
    return bytes.toByteArray();
  }
}
