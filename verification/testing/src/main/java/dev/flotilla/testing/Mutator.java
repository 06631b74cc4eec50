package dev.flotilla.testing;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/** Generates fuzz inputs by applying up to four mutations to an example. */
final class Mutator {
  private static final int MAX_BYTES = 64 << 10;
  private static final int MAX_PIECE = 32;
  private static final int MAX_REPETITIONS = 2_000;
  private static final int MAX_EXAMPLES = 1_000;

  /** Tokens that parsers treat specially: separators, escapes and malformed encodings. */
  private static final List<byte[]> TOKENS =
      List.of(
          latin("\r\n"),
          latin("\r\n\r\n"),
          latin("\n"),
          latin("\0"),
          latin(" "),
          latin("\t"),
          latin("%"),
          latin("%0"),
          latin("%00"),
          latin("%0a"),
          latin("%ff"),
          latin("%2e%2e"),
          latin("%F0%9F%98%80"),
          latin("+"),
          latin("&"),
          latin("="),
          latin("|"),
          latin(";"),
          latin("/"),
          latin("../"),
          latin("?"),
          latin("#"),
          latin(":"),
          latin(","),
          latin("."),
          latin("\""),
          latin("'"),
          latin("\\"),
          latin("\\ud83d"),
          latin("\\ude00"),
          latin("\\u0000"),
          latin("{"),
          latin("}"),
          latin("["),
          latin("]"),
          latin("null"),
          latin("true"),
          latin("NaN"),
          latin("1e999"),
          latin("-"),
          latin("*"),
          latin("--"),
          latin("\u00ff"),
          latin("\u00c0\u0080"),
          latin("\u00ed\u00a0\u0080"),
          latin("\u00ff\u00ff\u00ff\u00ff\u000f"),
          latin("\u00ff\u00ff\u00ff\u00ff\u00ff\u00ff\u00ff\u00ff\u00ff\u0001"),
          "\ufeff".getBytes(StandardCharsets.UTF_8),
          "\u2028".getBytes(StandardCharsets.UTF_8),
          "\u00fc".getBytes(StandardCharsets.UTF_8),
          "\ud83d\ude00".getBytes(StandardCharsets.UTF_8));

  /** Bit widths at which numeric types overflow. */
  private static final int[] WIDTHS = {7, 8, 15, 16, 31, 32, 53, 63, 64, 100};

  private final Random random;
  private final List<byte[]> examples;

  Mutator(List<byte[]> examples, long seed) {
    this.examples = new ArrayList<>(examples);
    this.random = new Random(seed);
  }

  private static byte[] latin(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Adds an input to the corpus. */
  void add(byte[] example) {
    if (examples.size() < MAX_EXAMPLES) {
      examples.add(example);
    }
  }

  byte[] next() {
    byte[] input = example();
    for (int changes = 1 + random.nextInt(4); changes > 0; changes--) {
      input = changed(input);
    }
    return input.length > MAX_BYTES ? Arrays.copyOf(input, MAX_BYTES) : input;
  }

  private byte[] example() {
    return examples.get(random.nextInt(examples.size()));
  }

  private byte[] changed(byte[] input) {
    int from = random.nextInt(input.length + 1);
    int to = pieceEnd(input, from);
    return switch (random.nextInt(10)) {
      case 0 -> flipped(input);
      case 1 -> replaced(input, from, to, new byte[0]);
      case 2 -> Arrays.copyOf(input, from);
      case 3 -> replaced(input, from, from, repeated(Arrays.copyOfRange(input, from, to)));
      case 4 -> {
        byte[] other = example();
        int begin = random.nextInt(other.length + 1);
        yield replaced(input, from, to, Arrays.copyOfRange(other, begin, pieceEnd(other, begin)));
      }
      case 5 -> replaced(input, from, from, TOKENS.get(random.nextInt(TOKENS.size())));
      case 6 -> replaced(input, from, to, TOKENS.get(random.nextInt(TOKENS.size())));
      case 7 -> withDecimal(input, from);
      case 8 -> withBinary(input, from);
      default -> {
        byte[] noise = new byte[to - from];
        random.nextBytes(noise);
        yield replaced(input, from, to, noise);
      }
    };
  }

  private int pieceEnd(byte[] input, int from) {
    return from + random.nextInt(Math.min(input.length - from, MAX_PIECE) + 1);
  }

  private byte[] flipped(byte[] input) {
    byte[] copy = input.clone();
    if (copy.length > 0) {
      copy[random.nextInt(copy.length)] ^= (byte) (1 << random.nextInt(8));
    }
    return copy;
  }

  private byte[] repeated(byte[] piece) {
    int times = random.nextInt(4) > 0 ? 1 + random.nextInt(3) : random.nextInt(MAX_REPETITIONS);
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (int i = 0; i < times; i++) {
      all.writeBytes(piece);
    }
    return all.toByteArray();
  }

  /** Replaces the next decimal number with a boundary value. */
  private byte[] withDecimal(byte[] input, int from) {
    int begin = from;
    while (begin < input.length && !isDigit(input[begin])) {
      begin++;
    }
    int end = begin;
    while (end < input.length && isDigit(input[end])) {
      end++;
    }
    return replaced(input, begin, end, latin(boundaryValue().toString()));
  }

  private static boolean isDigit(byte b) {
    return b >= '0' && b <= '9';
  }

  /** Overwrites 1, 2, 4 or 8 bytes with a boundary value, in either byte order. */
  private byte[] withBinary(byte[] input, int from) {
    int width = Math.min(1 << random.nextInt(4), input.length - from);
    long value = boundaryValue().longValue();
    boolean littleEndian = random.nextBoolean();
    byte[] copy = input.clone();
    for (int i = 0; i < width; i++) {
      copy[from + (littleEndian ? i : width - 1 - i)] = (byte) (value >> (8 * i));
    }
    return copy;
  }

  private BigInteger boundaryValue() {
    BigInteger end = BigInteger.ONE.shiftLeft(WIDTHS[random.nextInt(WIDTHS.length)]);
    BigInteger value = end.add(BigInteger.valueOf(random.nextInt(3) - 1));
    return switch (random.nextInt(4)) {
      case 0 -> value.negate();
      case 1 -> BigInteger.valueOf(random.nextInt(3) - 1);
      default -> value;
    };
  }

  private static byte[] replaced(byte[] input, int from, int to, byte[] piece) {
    byte[] all = new byte[from + piece.length + input.length - to];
    System.arraycopy(input, 0, all, 0, from);
    System.arraycopy(piece, 0, all, from, piece.length);
    System.arraycopy(input, to, all, from + piece.length, input.length - to);
    return all;
  }
}
