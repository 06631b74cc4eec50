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
 * latter is {@code SET|key|value} or {@code GET|key|}.
 */
public final class FormProtocol extends HttpProtocol {
  private static final byte[] DONE =
      "{\"response\":\"\",\"error_code\":\"SUCCESS\"}".getBytes(UTF_8);
  private static final byte[] FOUND = "{\"response\":\"1|".getBytes(UTF_8);
  private static final byte[] FOUND_END = "\",\"error_code\":\"SUCCESS\"}".getBytes(UTF_8);
  private static final byte[] KEY = "key=".getBytes(ISO_8859_1);
  private static final byte[] SET = "&request=SET%7C".getBytes(ISO_8859_1);
  private static final byte[] GET = "&request=GET%7C".getBytes(ISO_8859_1);
  private static final byte[] BAR = "%7C".getBytes(ISO_8859_1);
  private static final byte[] NONE = new byte[0];

  public FormProtocol(String authority) {
    super(authority);
  }

  /** Returns the URL-encoded request body. */
  static byte[] form(LoadOperation operation) {
    byte[] key = escaped(operation.key());
    return switch (operation) {
      case LoadOperation.Set set -> form(SET, key, escaped(set.value()));
      case LoadOperation.Get _ -> form(GET, key, NONE);
      default -> throw new IllegalArgumentException("forms have no " + operation.kind());
    };
  }

  private static byte[] form(byte[] verb, byte[] key, byte[] value) {
    int length = KEY.length + verb.length + 2 * key.length + BAR.length + value.length;
    ByteBuffer body = ByteBuffer.allocate(length);
    return body.put(KEY).put(key).put(verb).put(key).put(BAR).put(value).array();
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
  public CheckedAnswer check(LoadOperation operation, HttpAnswer answer) {
    if (answer.status() != 200) {
      return answer.refused();
    }
    if (operation instanceof LoadOperation.Get get) {
      byte[] value = value(answer);
      return value == null
          ? CheckedAnswer.mismatch(answer.text())
          : CheckedAnswer.ofValue(get, value, answer.groupNumber(), answer.revision());
    }
    return Arrays.equals(answer.body(), DONE)
        ? answer.succeeded()
        : CheckedAnswer.mismatch(answer.text());
  }

  /**
   * Returns the value in a response, or null if the key is absent. A value without escapes is
   * copied directly, because JSON parsing would dominate the client's cost.
   */
  private static byte @Nullable [] value(HttpAnswer answer) {
    byte[] body = answer.body();
    int begin = FOUND.length;
    int end = body.length - FOUND_END.length;
    if (end >= begin
        && Arrays.equals(body, 0, begin, FOUND, 0, begin)
        && Arrays.equals(body, end, body.length, FOUND_END, 0, FOUND_END.length)) {
      byte[] value = Arrays.copyOfRange(body, begin, end);
      if (new String(value, ISO_8859_1).indexOf('\\') < 0) {
        return value;
      }
    }
    String parsed = answer.value();
    return parsed == null ? null : parsed.getBytes(UTF_8);
  }
}
