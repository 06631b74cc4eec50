package dev.flotilla.bench.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Encodes benchmark operations for the balancer's REST API, and validates the responses. The API
 * uses {@code GET} and {@code PUT /v1/kv/{key}} with values as bodies, {@code If-Match} for
 * conditional writes, and key listings for scans. Errors are problem documents (RFC 9457).
 */
public final class RestProtocol extends HttpProtocol {

  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final String BYTES = "Content-Type: application/octet-stream\r\n";
  private static final byte[] NO_BODY = new byte[0];

  private record Page(List<Entry> keys, @Nullable String cursor) {
    record Entry(String key) {}
  }

  public RestProtocol(String authority) {
    super(authority);
  }

  @Override
  public void encode(LoadOperation operation, ByteBuf out) {
    String key = new String(escaped(operation.key()), ISO_8859_1);
    switch (operation) {
      case LoadOperation.Set set -> write(out, "PUT /v1/kv/" + key, BYTES, set.value());
      case LoadOperation.SetIf set ->
          write(
              out,
              "PUT /v1/kv/" + key,
              BYTES + "If-Match: \"" + set.revision() + "\"\r\n",
              set.value());
      case LoadOperation.Get _ -> write(out, "GET /v1/kv/" + key, "", NO_BODY);
      case LoadOperation.Both _, LoadOperation.Transfer _, LoadOperation.Pipeline _ ->
          throw new IllegalArgumentException("this driver sends no transactions or pipelines");
      case LoadOperation.Scan scan -> {
        String from = scan.cursor().isEmpty() ? "" : "&cursor=" + scan.cursor();
        write(out, "GET /v1/kv?prefix=" + key + "&limit=" + scan.limit() + from, "", NO_BODY);
      }
    }
  }

  @Override
  public CheckedAnswer check(LoadOperation operation, HttpAnswer answer) {
    return switch (operation) {
      case LoadOperation.Set _ -> written(0, answer);
      case LoadOperation.SetIf set ->
          answer.status() == 412
              ? CheckedAnswer.conflict(answer.text())
              : written(set.revision(), answer);
      case LoadOperation.Get get ->
          switch (answer.status()) {
            case 200 ->
                CheckedAnswer.ofValue(get, answer.body(), answer.groupNumber(), answer.revision());
            case 404 -> CheckedAnswer.mismatch("the key is absent");
            default -> answer.refused();
          };
      case LoadOperation.Both _, LoadOperation.Transfer _, LoadOperation.Pipeline _ ->
          throw new IllegalArgumentException("this driver sends no transactions or pipelines");
      case LoadOperation.Scan scan ->
          answer.status() == 200 ? listed(scan, answer) : answer.refused();
    };
  }

  /**
   * Validates a write's response.
   *
   * @param before the revision that the write replaced, or 0 if unknown
   */
  private static CheckedAnswer written(long before, HttpAnswer answer) {
    if (answer.status() != 200 && answer.status() != 201) {
      return answer.refused();
    }
    return answer.body().length == 0 && answer.revision() > before
        ? answer.succeeded()
        : CheckedAnswer.mismatch("revision " + answer.revision() + " " + answer.text());
  }

  private static CheckedAnswer listed(LoadOperation.Scan scan, HttpAnswer answer) {
    try {
      Page page = JSON.readValue(answer.body(), Page.class);
      String prefix = new String(scan.key(), UTF_8);
      if (page.keys().size() <= scan.limit()
          && page.keys().stream().allMatch(entry -> entry.key().startsWith(prefix))) {
        return new CheckedAnswer(answer.groupNumber(), answer.revision(), page.cursor(), null);
      }
    } catch (JacksonException e) {
      // Invalid JSON counts as a mismatch.
    }
    return CheckedAnswer.mismatch(answer.text());
  }
}
