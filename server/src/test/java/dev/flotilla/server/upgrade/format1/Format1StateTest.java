package dev.flotilla.server.upgrade.format1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.StateDigest;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class Format1StateTest {
  private static final int STEP_BYTES = 100;

  @Test
  void anInterruptedCopyResumesWhereItWas() throws IOException {
    MapEngine old = oldState(0);
    MapEngine whole = new MapEngine();
    new Format1State(old, whole, STEP_BYTES).copy();
    assertThat(whole.writes).isGreaterThan(5);

    for (int steps = 1; steps < whole.writes; steps++) {
      MapEngine copy = new MapEngine();
      copy.maxWrites = steps;
      assertThatThrownBy(new Format1State(old, copy, STEP_BYTES)::copy).hasMessage("killed");
      copy.maxWrites = whole.writes;
      new Format1State(old, copy, STEP_BYTES).copy();
      assertThat(copy.content()).isEqualTo(whole.content());
    }
  }

  @Test
  void recordsThatDoNotGiveTheirDigestAreRefused() {
    assertThatThrownBy(new Format1State(oldState(1), new MapEngine())::copy)
        .hasMessageContaining("digest");
  }

  private static MapEngine oldState(long digestError) {
    MapEngine old = new MapEngine();
    long digest = digestError;
    for (byte i = 1; i <= 50; i++) {
      byte[] key = {0, i, 0x20, 'k', i};
      byte[] record = {1, i, 1, 0, 'v'};
      old.records.put(key, record);
      digest += StateDigest.change(key, null, record);
    }
    RecordWriter header = new RecordWriter(32).writeBytes(new byte[] {1, 60, 1, 0});
    old.records.put(
        RecordKeys.group(0),
        header.writeFixedLong(digest).writeNumber(50).writeNumber(150).toArray());
    return old;
  }

  private static final class MapEngine implements KvEngine {
    final NavigableMap<byte[], byte[]> records = new TreeMap<>(Arrays::compareUnsigned);
    int writes;
    int maxWrites = Integer.MAX_VALUE;

    List<String> content() {
      HexFormat hex = HexFormat.of();
      return records.entrySet().stream()
          .map(record -> hex.formatHex(record.getKey()) + " " + hex.formatHex(record.getValue()))
          .toList();
    }

    @Override
    public byte[] get(byte[] key) {
      return records.get(key);
    }

    @Override
    public void scan(byte[] from, byte[] to, Visitor visitor) {
      for (Map.Entry<byte[], byte[]> record : records.tailMap(from, true).entrySet()) {
        if (!visitor.visit(record.getKey(), record.getValue())) {
          return;
        }
      }
    }

    @Override
    public void write(KvWrites batch) {
      if (writes == maxWrites) {
        throw new IllegalStateException("killed");
      }
      writes++;
      batch.replay(
          (key, value) -> records.compute(key, (_, _) -> KvEngine.isAbsent(value) ? null : value));
    }

    @Override
    public void flush() {}

    @Override
    public void checkpoint(String directory) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void install(String directory) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }
}
