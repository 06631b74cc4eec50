package dev.flotilla.kv.move;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.SlotRecord;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.raft.env.SimulatedDisk;
import java.util.BitSet;
import org.junit.jupiter.api.Test;

final class ExporterTest {
  @Test
  void anExportEndsWhenTooManyKeysChangeBehindIt() {
    ReplicatedState empty =
        new ReplicatedState(new InMemoryEngine(new SimulatedDisk(), "state")) {
          @Override
          protected byte[] groupMetadataRecord() {
            return new byte[0];
          }
        };
    Exporter exporter = new Exporter(1, BitSet.valueOf(new long[] {1}));
    exporter.advance(empty, 1_024);
    for (int i = 0; i <= Exporter.MAX_TRACKED_BYTES / 4_096; i++) {
      exporter.onReplaced(
          new SlotRecord(KeyCodec.dataKey(0, ByteString.copyFromUtf8(i + "k".repeat(4_096))), null),
          0);
    }
    assertThat(exporter.isOverrun()).isTrue();
  }
}
