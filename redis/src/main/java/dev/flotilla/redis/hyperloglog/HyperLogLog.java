package dev.flotilla.redis.hyperloglog;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A Redis-compatible HyperLogLog sketch with 16,384 registers, which estimates the number of
 * distinct elements added. An element's hash selects a register, and the register records the
 * longest run of zeros seen in the remaining hash bits.
 */
final class HyperLogLog {
  private static final int INDEX_BITS = 14;
  static final int REGISTERS = 1 << INDEX_BITS;
  private static final int RUN_BITS = Long.SIZE - INDEX_BITS;

  /** Redis's seed. With any other, an imported sketch would count known elements again. */
  private static final long SEED = 0xadc83b19L;

  private static final long MULTIPLIER = 0xc6a4a7935bd1e995L;

  /** The bias correction constant, 1 / (2 ln 2). */
  private static final double ALPHA = 0.7213475204444817;

  final byte[] registers = new byte[REGISTERS];

  /** Adds an element, and returns whether a register changed. */
  boolean add(ByteString element) {
    long hash = hash(element);
    int index = (int) (hash & (REGISTERS - 1));
    int run = 1 + Math.min(RUN_BITS, Long.numberOfTrailingZeros(hash >>> INDEX_BITS));
    if (run <= registers[index]) {
      return false;
    }
    registers[index] = (byte) run;
    return true;
  }

  void addAll(HyperLogLog other) {
    for (int i = 0; i < REGISTERS; i++) {
      registers[i] = (byte) Math.max(registers[i], other.registers[i]);
    }
  }

  /**
   * Estimates the cardinality as described by Otmar Ertl in "New cardinality estimation algorithms
   * for HyperLogLog sketches" (2017).
   */
  long estimate() {
    int[] counts = new int[Long.SIZE];
    for (byte register : registers) {
      counts[register]++;
    }
    double size = REGISTERS;
    double sum = size * tau(1 - counts[RUN_BITS + 1] / size);
    for (int run = RUN_BITS; run > 0; run--) {
      sum = (sum + counts[run]) / 2;
    }
    return Math.round(ALPHA * size * size / (sum + size * sigma(counts[0] / size)));
  }

  /** Returns Ertl's correction term for empty registers, given the fraction that are empty. */
  private static double sigma(double fraction) {
    if (fraction == 1) {
      return Double.POSITIVE_INFINITY;
    }
    double sum = fraction;
    double weight = 1;
    for (double power = fraction * fraction; power > 0; power *= power) {
      sum += power * weight;
      weight *= 2;
    }
    return sum;
  }

  /** Returns Ertl's correction term for saturated registers, given the fraction that are not. */
  private static double tau(double fraction) {
    if (fraction == 0) {
      return 0;
    }
    double sum = 1 - fraction;
    double root = fraction;
    for (double weight = 0.5; weight > 0x1p-64; weight /= 2) {
      root = Math.sqrt(root);
      sum -= (1 - root) * (1 - root) * weight;
    }
    return sum / 3;
  }

  /** Computes Austin Appleby's MurmurHash64A. */
  private static long hash(ByteString element) {
    ByteBuffer bytes = element.asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
    long hash = SEED ^ (element.size() * MULTIPLIER);
    while (bytes.remaining() >= Long.BYTES) {
      hash = (hash ^ (xorShift(bytes.getLong() * MULTIPLIER) * MULTIPLIER)) * MULTIPLIER;
    }
    if (bytes.hasRemaining()) {
      for (int shift = 0; bytes.hasRemaining(); shift += Byte.SIZE) {
        hash ^= (bytes.get() & 0xffL) << shift;
      }
      hash *= MULTIPLIER;
    }
    return xorShift(xorShift(hash) * MULTIPLIER);
  }

  private static long xorShift(long bits) {
    return bits ^ (bits >>> 47);
  }
}
