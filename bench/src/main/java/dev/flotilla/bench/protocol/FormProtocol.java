package dev.flotilla.bench.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Encodes benchmark operations for the balancer's HTTP form API, and validates the responses. A
 * request is a {@code POST /request} with the fields {@code key} and {@code request}, where the
 * latter is {@code SET|key|value} or {@code GET|key|}. The response to a GET is {@code 1|value} if
 * the key exists.
 */
public final class FormProtocol extends HttpProtocol {
  private static final byte[] WRITE_SUCCESS =
      "{\"response\":\"\",\"error_code\":\"SUCCESS\"}".getBytes(UTF_8);
  private static final byte[] VALUE_PREFIX = "{\"response\":\"1|".getBytes(UTF_8);
  private static final byte[] VALUE_SUFFIX = "\",\"error_code\":\"SUCCESS\"}".getBytes(UTF_8);
  private static final byte[] KEY = "key=".getBytes(ISO_8859_1);
  private static final byte[] SET = "&request=SET%7C".getBytes(ISO_8859_1);
  private static final byte[] GET = "&request=GET%7C".getBytes(ISO_8859_1);
  private static final byte[] ENCODED_PIPE = "%7C".getBytes(ISO_8859_1);
  private static final byte[] NONE = new byte[0];

  public FormProtocol(String authority) {
    super(authority);
  }

  /** Returns the URL-encoded request body. */
  static byte[] form(LoadOperation operation) {
    byte[] key = percentEncode(operation.key());
    return switch (operation) {
      case LoadOperation.Set set -> form(SET, key, percentEncode(set.value()));
      case LoadOperation.Get _ -> form(GET, key, NONE);
      default -> throw new IllegalArgumentException("forms have no " + operation.kind());
    };
  }

  private static byte[] form(byte[] verb, byte[] key, byte[] value) {
    int length = KEY.length + verb.length + 2 * key.length + ENCODED_PIPE.length + value.length;
    ByteBuffer body = ByteBuffer.allocate(length);
    return body.put(KEY).put(key).put(verb).put(key).put(ENCODED_PIPE).put(value).array();
  }

  @Override
  public void encode(LoadOperation operation, ByteBuf out) {
    write(
        out,
        "POST /request",
        "Content-Type: application/x-www-form-urlencoded\r\n",
        form(operation));
  }

  @Override
  public CheckedAnswer check(LoadOperation operation, HttpAnswer response) {
    if (response.status() != 200) {
      return response.toFailure();
    }
    if (operation instanceof LoadOperation.Get get) {
      byte[] value = value(response);
      return value == null
          ? CheckedAnswer.mismatch(response.text())
          : CheckedAnswer.ofValue(get, value, response.groupNumber(), response.revision());
    }
    return Arrays.equals(response.body(), WRITE_SUCCESS)
        ? response.toSuccess()
        : CheckedAnswer.mismatch(response.text());
  }

  /**
   * Returns the value in a response, or null if the key is absent. A value without escapes is
   * copied directly, because JSON parsing would dominate the client's cost.
   */
  private static byte @Nullable [] value(HttpAnswer response) {
    byte[] body = response.body();
    int begin = VALUE_PREFIX.length;
    int end = body.length - VALUE_SUFFIX.length;
    if (end >= begin
        && Arrays.equals(body, 0, begin, VALUE_PREFIX, 0, begin)
        && Arrays.equals(body, end, body.length, VALUE_SUFFIX, 0, VALUE_SUFFIX.length)) {
      byte[] value = Arrays.copyOfRange(body, begin, end);
      if (new String(value, ISO_8859_1).indexOf('\\') < 0) {
        return value;
      }
    }
    String parsed = response.value();
    return parsed == null ? null : parsed.getBytes(UTF_8);
  }
}
