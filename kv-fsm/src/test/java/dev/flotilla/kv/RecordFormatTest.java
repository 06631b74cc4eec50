package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.operation.CommandFingerprint;
import dev.flotilla.kv.operation.KeyResult;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.ExecutedCommand;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.Session;
import dev.flotilla.slot.SlotRange;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The stored bytes are a format: these vectors change only with a new version byte. */
class RecordFormatTest {
  private static final HexFormat HEX = HexFormat.of();

  @Test
  void keys() {
    assertThat(hex(KeyCodec.slot(0x1234))).isEqualTo("123400");
    assertThat(hex(KeyCodec.session(0x1234, 1, -1)))
        .isEqualTo("1234100000000000000001ffffffffffffffff");
    assertThat(hex(KeyCodec.data(0x3FFF, ByteString.copyFromUtf8("ab")))).isEqualTo("3fff206162");
    assertThat(hex(RecordKeys.expiry(258, KeyCodec.data(1, ByteString.copyFromUtf8("ab")))))
        .isEqualTo("fffe00000000000001020001206162");
    assertThat(hex(RecordKeys.group(0))).isEqualTo("ffff00");
    assertThat(hex(KeyCodec.SLOT_TABLE)).isEqualTo("ffff01");
  }

  @Test
  void records() {
    assertThat(hex(RecordFormat.slotRecord(300))).isEqualTo("02ac02");
    assertThat(hex(DataRecord.of(300, 1, 300, 0, ByteString.copyFromUtf8("v")).bytes()))
        .isEqualTo("02ac0201000076");
    Session session = new Session(5, 200);
    session.remember(3, stored(1, new KeyResult(KeyResult.Code.OK, 300, true)), 2, 10, 6);
    session.remember(
        5, stored(-1, new KeyResult(KeyResult.Code.CONDITION_FAILED, 0, false)), 2, 10, 7);
    assertThat(hex(session.encode()))
        .isEqualTo("0207c801020201" + "040101ac02" + "02" + "07ffffffff0f0200");
    session.remember(7, stored(300, new KeyResult(KeyResult.Code.NUMBER, 9, true, -2)), 6, 10, 7);
    assertThat(hex(session.encode()))
        .isEqualTo("0207c8010601" + "01" + "0cac020509" + "fffffffffffffffe");
    assertThat(
            hex(
                OwnedSlots.of(2, new KvSettings(1, 2, 3, 4, 5), List.of(new SlotRange(0, 300)))
                    .encode()))
        .isEqualTo("02020102030405" + "00ac020102");
  }

  @Test
  void theStateHashOfASmallStateIsPinned() {
    KvReplica replica = KvReplica.owningAll();
    replica.apply(Commands.from(9, 1, Commands.putFor("k", "v", 60_000)));
    assertThat(Long.toHexString(replica.machine.stateHash())).isEqualTo("291a5fa3295998d9");
  }

  /** Replicas of all versions must agree on fingerprints. */
  @Test
  void fingerprintsArePinned() {
    assertThat(
            Stream.of(
                    Commands.put("k", "v", Commands.IF_ABSENT, 9),
                    Commands.delete("k"),
                    Commands.add("k", -5))
                .map(CommandFingerprint::of))
        .containsExactly(-1_962_956_799, 395_893_141, -121_546_142);
  }

  @Test
  void numbersOfEveryLengthComeBack() {
    Random random = new Random(1);
    for (int i = 0; i < 1_000; i++) {
      long number = random.nextLong() >>> random.nextInt(1, 64);
      byte[] bytes = new RecordWriter(0).writeByte(1).writeNumber(number).toArray();
      assertThat(bytes).hasSize(1 + RecordWriter.sizeOf(number));
      RecordReader reader = new RecordReader(bytes, 1);
      assertThat(reader.readNumber()).isEqualTo(number);
      assertThat(reader.atEnd()).isTrue();
    }
    byte[] largest = new RecordWriter(0).writeByte(1).writeNumber(Long.MAX_VALUE).toArray();
    assertThat(new RecordReader(largest, 1).readNumber()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void sessionsComeBackAsTheyWere() {
    Random random = new Random(2);
    Session session = new Session(1, 2);
    for (int i = 0; i < 200; i++) {
      long seq = random.nextLong(1, 500);
      if (!session.isOver(seq)) {
        session.remember(
            seq,
            stored(
                random.nextInt(),
                new KeyResult(KeyResult.Code.OK, random.nextLong(1L << 40), random.nextBoolean())),
            random.nextInt(seq > 100 ? 100 : 1),
            50,
            i);
      }
      byte[] bytes = session.encode();
      Session decoded = Session.decode(bytes);
      assertThat(decoded.encode()).isEqualTo(bytes);
      assertThat(decoded.answer(seq)).isEqualTo(session.answer(seq));
    }
  }

  /** H30: damage is not guessed at. */
  @Test
  void aRecordCutShortOrOfAnotherVersionIsRefused() {
    byte[] record = DataRecord.of(300, 1, 300, 0, ByteString.EMPTY).bytes();
    for (int length = 0; length < record.length; length++) {
      byte[] cut = Arrays.copyOf(record, length);
      assertThatThrownBy(() -> DataRecord.parse(cut)).isInstanceOf(IllegalStateException.class);
    }
    record[0] = 9;
    assertThatThrownBy(() -> DataRecord.parse(record)).isInstanceOf(IllegalStateException.class);
  }

  private static byte[] stored(int fingerprint, KeyResult answer) {
    return new ExecutedCommand(fingerprint, answer.encode()).encode();
  }

  private static String hex(byte[] bytes) {
    return HEX.formatHex(bytes);
  }
}
