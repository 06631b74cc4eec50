package dev.flotilla.redis.hyperloglog;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.CommandError;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * A HyperLogLog sketch in Redis's string encoding: a header, followed by the registers in dense or
 * sparse (run-length encoded) form. The sizes of the header fields are in bytes.
 *
 * <pre>
 * header   "HYLL" isSparse(1) unused(3) cachedCount(8, little-endian; top bit set if stale)
 * dense    six bits per register, starting at the lowest bit of each byte
 * sparse   00llllll            l + 1 empty registers
 *          01llllll llllllll   l + 1 empty registers
 *          1vvvvvll            l + 1 registers with the value v + 1
 * </pre>
 */
record HyperLogLogString(ByteString bytes) {
  private static final ByteString MAGIC = ByteString.copyFromUtf8("HYLL");
  private static final int ENCODING_OFFSET = 4;
  private static final int COUNT_OFFSET = 8;
  private static final int HEADER_BYTES = 16;
  private static final int DENSE_BYTES = HEADER_BYTES + HyperLogLog.REGISTERS * 6 / Byte.SIZE;

  /** Redis's default for {@code hll-sparse-max-bytes}. */
  private static final int MAX_SPARSE_BYTES = 3000;

  private static final int MAX_SPARSE_VALUE = 32;
  private static final int MAX_VALUE_RUN = 4;
  static final int MAX_SHORT_RUN = 64;

  static final HyperLogLogString EMPTY =
      new HyperLogLogString(ByteString.fromHex("48594c4c01000000" + "0000000000000000" + "7fff"));

  /** Receives each run of equal registers in the sparse encoding. */
  @FunctionalInterface
  interface RunVisitor {
    void visit(int start, int length, int value);
  }

  /** Throws a {@link CommandError} if the header is not that of a HyperLogLog string. */
  HyperLogLogString {
    int encoding = bytes.size() < HEADER_BYTES ? -1 : bytes.byteAt(ENCODING_OFFSET);
    if (!bytes.startsWith(MAGIC)
        || !(encoding == 1 || (encoding == 0 && bytes.size() == DENSE_BYTES))) {
      throw new CommandError("WRONGTYPE Key is not a valid HyperLogLog string value.");
    }
  }

  boolean isSparse() {
    return bytes.byteAt(ENCODING_OFFSET) == 1;
  }

  /** Returns the cardinality that Redis cached in the header, or an estimate if that is stale. */
  long count() {
    ByteBuffer header = ByteBuffer.wrap(bytes.substring(0, HEADER_BYTES).toByteArray());
    long cachedCount = header.order(ByteOrder.LITTLE_ENDIAN).getLong(COUNT_OFFSET);
    return cachedCount >= 0 ? cachedCount : decode().estimate();
  }

  HyperLogLog decode() {
    HyperLogLog sketch = new HyperLogLog();
    byte[] registers = sketch.registers;
    if (isSparse()) {
      visitRuns(
          (start, length, value) -> Arrays.fill(registers, start, start + length, (byte) value));
      return sketch;
    }
    byte[] dense = bytes.toByteArray();
    for (int index = 0, at = HEADER_BYTES; at < DENSE_BYTES; at += 3) {
      int fourRegisters =
          (dense[at] & 0xff) | (dense[at + 1] & 0xff) << 8 | (dense[at + 2] & 0xff) << 16;
      for (int shift = 0; shift < 24; shift += 6) {
        registers[index++] = (byte) ((fourRegisters >> shift) & 0x3f);
      }
    }
    return sketch;
  }

  /**
   * Passes each run of the sparse encoding to the visitor. Throws a {@link CommandError} if the
   * runs do not cover exactly all registers.
   */
  void visitRuns(RunVisitor visitor) {
    ByteBuffer runs = bytes.substring(HEADER_BYTES).asReadOnlyByteBuffer();
    int start = 0;
    while (runs.hasRemaining()) {
      int code = runs.get();
      int length = 1 + (code < 0 ? code & 3 : code & 0x3f);
      if (code >= 0x40) {
        if (!runs.hasRemaining()) {
          throw corrupted();
        }
        length = 1 + ((code & 0x3f) << 8 | (runs.get() & 0xff));
      }
      if (start + length > HyperLogLog.REGISTERS) {
        throw corrupted();
      }
      visitor.visit(start, length, code < 0 ? 1 + ((code >> 2) & 0x1f) : 0);
      start += length;
    }
    if (start < HyperLogLog.REGISTERS) {
      throw corrupted();
    }
  }

  private static CommandError corrupted() {
    return new CommandError("INVALIDOBJ Corrupted HLL object detected");
  }

  /**
   * Encodes the given sketch with this string's header, and marks the cached count as stale. The
   * sparse encoding is used if it is allowed and the registers fit.
   */
  ByteString withRegisters(HyperLogLog sketch, boolean mayBeSparse) {
    ByteBuffer out = ByteBuffer.allocate(DENSE_BYTES);
    bytes.substring(0, HEADER_BYTES).copyTo(out);
    boolean sparse = mayBeSparse && writeSparse(sketch.registers, out);
    if (!sparse) {
      writeDense(sketch.registers, out.position(HEADER_BYTES));
    }
    out.put(ENCODING_OFFSET, (byte) (sparse ? 1 : 0));
    out.put(HEADER_BYTES - 1, (byte) (out.get(HEADER_BYTES - 1) | 0x80));
    return ByteString.copyFrom(out.flip());
  }

  private static boolean writeSparse(byte[] registers, ByteBuffer out) {
    for (int start = 0, end = 0; start < registers.length; start = end) {
      int value = registers[start];
      int limit = value == 0 ? registers.length : Math.min(registers.length, start + MAX_VALUE_RUN);
      while (end < limit && registers[end] == value) {
        end++;
      }
      int length = end - start;
      if (value > 0) {
        out.put((byte) (0x80 | (value - 1) << 2 | (length - 1)));
      } else if (length <= MAX_SHORT_RUN) {
        out.put((byte) (length - 1));
      } else {
        out.putShort((short) (0x4000 | (length - 1)));
      }
      if (value > MAX_SPARSE_VALUE || out.position() > MAX_SPARSE_BYTES) {
        return false;
      }
    }
    return true;
  }

  private static void writeDense(byte[] registers, ByteBuffer out) {
    for (int i = 0; i < registers.length; i += 4) {
      int fourRegisters =
          registers[i] | registers[i + 1] << 6 | registers[i + 2] << 12 | registers[i + 3] << 18;
      out.put((byte) fourRegisters)
          .put((byte) (fourRegisters >> 8))
          .put((byte) (fourRegisters >> 16));
    }
  }
}
