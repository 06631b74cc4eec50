package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.kv.operation.CommandFingerprint;
import dev.flotilla.kv.operation.KeyResult;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.GarbageRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.LockRecord;
import dev.flotilla.kv.record.PartRecord;
import dev.flotilla.kv.record.PendingWrite;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.ExecutedCommand;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.Session;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.ValueType;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Pins the storage format. These test vectors may change only with a new version byte. */
class RecordFormatTest {
  private static final HexFormat HEX = HexFormat.of();

  @Test
  void keyEncodingsArePinned() {
    assertThat(hex(KeyCodec.slotRevisionKey(0x1234))).isEqualTo("123400");
    assertThat(hex(KeyCodec.session(0x1234, 1, -1)))
        .isEqualTo("1234100000000000000001ffffffffffffffff");
    assertThat(hex(KeyCodec.dataKey(0x3FFF, ByteString.copyFromUtf8("ab"))))
        .isEqualTo("3fff206162");
    assertThat(hex(RecordKeys.expiry(258, KeyCodec.dataKey(1, ByteString.copyFromUtf8("ab")))))
        .isEqualTo("fffe00000000000001020001206162");
    assertThat(hex(RecordKeys.group(0))).isEqualTo("ffff00");
    assertThat(hex(KeyCodec.SLOT_TABLE)).isEqualTo("ffff01");
  }

  @Test
  void aPagedStringIsPinned() {
    byte[] record = HEX.parseHex("03" + "05010000" + "01" + "0402" + "00004002");
    byte[] key = KeyCodec.dataKey(1, ByteString.copyFromUtf8("k"));
    String secondPage = "000150" + "0000000000000004" + "0002" + "0000000000000001";

    DataRecord string =
        DataRecord.parse(
            key, record, part -> hex(part).equals(secondPage) ? HEX.parseHex("0278") : null);

    assertThat(string.value().toStringUtf8()).isEqualTo("\0".repeat(16_384) + "x\0");
    assertThat(string.withExpiry(5, 0).bytes()).isEqualTo(record);
  }

  @Test
  void records() {
    assertThat(hex(RecordFormat.slotRecord(300))).isEqualTo("02ac02");
    assertThat(
            hex(
                DataRecord.of(
                        300,
                        1,
                        300,
                        0,
                        ValueType.VALUE_TYPE_STRING,
                        null,
                        ByteString.copyFromUtf8("v"))
                    .bytes()))
        .isEqualTo("02ac0201000076");
    Session session = new Session(5, 200);
    session.addResponse(3, stored(1, new KeyResult(KeyResult.Code.OK, 300, true)), 2, 10, 6);
    session.addResponse(
        5, stored(-1, new KeyResult(KeyResult.Code.CONDITION_FAILED, 0, false)), 2, 10, 7);
    assertThat(hex(session.encode()))
        .isEqualTo("0207c801020201" + "040101ac02" + "02" + "07ffffffff0f0200");
    session.addResponse(
        7, stored(300, new KeyResult(KeyResult.Code.NUMBER, 9, true, -2)), 6, 10, 7);
    assertThat(hex(session.encode()))
        .isEqualTo("0207c8010601" + "01" + "0cac020509" + "fffffffffffffffe");
    assertThat(
            hex(
                OwnedSlots.of(2, new KvSettings(1, 2, 3, 4, 5), List.of(new SlotRange(0, 300)))
                    .encode()))
        .isEqualTo("02020102030405" + "00ac020102");
  }

  @Test
  void typedKeysAndTheirParts() {
    DataRecord.PartsId id = new DataRecord.PartsId(258, 3);
    DataRecord root =
        DataRecord.of(5, 1, 6, 9, ValueType.VALUE_TYPE_ZSET, null, Commands.utf8("v"));
    List<PartEdit> edits =
        List.of(
            TypedSteps.remove(1),
            TypedSteps.content(2, "a"),
            TypedSteps.splice(-1, TypedSteps.at(4, 5, "b")));
    PendingWrite write = new PendingWrite.Value(root.withParts(id), edits);
    LockRecord lock =
        LockRecord.of(7, 8, List.of(new LockRecord.Entry(Commands.utf8("k"), 0, write)));

    assertThat(hex(root.bytes())).isEqualTo("0305010109" + "08" + "76");
    assertThat(hex(root.withParts(id).bytes())).isEqualTo("0305010109" + "09" + "820203" + "76");
    assertThat(hex(KeyCodec.part(1, id, -2)))
        .isEqualTo("000150" + "00000000000001020003" + "fffffffffffffffe");
    assertThat(hex(PartRecord.of(Commands.utf8("a")).bytes())).isEqualTo("0261");
    assertThat(hex(KeyCodec.garbage(1, id))).isEqualTo("000151" + "00000000000001020003");
    assertThat(hex(new GarbageRecord(9, 1).bytes())).isEqualTo("0209" + "0000000000000001");
    assertThat(hex(lock.bytes()))
        .isEqualTo(
            "020708016b00"
                + "040a03050101090982020376"
                + "03"
                + "000000000000000100"
                + "0000000000000002010161"
                + "ffffffffffffffff020104050162");
    assertThat(LockRecord.parse(lock.bytes()).entries().getFirst().write())
        .isInstanceOfSatisfying(
            PendingWrite.Value.class, value -> assertThat(value.edits()).isEqualTo(edits));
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
  void numbersOfEveryLengthRoundTrip() {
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
  void sessionsRoundTrip() {
    Random random = new Random(2);
    Session session = new Session(1, 2);
    for (int i = 0; i < 200; i++) {
      long seq = random.nextLong(1, 500);
      if (!session.isBelowFloor(seq)) {
        session.addResponse(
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
      assertThat(decoded.response(seq)).isEqualTo(session.response(seq));
    }
  }

  /** H30: a damaged record is rejected rather than interpreted. */
  @Test
  void aRecordCutShortOrOfAnotherVersionIsRefused() {
    byte[] record =
        DataRecord.of(300, 1, 300, 0, ValueType.VALUE_TYPE_STRING, null, ByteString.EMPTY).bytes();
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
