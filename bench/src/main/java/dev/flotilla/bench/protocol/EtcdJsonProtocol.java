package dev.flotilla.bench.protocol;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Encodes benchmark puts and reads for etcd's JSON gateway, and validates the responses. The
 * gateway expects bytes in base64, which is Jackson's default.
 */
public final class EtcdJsonProtocol extends HttpProtocol {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private record ResponseBody(@Nullable JsonNode header, @Nullable List<KeyValue> kvs) {
    record KeyValue(byte[] value) {}
  }

  public EtcdJsonProtocol(String authority) {
    super(authority);
  }

  @Override
  public void encode(LoadOperation operation, ByteBuf out) {
    boolean isSet = operation instanceof LoadOperation.Set;
    Map<String, byte[]> fields =
        operation instanceof LoadOperation.Set set
            ? Map.of("key", set.key(), "value", set.value())
            : Map.of("key", operation.key());
    write(
        out,
        isSet ? "POST /v3/kv/put" : "POST /v3/kv/range",
        "Content-Type: application/json\r\n",
        JSON.writeValueAsBytes(fields));
  }

  @Override
  public CheckedAnswer check(LoadOperation operation, HttpAnswer response) {
    if (response.status() != 200) {
      return CheckedAnswer.failed("HTTP_" + response.status(), Effect.UNKNOWN, response.text());
    }
    try {
      ResponseBody json = JSON.readValue(response.body(), ResponseBody.class);
      if (json.header != null && !(operation instanceof LoadOperation.Get)) {
        return CheckedAnswer.OK;
      }
      if (operation instanceof LoadOperation.Get get && json.kvs != null && json.kvs.size() == 1) {
        // The Raft group and the revision are reported as 0 (unknown).
        return CheckedAnswer.ofValue(get, json.kvs.getFirst().value, 0, 0);
      }
    } catch (JacksonException e) {
      // Invalid JSON counts as a mismatch.
    }
    return CheckedAnswer.mismatch(response.text());
  }
}
