package dev.flotilla.bench.load;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.flotilla.bench.driver.LoadOperation;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.SplittableRandom;

/**
 * Generates numbered keys ({@code bench-0000000} and so on) and their values, and tracks which keys
 * exist. Thread-safe.
 *
 * <p>A value begins with its key's number, so that a read can tell whether it got the value of
 * another key. Letters and digits cut from a random pool follow: storage cannot compress them much,
 * and neither URLs nor JSON need escapes.
 */
public final class Dataset {
  /** Maximum number of initial keys. */
  public static final int MAX_LOADED = 10_000_000;

  private static final int TAG_DIGITS = 8;
  // The limit of eight-digit numbers. Further inserts overwrite the last key.
  private static final int MAX_KEYS = 100_000_000;
  private static final byte[] ALPHABET =
      "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz-_".getBytes(US_ASCII);

  private final byte[] prefix;
  private final int loaded;
  private final int valueBytes;
  private final byte[] pool;

  private final BitSet acknowledged = new BitSet();

  /** At most one for each connection. */
  private final Deque<Integer> released = new ArrayDeque<>();

  private volatile int readable;
  private int next;

  /**
   * @param prefix what every key begins with
   * @param loaded how many keys there are before any is inserted
   * @param valueBytes length of every value
   */
  public Dataset(String prefix, int loaded, int valueBytes) {
    if (loaded < 1 || loaded > MAX_LOADED || valueBytes < 0) {
      throw new IllegalArgumentException("from 1 to " + MAX_LOADED + " keys, with values");
    }
    this.prefix = prefix.getBytes(UTF_8);
    this.loaded = loaded;
    this.valueBytes = valueBytes;
    this.readable = loaded;
    this.next = loaded;
    this.pool = new byte[Math.max(64 << 10, 2 * valueBytes)];
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < pool.length; i++) {
      pool[i] = ALPHABET[random.nextInt(ALPHABET.length)];
    }
  }

  byte[] prefix() {
    return prefix;
  }

  /** The number of initial keys, numbered from 0. */
  public int initialCount() {
    return loaded;
  }

  /** All keys numbered below this have been acknowledged, so reads must find them. */
  int readableCount() {
    return readable;
  }

  /** Allocates the number of a new key. Call {@link #acknowledge} or {@link #release} next. */
  synchronized int allocate() {
    if (!released.isEmpty()) {
      return released.remove();
    }
    return next < MAX_KEYS ? next++ : MAX_KEYS - 1;
  }

  /** Offers the key of a failed insert again: later keys become readable only after it. */
  synchronized void release(int number) {
    released.add(number);
  }

  synchronized void acknowledge(int number) {
    acknowledged.set(number - loaded);
    readable = loaded + acknowledged.nextClearBit(readable - loaded);
  }

  public byte[] key(int number) {
    int digits = number < MAX_LOADED ? TAG_DIGITS - 1 : TAG_DIGITS;
    byte[] key = Arrays.copyOf(prefix, prefix.length + digits);
    putDigits(key, prefix.length, digits, number);
    return key;
  }

  /** A read that checks length and beginning of the value. */
  public LoadOperation.Get get(int number) {
    byte[] tag = new byte[Math.min(TAG_DIGITS, valueBytes)];
    putDigits(tag, 0, TAG_DIGITS, number);
    return new LoadOperation.Get(key(number), tag, valueBytes);
  }

  public LoadOperation.Set set(int number, SplittableRandom random) {
    return new LoadOperation.Set(key(number), value(number, random));
  }

  /** A new value for the key. */
  byte[] value(int number, SplittableRandom random) {
    int from = random.nextInt(pool.length - valueBytes + 1);
    byte[] value = Arrays.copyOfRange(pool, from, from + valueBytes);
    putDigits(value, 0, TAG_DIGITS, number);
    return value;
  }

  /** Digits beyond the end of the array are dropped. */
  private static void putDigits(byte[] into, int from, int digits, int number) {
    int rest = number;
    for (int i = from + digits - 1; i >= from; i--, rest /= 10) {
      if (i < into.length) {
        into[i] = (byte) ('0' + rest % 10);
      }
    }
  }
}
