package dev.flotilla.bench.micro;

import static dev.flotilla.bench.micro.MicroBenchmark.BATCH;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Pre-encoded SET commands, which keep encoding out of the measurement. Sequence numbers are
 * patched in place: each is a five-byte varint at a fixed offset.
 */
final class SetCommands {
  /** Varints from 2^28 up to 2^35 take five bytes. */
  private static final long FIRST_SEQ = 1L << 28;

  /** The distance between {@code acked_below} and {@code seq}. */
  private static final int OUTSTANDING = 256;

  // Offset of {@code seq}: after two tagged fixed64 fields and its own tag.
  private static final int SEQ_AT = 19;
  private static final int VARINT_BYTES = 5;
  private static final int ACKED_BELOW_AT = SEQ_AT + VARINT_BYTES + 1;

  private final byte[][] commands;
  private final byte[][] batch = new byte[BATCH][];
  private final List<byte[]> view = Collections.unmodifiableList(Arrays.asList(batch));
  private int next;
  private long seq = FIRST_SEQ + OUTSTANDING;

  /**
   * @param count number of distinct commands, used cyclically; a multiple of a batch
   * @param keys number of keys, chosen uniformly
   */
  SetCommands(int count, int keys) {
    SplittableRandom random = new SplittableRandom(7);
    commands = new byte[count][];
    for (int i = 0; i < count; i++) {
      byte[] value = new byte[MicroBenchmark.VALUE_BYTES];
      random.nextBytes(value);
      ByteString key = ByteString.copyFrom(key(random.nextInt(keys)));
      commands[i] = command(key, ByteString.copyFrom(value), seq).toByteArray();
    }
  }

  /** One batch of commands, for the benchmarks of codecs. */
  static List<ByteString> sample() {
    return new SetCommands(BATCH, 1_000).nextBatch().stream().map(ByteString::copyFrom).toList();
  }

  /** The 16-byte key for a number. */
  static byte[] key(int number) {
    return "key-%012d".formatted(number).getBytes(StandardCharsets.UTF_8);
  }

  static Command command(ByteString key, ByteString value, long seq) {
    return Command.newBuilder()
        .setClientIdHigh(0x0123456789abcdefL)
        .setClientIdLow(0x76543210fedcba98L)
        .setSeq(seq)
        .setAckedBelow(seq - OUTSTANDING)
        .setPut(Put.newBuilder().setKey(key).setValue(value))
        .build();
  }

  /** The next commands; valid until the next call. */
  List<byte[]> nextBatch() {
    for (int i = 0; i < batch.length; i++) {
      byte[] command = commands[next + i];
      seq++;
      putVarint(command, SEQ_AT, seq);
      putVarint(command, ACKED_BELOW_AT, seq - OUTSTANDING);
      batch[i] = command;
    }
    next = (next + batch.length) % commands.length;
    return view;
  }

  /** The last sequence number assigned. */
  long seq() {
    return seq;
  }

  private static void putVarint(byte[] into, int at, long value) {
    long rest = value;
    for (int i = 0; i < VARINT_BYTES - 1; i++) {
      into[at + i] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    into[at + VARINT_BYTES - 1] = (byte) rest;
  }
}
