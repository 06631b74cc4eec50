package dev.flotilla.client.routing.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.protobuf.TextFormat;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Query;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class KvRequestTest {
  @ParameterizedTest
  @ValueSource(strings = {"", "tick {}", "assign_slots {}", "batch { commands { put {} } }"})
  void aWriteWithoutAKeyIsRejected(String text) throws Exception {
    Command command = TextFormat.parse(text, Command.class);

    assertThatIllegalArgumentException().isThrownBy(() -> new KvRequest.Write(command));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "list {}", "events {}", "state {}"})
  void aReadWithoutAKeyIsRejected(String text) throws Exception {
    Query query = TextFormat.parse(text, Query.class);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> new KvRequest.Read(query, Consistency.STALE));
  }

  @Test
  void metricsKeepTheirTagValues() {
    assertThat(Op.withMetrics())
        .map(Op::text)
        .containsExactlyInAnyOrder(
            "put",
            "delete",
            "add",
            "touch",
            "mark",
            "probe",
            "get",
            "scan",
            "txn",
            "snapshot",
            "mvcc_command",
            "mvcc_query",
            "mvcc_watch");
  }
}
