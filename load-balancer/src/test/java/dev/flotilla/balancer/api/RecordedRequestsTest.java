package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.load.RecordedLines;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class RecordedRequestsTest {
  private final TestApi api = new TestApi(new FakeKv(3), TestApi.LIMITS);
  private final RecordedLines recorded = RecordedLines.of(api.gate);

  @AfterEach
  void close() {
    api.close();
  }

  @Test
  void eachRequestHasOneRecord() {
    api.call("PUT", "/v1/kv/a", "12345");
    api.call("GET", "/v1/kv/a", "");
    api.call("PUT", "/v1/kv/a", "1", "If-Match", "*", "If-None-Match", "\"99\"");
    api.call("PUT", "/v1/kv/" + "k".repeat(5_000), "1");

    assertThat(recorded.lines)
        .hasSize(4)
        .startsWith("http put [a] write ok", "http get [a] read ok", "http put [a] write ok");
    assertThat(recorded.lines.getLast()).endsWith("write rejected TOO_LARGE");
    assertThat(recorded.sentBytes.get(1)).isEqualTo(5);
  }

  @Test
  void eachOperationOfABatchHasItsOwnRecord() {
    String batch =
        """
        {"ops":[{"op":"put","key":"a","value":"1"},{"op":"put","key":"b","value":"2"},
        {"op":"get","key":"c"}]}
        """;
    api.call("POST", "/v1/kv:batch", batch, "Content-Type", "application/json");

    assertThat(recorded.lines)
        .containsExactlyInAnyOrder(
            "http put [a] write ok", "http put [b] write ok", "http get [c] read ok");
  }
}
