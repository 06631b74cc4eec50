package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.load.RecordedLines;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class EtcdCallRecorderTest {
  private final TestEtcd etcd = new TestEtcd();

  @AfterEach
  void close() {
    etcd.close();
  }

  @Test
  void aRangeOfSeveralPagesHasOneRecord() {
    RecordedLines recorded = RecordedLines.of(etcd.gate);
    etcd.put("a", "v".repeat(20_000));
    etcd.put("b", "v".repeat(20_000));
    RangeRequest.Builder range =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("a"))
            .setRangeEnd(ByteString.copyFromUtf8("c"));

    assertThat(etcd.kv.range(range.build()).getKvsCount()).isEqualTo(2);
    assertThatThrownBy(() -> etcd.kv.range(range.setRevision(99).build()))
        .hasMessageContaining("future revision");

    assertThat(recorded.lines)
        .containsExactly(
            "etcd put [a] write ok",
            "etcd put [b] write ok",
            "etcd range [a] read ok",
            "etcd range [a] read rejected OUT_OF_RANGE");
    assertThat(recorded.sentBytes.get(2)).isGreaterThan(40_000);
  }
}
