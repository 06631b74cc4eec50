package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.http.PercentCoding;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.memory.MemoryPlan;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The REST API over a real port. */
final class KvApiTest {
  private static final FakeKv KV = new FakeKv(3);
  private static final TestApi API = new TestApi(KV, TestApi.LIMITS).started();

  @BeforeEach
  void forget() {
    KV.reset();
  }

  @AfterAll
  static void close() {
    API.close();
  }

  @Test
  void putSaysWhetherTheKeyIsNew() {
    HttpResponse<String> created = API.call("PUT", "/v1/kv/k", "one");
    assertThat(created.statusCode()).isEqualTo(201);
    assertThat(created.body()).isEmpty();
    String etag = header(created, "ETag");
    assertThat(etag).matches("\"\\d+\"");
    assertThat('"' + header(created, "X-Flotilla-Revision") + '"').isEqualTo(etag);
    HttpResponse<String> replaced = API.call("PUT", "/v1/kv/k", "two");
    assertThat(replaced.statusCode()).isEqualTo(200);
    assertThat(header(replaced, "ETag")).isNotEqualTo(etag);
    assertThat(API.call("GET", "/v1/kv/k", "").body()).isEqualTo("two");
  }

  @Test
  void anAddAnswersTheSum() {
    HttpResponse<String> created = API.call("POST", "/v1/kv/n?add=5&ttl=30s", "");
    assertThat(created.statusCode()).isEqualTo(201);
    assertThat(created.body()).isEqualTo("5");
    HttpResponse<String> added = API.call("POST", "/v1/kv/n?add=-3&min=0", "");
    assertThat(added.statusCode()).isEqualTo(200);
    assertThat(added.body()).isEqualTo("2");
    HttpResponse<String> read = API.call("GET", "/v1/kv/n", "");
    assertThat(read.body()).isEqualTo("2");
    assertThat(header(read, "ETag")).isEqualTo(header(added, "ETag"));
    assertThat(header(read, "X-Flotilla-Expires-In")).isEqualTo("30000ms");
  }

  @Test
  void anAddOutsideItsBoundsHasNoEffectAndSaysTheValue() {
    API.call("PUT", "/v1/kv/n", "2");
    HttpResponse<String> refused = API.call("POST", "/v1/kv/n?add=-3&min=0", "");
    assertThat(refused.statusCode()).isEqualTo(412);
    assertThat(refused.body()).contains("OUT_OF_BOUNDS", "not_applied", "the counter is 2");
    assertThat(API.call("GET", "/v1/kv/n", "").body()).isEqualTo("2");
  }

  @Test
  void aTouchGivesAnotherTimeToLiveAndKeepsTheRevision() {
    HttpResponse<String> put = API.call("PUT", "/v1/kv/session?ttl=5s", "alice");
    HttpResponse<String> touched = API.call("POST", "/v1/kv/session?touch=30s", "");
    assertThat(touched.statusCode()).isEqualTo(204);
    assertThat(header(touched, "ETag")).isEqualTo(header(put, "ETag"));
    HttpResponse<String> read = API.call("POST", "/v1/kv/session?touch=1m&include=value", "");
    assertThat(read.statusCode()).isEqualTo(200);
    assertThat(read.body()).isEqualTo("alice");
    HttpResponse<String> head = API.call("HEAD", "/v1/kv/session", "");
    assertThat(header(head, "X-Flotilla-Expires-In")).isEqualTo("60000ms");
    assertThat(
            API.call("POST", "/v1/kv/session?touch=1m", "", "If-Match", "\"999999\"").statusCode())
        .isEqualTo(412);
    assertThat(API.call("POST", "/v1/kv/none?touch=1m", "").statusCode()).isEqualTo(404);
  }

  @Test
  void aDeleteReturnsTheValueToOneCaller() {
    API.call("PUT", "/v1/kv/job", "todo");
    HttpResponse<String> taken = API.call("DELETE", "/v1/kv/job?include=value", "");
    assertThat(taken.statusCode()).isEqualTo(200);
    assertThat(taken.body()).isEqualTo("todo");
    assertThat(API.call("DELETE", "/v1/kv/job?include=value", "").statusCode()).isEqualTo(404);
  }

