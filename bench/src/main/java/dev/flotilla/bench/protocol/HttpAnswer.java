package dev.flotilla.bench.protocol;

import com.fasterxml.jackson.annotation.JsonAlias;
import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * An HTTP response received by the load generator, with accessors for the balancer's headers and
 * JSON fields. The form API is the balancer's {@code POST /request}, which takes HTML form fields.
 *
 * @param header returns the value of the named header, or null if it is missing
 */
public record HttpAnswer(int status, Function<String, @Nullable String> header, byte[] body) {
  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final String VALUE_PRESENT_PREFIX = "1|";

  /**
   * The JSON fields of the form API's responses, and of error responses from the form and REST
   * APIs.
   */
  private record Body(
      @Nullable String response,
      @JsonAlias("error_code") @Nullable String code,
      @Nullable String outcome) {
    static final Body NONE = new Body(null, null, null);
  }

  private Body json() {
    try {
      return JSON.readValue(body, Body.class);
    } catch (JacksonException e) {
      return Body.NONE;
    }
  }

  /**
   * Returns the number at the end of the responding group's name, such as 2 for {@code g2}, or 0 if
   * there is none.
   */
  int groupNumber() {
    String group = Objects.requireNonNullElse(header.apply("X-Flotilla-Group"), "");
    int number = 0;
    int unit = 1;
    for (int i = group.length() - 1; i >= 0 && unit <= 10_000_000; i--, unit *= 10) {
      int digit = Character.digit(group.charAt(i), 10);
      if (digit < 0) {
        break;
      }
      number += digit * unit;
    }
    return number;
  }

  /** Returns the key's revision, or 0 if the header is missing or the key is absent. */
  long revision() {
    String text = header.apply("X-Flotilla-Revision");
    return text == null ? 0 : Long.parseLong(text);
  }

  public String text() {
    return new String(body, StandardCharsets.UTF_8);
  }

  /** Returns the value from a GET through the form API, or null if there is none. */
  @Nullable String value() {
    String response = status == 200 ? json().response : null;
    return response != null && response.startsWith(VALUE_PRESENT_PREFIX)
        ? response.substring(VALUE_PRESENT_PREFIX.length())
        : null;
  }

  /**
   * Converts an error response to a failure. The outcome is unknown unless the body says {@code
   * not_applied}.
   */
  CheckedAnswer toFailure() {
    Body json = json();
    return CheckedAnswer.failed(
        json.code == null ? "HTTP_" + status : json.code,
        "not_applied".equals(json.outcome) ? Effect.NOT_APPLIED : Effect.UNKNOWN,
        status + " " + text());
  }

  CheckedAnswer toSuccess() {
    return CheckedAnswer.succeeded(groupNumber(), revision());
  }
}
