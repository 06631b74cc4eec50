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
  private static final String OCTET_STREAM_HEADER = "Content-Type: application/octet-stream\r\n";
  private static final byte[] NO_BODY = new byte[0];

  private record Page(List<Entry> keys, @Nullable String cursor) {
    record Entry(String key) {}
  }

  public RestProtocol(String authority) {
    super(authority);
  }

  @Override
  public void encode(LoadOperation operation, ByteBuf out) {
    String key = new String(percentEncode(operation.key()), ISO_8859_1);
    switch (operation) {
      case LoadOperation.Set set ->
          write(out, "PUT /v1/kv/" + key, OCTET_STREAM_HEADER, set.value());
      case LoadOperation.SetIf set ->
          write(
              out,
              "PUT /v1/kv/" + key,
              OCTET_STREAM_HEADER + "If-Match: \"" + set.revision() + "\"\r\n",
              set.value());
      case LoadOperation.Get _ -> write(out, "GET /v1/kv/" + key, "", NO_BODY);
      case LoadOperation.TwoKeyTransaction _,
          LoadOperation.AccountTransfer _,
          LoadOperation.Pipeline _ ->
          throw new IllegalArgumentException("this driver sends no transactions or pipelines");
      case LoadOperation.Scan scan -> {
        String from = scan.cursor().isEmpty() ? "" : "&cursor=" + scan.cursor();
        write(out, "GET /v1/kv?prefix=" + key + "&limit=" + scan.limit() + from, "", NO_BODY);
      }
    }
  }

  @Override
  public CheckedAnswer check(LoadOperation operation, HttpAnswer response) {
    return switch (operation) {
      case LoadOperation.Set _ -> checkWrite(0, response);
      case LoadOperation.SetIf set ->
          response.status() == 412
              ? CheckedAnswer.conflict(response.text())
              : checkWrite(set.revision(), response);
      case LoadOperation.Get get ->
          switch (response.status()) {
            case 200 ->
                CheckedAnswer.ofValue(
                    get, response.body(), response.groupNumber(), response.revision());
            case 404 -> CheckedAnswer.mismatch("the key is absent");
            default -> response.toFailure();
          };
      case LoadOperation.TwoKeyTransaction _,
          LoadOperation.AccountTransfer _,
          LoadOperation.Pipeline _ ->
          throw new IllegalArgumentException("this driver sends no transactions or pipelines");
      case LoadOperation.Scan scan ->
          response.status() == 200 ? checkScan(scan, response) : response.toFailure();
    };
  }

  /**
   * Validates a write's response.
   *
   * @param previousRevision the revision that the write replaced, or 0 if unknown
   */
  private static CheckedAnswer checkWrite(long previousRevision, HttpAnswer response) {
    if (response.status() != 200 && response.status() != 201) {
      return response.toFailure();
    }
    return response.body().length == 0 && response.revision() > previousRevision
        ? response.toSuccess()
        : CheckedAnswer.mismatch("revision " + response.revision() + " " + response.text());
  }

  private static CheckedAnswer checkScan(LoadOperation.Scan scan, HttpAnswer response) {
    try {
      Page page = JSON.readValue(response.body(), Page.class);
      String prefix = new String(scan.key(), UTF_8);
      if (page.keys().size() <= scan.limit()
          && page.keys().stream().allMatch(entry -> entry.key().startsWith(prefix))) {
        return new CheckedAnswer(response.groupNumber(), response.revision(), page.cursor(), null);
      }
    } catch (JacksonException e) {
      // Invalid JSON counts as a mismatch.
    }
    return CheckedAnswer.mismatch(response.text());
  }
}
