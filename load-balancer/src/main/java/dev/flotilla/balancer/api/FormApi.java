package dev.flotilla.balancer.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.JsonBytes;
import dev.flotilla.balancer.http.PercentCoding;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.Conditions;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The form API: {@code POST /request} with the fields {@code key} and {@code request}. The latter
 * is {@code SET|key|value}, {@code GET|key|} or {@code DELETE|key|}.
 */
final class FormApi {
  private static final byte BAR = '|';
  private static final byte[] SET = ascii("SET");
  private static final byte[] GET = ascii("GET");
  private static final byte[] DELETE = ascii("DELETE");
  private static final byte[] WRITTEN = ascii("{\"response\":\"\",\"error_code\":\"SUCCESS\"}");
  private static final byte[] ABSENT = ascii("{\"response\":\"0|\",\"error_code\":\"SUCCESS\"}");
  private static final String FOUND = "{\"response\":\"1|";
  private static final String END = "\",\"error_code\":\"SUCCESS\"}";

  private final KvCalls calls;

  FormApi(KvCalls calls) {
    this.calls = calls;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  Route route() {
    return Route.data("POST", "/request", maxBodyBytes(calls.admission().limits()), this::request)
        .withErrors(FormApi::error);
  }

  /** Returns the body size for the longest key twice and the longest value, percent-encoded. */
  static int maxBodyBytes(AdmissionLimits limits) {
    return Math.toIntExact(
        Math.min(
            Integer.MAX_VALUE / 2,
            3L * (2L * limits.maxKeyBytes() + limits.maxValueBytes()) + 256));
  }

  private CompletableFuture<WebResponse> request(WebRequest request) {
    KvRequest operation = parse(request.body());
    if (operation.isWrite()) {
      // Rejects If-Match and If-None-Match, which this API cannot honour.
      request.requireUnconditional();
    }
    return (operation instanceof KvRequest.Read get
            ? calls.read(request, get)
            : calls.execute(request, operation))
        .thenApply(this::response);
  }

  private WebResponse response(KvAnswer answer) {
    ByteBuffer body =
        switch (answer) {
          case KvAnswer.Written _ -> ByteBuffer.wrap(WRITTEN);
          case KvAnswer.Absent _ -> ByteBuffer.wrap(ABSENT);
          case KvAnswer.Found(_, _, _, ByteString value, _, _, _, _) ->
              new JsonBytes(value.size() + 64).raw(FOUND).escaped(value).raw(END).toBuffer();
          default -> throw calls.unexpected(answer);
        };
    return WebResponse.json(200, body).meta(calls.responseMeta(answer));
  }

  private static WebResponse error(HttpProblem problem) {
    return WebResponse.json(
            problem.status(),
            JsonBody.object()
                .put("response", "")
                .put("error_code", problem.code())
                .put("outcome", problem.outcome().text())
                .put("message", problem.detail()))
        .errorHeaders(problem);
  }

  private KvRequest parse(byte[] body) {
    FormFields fields = FormFields.parse(body);
    byte[] key = fields.key();
    byte[] request = fields.request();
    if (key == null) {
      throw HttpProblem.badRequest("the field key is missing");
    }
    if (request == null) {
      throw HttpProblem.badRequest("the field request is missing");
    }
    int firstBar = PercentCoding.indexOf(request, BAR, 0, request.length);
    boolean set = Arrays.equals(request, 0, firstBar, SET, 0, SET.length);
    boolean get = Arrays.equals(request, 0, firstBar, GET, 0, GET.length);
    boolean delete = Arrays.equals(request, 0, firstBar, DELETE, 0, DELETE.length);
    if (!set && !get && !delete) {
      throw HttpProblem.badRequest("the request must be SET|key|value, GET|key| or DELETE|key|");
    }
    if (firstBar == request.length) {
      throw HttpProblem.badRequest("the request names no key");
    }
    int secondBar = PercentCoding.indexOf(request, BAR, firstBar + 1, request.length);
    if (!Arrays.equals(key, 0, key.length, request, firstBar + 1, secondBar)) {
      throw HttpProblem.badRequest("the field key is not the key inside the request");
    }
    requireText(key, "key");
    if (get) {
      // A larger value is fetched by a second read, after memory is reserved for it.
      return KvRequest.Read.ofValue(key, KvRequest.SMALL_RESPONSE_BYTES, Consistency.LINEARIZABLE);
    }
    if (delete) {
      return Writes.delete(key, Conditions.NONE, /* returnValue= */ false);
    }
    if (secondBar == request.length) {
      throw HttpProblem.badRequest("SET needs a value: SET|key|value");
    }
    byte[] value = Arrays.copyOfRange(request, secondBar + 1, request.length);
    requireText(value, "value");
    return Writes.put(key, value, Conditions.NONE, 0);
  }

  private static void requireText(byte[] bytes, String what) {
    if (!UnsafeByteOperations.unsafeWrap(bytes).isValidUtf8()) {
      throw HttpProblem.badRequest("the " + what + " is not UTF-8 text");
    }
  }

  /** The decoded fields {@code key} and {@code request} of a form body, null when missing. */
  private record FormFields(byte @Nullable [] key, byte @Nullable [] request) {
    private static final byte[] KEY = ascii("key");
    private static final byte[] REQUEST = ascii("request");

    static FormFields parse(byte[] body) {
      byte[] key = null;
      byte[] request = null;
      int from = 0;
      while (from <= body.length) {
        int to = PercentCoding.indexOf(body, (byte) '&', from, body.length);
        int equals = PercentCoding.indexOf(body, (byte) '=', from, to);
        if (equals < to) {
          if (Arrays.equals(body, from, equals, KEY, 0, KEY.length)) {
            key = decodeOnce("key", key, body, equals + 1, to);
          } else if (Arrays.equals(body, from, equals, REQUEST, 0, REQUEST.length)) {
            request = decodeOnce("request", request, body, equals + 1, to);
          }
        }
        from = to + 1;
      }
      return new FormFields(key, request);
    }

    private static byte[] decodeOnce(
        String name, byte @Nullable [] before, byte[] body, int from, int to) {
      if (before != null) {
        throw HttpProblem.badRequest("the field " + name + " is given twice");
      }
      return PercentCoding.decode(body, from, to, /* plusIsSpace= */ true);
    }
  }
}
