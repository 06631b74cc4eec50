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
 * An HTTP response, with accessors for the balancer's headers and JSON fields.
 *
 * @param header finds a header's value by its name; null when it is missing
 */
public record HttpAnswer(int status, Function<String, @Nullable String> header, byte[] body) {
  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final String PRESENT = "1|";

  /** The JSON fields of form responses and of errors from both APIs. */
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

  /** The number at the end of the group's name: {@code g2} gives 2; 0 without one. */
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

  /** The key's revision; 0 when the header is missing or the key is absent. */
  long revision() {
    String text = header.apply("X-Flotilla-Revision");
    return text == null ? 0 : Long.parseLong(text);
  }

  public String text() {
    return new String(body, StandardCharsets.UTF_8);
  }

  /** The value that a form's GET found; null when it found none. */
  @Nullable String value() {
    String response = status == 200 ? json().response : null;
    return response != null && response.startsWith(PRESENT)
        ? response.substring(PRESENT.length())
        : null;
  }

  /** Converts an error response. The outcome is unknown unless the body says not_applied. */
  CheckedAnswer refused() {
    Body json = json();
    return CheckedAnswer.failed(
        json.code == null ? "HTTP_" + status : json.code,
        "not_applied".equals(json.outcome) ? Effect.NOT_APPLIED : Effect.UNKNOWN,
        status + " " + text());
  }

  CheckedAnswer succeeded() {
    return CheckedAnswer.succeeded(groupNumber(), revision());
  }
}