  @Test
  void updatesThatMakeNoSenseAreRefused() {
    for (String query :
        List.of(
            "", "?touch=soon", "?touch=1s&ttl=1s", "?touch=1s&add=1", "?touch=1s&include=key")) {
      assertThat(API.call("POST", "/v1/kv/k" + query, "").statusCode()).as(query).isEqualTo(400);
    }
    assertThat(API.call("POST", "/v1/kv/k?add=1", "", "If-Match", "*").statusCode()).isEqualTo(400);
    assertThat(KV.seen).isEmpty();
  }

  @Test
  void valuesAreAnyBytes() {
    byte[] bytes = new byte[1 << 20];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) (i * 31);
    }
    assertThat(API.callBytes("PUT", "/v1/kv/blob", bytes).statusCode()).isEqualTo(201);
    HttpResponse<byte[]> read = API.callBytes("GET", "/v1/kv/blob", new byte[0]);
    assertThat(read.statusCode()).isEqualTo(200);
    assertThat(read.body()).isEqualTo(bytes);
    assertThat(read.headers().firstValue("Content-Type")).contains("application/octet-stream");
    assertThat(read.headers().firstValue("X-Content-Type-Options")).contains("nosniff");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a/b/c",
        "a%2Fb",
        "a/../b",
        "../../etc/passwd",
        "a//b/./c",
        "%2e%2e/x",
        "a;v=1;w",
        "%00",
        "%5Cback%5Cslash",
        "%FF%FE",
        "%C3%A4",
        "a+b%20c",
        "100%25",
        "key%3Fquery%23fragment",
        "/leading",
        "trailing/"
      })
  void percentEncodedKeysMayContainAnyBytes(String encoded) {
    assertThat(API.call("PUT", "/v1/kv/" + encoded, encoded).statusCode()).isEqualTo(201);
    byte[] raw = encoded.getBytes(StandardCharsets.US_ASCII);
    byte[] key = PercentCoding.decode(raw, 0, raw.length, false);
    assertThat(KV.seen.getLast())
        .isInstanceOfSatisfying(
            KvRequest.Write.class,
            put -> assertThat(put.message().getPut().getKey().toByteArray()).isEqualTo(key));
    assertThat(API.call("GET", "/v1/kv/" + encoded, "").body()).isEqualTo(encoded);
    assertThat(API.call("DELETE", "/v1/kv/" + encoded, "").statusCode()).isEqualTo(204);
  }

  /** curl sends these characters unescaped. */
  @Test
  void unescapedSpecialCharactersInThePathAreAcceptedAsPartOfTheKey() {
    String key = "a|b{c}\"^`\\<>";
    String answer =
        API.raw("GET /v1/kv/" + key + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    assertThat(answer).startsWith("HTTP/1.1 404").contains("the key is absent");
    assertThat(KV.seen.getLast())
        .isInstanceOfSatisfying(
            KvRequest.Read.class,
            get -> assertThat(get.key().toByteArray()).asString().isEqualTo(key));
  }

  @Test
  void headTellsEverythingButTheValue() {
    API.call("PUT", "/v1/kv/k?ttl=30s", "value");
    HttpResponse<String> head = API.call("HEAD", "/v1/kv/k", "");
    assertThat(head.statusCode()).isEqualTo(200);
    assertThat(head.body()).isEmpty();
    assertThat(header(head, "ETag")).matches("\"\\d+\"");
    assertThat(header(head, "X-Flotilla-Expires-In")).isEqualTo("30000ms");
    assertThat(KV.seen.getLast())
        .isInstanceOfSatisfying(
            KvRequest.Read.class, get -> assertThat(get.maxValueBytes()).isZero());
    assertThat(API.call("HEAD", "/v1/kv/absent", "").statusCode()).isEqualTo(404);
  }

  @Test
  void getAndDeleteOfAnAbsentKeyReturnNotFound() {
    assertProblem(
        API.call("GET", "/v1/kv/absent", ""),
        404,
        "NOT_FOUND",
        "not_applied",
        false,
        "the key is absent");
    assertProblem(
        API.call("DELETE", "/v1/kv/absent", ""),
        404,
        "NOT_FOUND",
        "not_applied",
        false,
        "the key is absent");
    API.call("PUT", "/v1/kv/k", "v");
    HttpResponse<String> deleted = API.call("DELETE", "/v1/kv/k", "");
    assertThat(deleted.statusCode()).isEqualTo(204);
    assertThat(deleted.body()).isEmpty();
  }

  /** Also covers 404 responses, or an HTTP cache would keep reporting a key as absent. */
  @Test
  void responsesForbidHttpCaching() {
    API.call("PUT", "/v1/kv/k", "v");
    for (String path : List.of("/v1/kv/k", "/v1/kv/absent", "/v1/kv", "/readyz", "/nowhere")) {
      assertThat(header(API.call("GET", path, ""), "Cache-Control")).as(path).isEqualTo("no-store");
    }
    String etag = header(API.call("HEAD", "/v1/kv/k", ""), "ETag");
    HttpResponse<String> unchanged = API.call("GET", "/v1/kv/k", "", "If-None-Match", etag);
    assertThat(unchanged.statusCode()).isEqualTo(304);
    assertThat(header(unchanged, "Cache-Control")).isEqualTo("no-store");
    assertThat(header(API.call("GET", "/", ""), "Cache-Control")).isEqualTo("no-cache");
  }

  @Test
  void compareAndSetWorksByEtag() {
    String etag = header(API.call("PUT", "/v1/kv/k", "1"), "ETag");
    HttpResponse<String> second = API.call("PUT", "/v1/kv/k", "2", "If-Match", etag);
    assertThat(second.statusCode()).isEqualTo(200);
    HttpResponse<String> stale = API.call("PUT", "/v1/kv/k", "3", "If-Match", etag);
    String revision = header(second, "X-Flotilla-Revision");
    assertProblem(
        stale,
        412,
        "PRECONDITION_FAILED",
        "not_applied",
        false,
        "the key's revision is " + revision);
    assertThat(header(stale, "X-Flotilla-Revision")).isEqualTo(revision);
    assertThat(API.call("DELETE", "/v1/kv/k", "", "If-Match", etag).statusCode()).isEqualTo(412);
    assertThat(API.call("DELETE", "/v1/kv/k", "", "If-Match", header(second, "ETag")).statusCode())
        .isEqualTo(204);
    assertThat(API.call("PUT", "/v1/kv/k", "4", "If-Match", "*").statusCode()).isEqualTo(412);
    assertThat(API.call("PUT", "/v1/kv/k", "4", "If-Match", "\"abc\"").statusCode()).isEqualTo(412);
  }

  @Test
  void createOnlyWorksByIfNoneMatch() {
    assertThat(API.call("PUT", "/v1/kv/k", "1", "If-None-Match", "*").statusCode()).isEqualTo(201);
    assertThat(API.call("PUT", "/v1/kv/k", "2", "If-None-Match", "*").statusCode()).isEqualTo(412);
    assertThat(API.call("GET", "/v1/kv/k", "").body()).isEqualTo("1");
  }

  @Test
  void conditionsThatMakeNoSenseAreRefused() {
    assertBad(API.call("PUT", "/v1/kv/k", "1", "If-Match", "5"));
    assertBad(API.call("PUT", "/v1/kv/k", "1", "If-Match", "\"1\" \"2\""));
    assertBad(API.call("PUT", "/v1/kv/k", "1", "If-None-Match", "*, \"1\""));
    assertBad(API.call("PUT", "/v1/kv/k", "1", "Content-Range", "bytes 5-5/6"));
    assertThat(KV.seen).isEmpty();
  }

  @Test
  void headersAndParametersTakeOrdinaryValues() {
    assertThat(API.call("PUT", "/v1/kv/k", "v", "X-Timeout", "1.5 s").statusCode()).isEqualTo(201);
    String values = API.call("GET", "/v1/kv?values=true", "").body();
    assertThat(API.call("GET", "/v1/kv?values=YES", "").body()).isEqualTo(values);
    assertThat(API.call("GET", "/v1/kv?values=off", "").body())
        .isEqualTo(API.call("GET", "/v1/kv", "").body())
        .isNotEqualTo(values);
    assertThat(API.call("PUT", "/v1/kv/k?ttl=1mo", "v").body())
        .contains("such as 500ms", "1mo", "write days");
  }

  @Test
  void timesToLiveComeWithAUnit() {
    long[] millis = {
      500, 30_000, 300_000, 7_200_000, 604_800_000, 1_500, 30_000, 5_400_000, 90_000, 30_000
    };
    String[] texts = {
      "500ms", "30s", "5m", "2h", "7d", "1.5s", "30S", "1h30m", "90+seconds", "PT30S"
    };
    for (int i = 0; i < texts.length; i++) {
      API.call("PUT", "/v1/kv/k?ttl=" + texts[i], "v");
      long expected = millis[i];
      assertThat(KV.seen.getLast())
          .isInstanceOfSatisfying(
              KvRequest.Write.class,
              put -> {
                assertThat(put.message().hasPut()).isTrue();
                assertThat(put.message().getPut().getTtlMillis()).isEqualTo(expected);
              });
    }
    for (String wrong : List.of("30", "s", "-1s", "0s", "0.5ms", "1M", "99999999999999999s", "")) {
      assertBad(API.call("PUT", "/v1/kv/k?ttl=" + wrong, "v"));
    }
  }

  @Test
  void aHugeTimeToLiveIsRefusedWithTheLimitThatGroupsHave() {
    HttpResponse<String> refused = API.call("PUT", "/v1/kv/k?ttl=999999999d", "v");
    assertBad(refused);
    assertThat(refused.body())
        .contains("the most is " + Duration.ofMillis(RecordFormat.MAX_TTL_MILLIS).toDays() + "d");
  }

  @Test
  void weakerReadsAreToBeAskedForByName() {
    API.call("GET", "/v1/kv/k", "");
    assertConsistency(Consistency.LINEARIZABLE);
    API.call("GET", "/v1/kv/k?consistency=linearizable", "");
    assertConsistency(Consistency.LINEARIZABLE);
    API.call("GET", "/v1/kv/k?consistency=lease", "");
    assertConsistency(Consistency.LEASE);
    API.call("GET", "/v1/kv/k?consistency=stale", "");
    assertConsistency(Consistency.STALE);
    assertBad(API.call("GET", "/v1/kv/k?consistency=eventual", ""));
  }

  @Test
  void parametersThatWouldBeIgnoredAreRefused() {
    assertBad(API.call("PUT", "/v1/kv/k?tll=30s", "v"));
    assertBad(API.call("GET", "/v1/kv/k?ttl=30s", ""));
    assertBad(API.call("PUT", "/v1/kv/k?ttl=30s&ttl=40s", "v"));
    assertBad(API.call("PUT", "/v1/kv/k", "v", "X-Timeout", "1s", "X-Timeout", "2s"));
  }

  @Test
  void sizesAreBounded() {
    assertProblem(
        API.call("PUT", "/v1/kv/" + "k".repeat(4_097), "v"),
        413,
        "TOO_LARGE",
        "not_applied",
        false,
        "the key has 4097 bytes, more than 4096");
    assertProblem(
        API.call("PUT", "/v1/kv/k", "v".repeat((1 << 20) + 1)),
        413,
        "TOO_LARGE",
        "not_applied",
        false,
        "the body has more than 1048576 bytes");
    assertProblem(
        API.call("GET", "/v1/kv/", ""),
        400,
        "BAD_REQUEST",
        "not_applied",
        false,
        "the key is empty");
    assertThat(API.call("PUT", "/v1/kv/" + "%61".repeat(4_096), "v").statusCode()).isEqualTo(201);
  }

  @Test
  void failuresAreProblemDocuments() {
    KV.failWith(FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED);
    HttpResponse<String> leaderless = API.call("PUT", "/v1/kv/k", "v");
    assertThat(leaderless.body())
        .isEqualTo(
            "{\"type\":\"about:blank\",\"title\":\"Service Unavailable\",\"status\":503,"
                + "\"detail\":\"it was asked to fail\",\"code\":\"NO_LEADER\","
                + "\"outcome\":\"not_applied\",\"retryable\":true,\"group\":\"g2\"}");
    assertThat(header(leaderless, "Retry-After")).isEqualTo("1");
    assertThat(header(leaderless, "X-Flotilla-Group")).isEqualTo("g2");
    KV.failWith(FailureCode.TIMEOUT, OutcomeCode.UNKNOWN);
    assertProblem(
        API.call("DELETE", "/v1/kv/k", ""),
        504,
        "TIMEOUT",
        "unknown",
        true,
        "it was asked to fail");
    KV.failWith(FailureCode.OVERLOADED, OutcomeCode.NOT_APPLIED);
    assertThat(API.call("GET", "/v1/kv/k", "").statusCode()).isEqualTo(429);
    assertThat(API.call("HEAD", "/v1/kv/k", "").statusCode()).isEqualTo(429);
  }

  @Test
  void unknownPathsAndMethodsGetProblemDocuments() {
    assertProblem(
        API.call("GET", "/nowhere", ""),
        404,
        "NO_SUCH_PATH",
        "not_applied",
        false,
        "nothing is served here");
    HttpResponse<String> wrong = API.call("PATCH", "/v1/kv/k", "v");
    assertProblem(
        wrong, 405, "METHOD_NOT_ALLOWED", "not_applied", false, "this path does not take PATCH");
    assertThat(header(wrong, "Allow")).contains("PUT").contains("DELETE");
    assertThat(API.call("GET", "/request", "").statusCode()).isEqualTo(405);
    for (String path : List.of("/", "/request", "/v1/kv/k", "/livez")) {
      HttpResponse<String> options = API.call("OPTIONS", path, "");
      assertThat(options.statusCode()).as(path).isEqualTo(204);
      assertThat(header(options, "Allow")).as(path).isNotEmpty();
    }
    assertThat(API.call("TRACE", "/v1/kv/k", "").statusCode()).isEqualTo(405);
    assertThat(API.call("GET", "/error", "").statusCode()).isEqualTo(404);
  }

  @Test
  void malformedHttpGetsAProblemDocumentInsteadOfHtml() {
    String answer = API.raw("GET /v1/kv/ab HTTP\r\nHost: x\r\n\r\n");
    assertThat(answer).startsWith("HTTP/1.1 400").contains("application/problem+json");
    assertThat(answer).contains("\"code\":\"BAD_REQUEST\"").doesNotContain("<html");
    String escape = API.raw("GET /../../x HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    assertThat(escape).startsWith("HTTP/1.1 4").contains("application/problem+json");
    String large = API.raw("GET / HTTP/1.1\r\nHost: x\r\nX-A: " + "a".repeat(40_000) + "\r\n\r\n");
    assertThat(large).startsWith("HTTP/1.1 4").doesNotContain("<html");
  }

  @Test
  void aConnectionServesAnyNumberOfRequests() {
    String request = "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n";
    String last = "GET /livez HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
    String answers = API.raw(request.repeat(100) + last);
    assertThat(answers.split("HTTP/1.1 200", -1)).hasSize(102);
  }

  @Test
  void listingWalksAllGroupsAndMeetsEveryKeyOnce() {
    Set<String> put = new TreeSet<>();
    for (int i = 0; i < 50; i++) {
      put.add("user/" + i);
      API.call("PUT", "/v1/kv/user/" + i, "v" + i);
      API.call("PUT", "/v1/kv/other/" + i, "v");
    }
    List<String> listed = new ArrayList<>();
    String cursor = "";
    int pages = 0;
    do {
      String body = API.call("GET", "/v1/kv?prefix=user%2F&limit=7" + cursor, "").body();
      Matcher keys = Pattern.compile("\"key\":\"([^\"]*)\"").matcher(body);
      while (keys.find()) {
        listed.add(keys.group(1));
      }
      Matcher next = Pattern.compile("\"cursor\":\"([^\"]*)\"").matcher(body);
      cursor = next.find() ? "&cursor=" + next.group(1) : "";
      pages++;
    } while (!cursor.isEmpty() && pages < 100);
    assertThat(listed).containsExactlyElementsOf(put);
  }

  @Test
  void theLongestKeysAreListedInPages() {
    AdmissionLimits limits =
        new AdmissionLimits(
            64 << 10, 1 << 20, MemoryPlan.forHeap(256 << 20), Duration.ofSeconds(5));
    String prefix = "%00".repeat((64 << 10) - 1);
    try (TestApi api = new TestApi(KV, limits)) {
      api.call("PUT", "/v1/kv/" + prefix + "a", "");
      api.call("PUT", "/v1/kv/" + prefix + "b", "");
      String range =
          "/v1/kv?limit=1&prefix=" + prefix + "&start=" + prefix + "a&end=" + prefix + "c";
      String page = api.call("GET", range, "").body();
      Matcher cursor = Pattern.compile("\"cursor\":\"([^\"]*)\"").matcher(page);
      assertThat(cursor.find()).isTrue();
      assertThat(api.call("GET", range + "&cursor=" + cursor.group(1), "").body())
          .contains("b\",")
          .endsWith("\"cursor\":null}");
    }
  }

  @Test
  void aListingIsExact() {
    assertThat(API.call("GET", "/v1/kv", "").body()).isEqualTo("{\"keys\":[],\"cursor\":null}");
    String revision = header(API.call("PUT", "/v1/kv/a%22b", "xyz"), "X-Flotilla-Revision");
    assertThat(API.call("GET", "/v1/kv", "").body())
        .isEqualTo(
            "{\"keys\":[{\"key\":\"a\\\"b\",\"revision\":"
                + revision
                + ",\"size\":3}],\"cursor\":null}");
    API.call("DELETE", "/v1/kv/a%22b", "");
    API.call("PUT", "/v1/kv/%FF", "");
    assertThat(API.call("GET", "/v1/kv", "").body()).contains("{\"key_base64\":\"/w==\",");
  }

  @Test
  void aListingTakesARangeAndShowsValues() {
    for (String key : List.of("a", "b/1", "b/2", "b/3", "c")) {
      API.call("PUT", "/v1/kv/" + key, "<" + key + ">");
    }
    assertThat(API.call("GET", "/v1/kv?start=b/2&end=c&values=true", "").body())
        .contains("\"value\":\"<b/2>\"", "\"value\":\"<b/3>\"")
        .doesNotContain("b/1", "<c>");
    assertThat(API.call("GET", "/v1/kv?prefix=b/&start=b/3", "").body())
        .contains("b/3")
        .doesNotContain("b/2", "value", "\"c\"");
    assertThat(API.call("GET", "/v1/kv?start=c&end=b", "").body())
        .isEqualTo("{\"keys\":[],\"cursor\":null}");
  }

  @Test
  void listingRefusesInvalidParameters() {
    assertBad(API.call("GET", "/v1/kv?values=2", ""));
    assertBad(API.call("GET", "/v1/kv?limit=0", ""));
    assertBad(API.call("GET", "/v1/kv?limit=1001", ""));
    assertBad(API.call("GET", "/v1/kv?limit=many", ""));
    assertBad(API.call("GET", "/v1/kv?cursor=made-up", ""));
    assertBad(API.call("GET", "/v1/kv?cursor=AQAAAAkAAAA", ""));
    assertBad(API.call("GET", "/v1/kv?sort=asc", ""));
  }

  @Test
  void anAddWithATimeToLiveSaysWhatIsLeftOfIt() {
    HttpResponse<String> first = API.call("POST", "/v1/kv/n?add=1&max=2&ttl=1m", "");
    assertThat(KV.seen).as("a new counter needs no read").hasSize(1);
    HttpResponse<String> second = API.call("POST", "/v1/kv/n?add=1&max=2&ttl=5m", "");
    HttpResponse<String> third = API.call("POST", "/v1/kv/n?add=1&max=2&ttl=5m", "");

    assertThat(third.statusCode()).isEqualTo(412);
    assertThat(third.body()).contains("OUT_OF_BOUNDS");
    assertThat(List.of(first, second, third))
        .extracting(response -> header(response, "X-Flotilla-Expires-In"))
        .containsOnly("60000ms");
  }

  @Test
  void aFailedConditionReportsTheKeysRemainingTtl() {
    API.call("PUT", "/v1/kv/lock?ttl=30s", "me");

    assertThat(
            List.of(
                API.call("PUT", "/v1/kv/lock?ttl=1m", "you", "If-None-Match", "*"),
                API.call("PUT", "/v1/kv/lock?ttl=1m", "you", "If-Match", "\"9998\", \"9999\""),
                API.call("POST", "/v1/kv/lock?touch=1m", "", "If-Match", "\"9999\""),
                API.call("GET", "/v1/kv/lock", "", "If-Match", "\"9999\"")))
        .extracting(answer -> answer.statusCode() + " " + header(answer, "X-Flotilla-Expires-In"))
        .containsOnly("412 30000ms");
  }

  @Test
  void aWriteWithoutATimeToLiveReadsNothingAndAFailedReadHidesNoAnswer() {
    API.call("POST", "/v1/kv/n?add=1&ttl=1m", "");
    API.call("POST", "/v1/kv/n?add=1&max=1", "");
    API.call("PUT", "/v1/kv/n", "v", "If-None-Match", "*");
    assertThat(KV.seen).hasSize(3);

    List.of(1, 2, 3).forEach(KV::loseLeader);
    HttpResponse<String> added = API.call("POST", "/v1/kv/n?add=1&ttl=1m", "");
    assertThat(added.body()).isEqualTo("2");
    assertThat(header(added, "X-Flotilla-Expires-In")).isEmpty();
  }

  @Test
  void aBalancerWithoutItsAccessRulesIsUnavailable() {
    try (TestApi early = TestApi.guarded(KV, () -> AccessRules.NOT_LOADED)) {
      HttpResponse<String> refused = early.call("GET", "/v1/kv/k", "");

      assertThat(refused.statusCode()).isEqualTo(503);
      assertThat(refused.body()).contains("\"code\":\"UNAVAILABLE\"");
    }
  }

  private static void assertConsistency(Consistency wanted) {
    assertThat(KV.seen.getLast())
        .isInstanceOfSatisfying(
            KvRequest.Read.class, get -> assertThat(get.consistency()).isEqualTo(wanted));
  }

  private static void assertBad(HttpResponse<String> response) {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(400);
    assertThat(response.body()).contains("\"code\":\"BAD_REQUEST\"");
    assertThat(header(response, "Content-Type")).isEqualTo("application/problem+json");
  }

  private static void assertProblem(
      HttpResponse<String> response,
      int status,
      String code,
      String outcome,
      boolean retryable,
      String detail) {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(header(response, "Content-Type")).isEqualTo("application/problem+json");
    assertThat(response.body())
        .contains("\"status\":" + status)
        .contains("\"code\":\"" + code + "\"")
        .contains("\"outcome\":\"" + outcome + "\"")
        .contains("\"retryable\":" + retryable)
        .contains("\"detail\":\"" + detail + "\"");
  }

  private static String header(HttpResponse<?> response, String name) {
    return response.headers().firstValue(name).orElse("");
  }
}
