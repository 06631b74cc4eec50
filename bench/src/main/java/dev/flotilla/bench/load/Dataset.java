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
 * exist. This class is thread-safe.
 *
 * <p>A value begins with a tag, its key's number, so that a read can detect the value of a wrong
 * key. The remainder is a slice of a pool of random letters and digits, which compresses poorly and
 * needs no escaping in URLs or JSON.
 */
public final class Dataset {
  /** Maximum number of initial keys. */
  public static final int MAX_INITIAL_KEYS = 10_000_000;

  private static final int TAG_DIGITS = 8;
  // Key numbers have at most eight digits. Further inserts overwrite the last key.
  private static final int MAX_KEYS = 100_000_000;
  private static final byte[] ALPHABET =
      "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz-_".getBytes(US_ASCII);

  private final byte[] prefix;
  private final int initialCount;
  private final int valueBytes;
  private final byte[] pool;

  private final BitSet acknowledged = new BitSet();

  /** The key numbers of failed inserts, to be reused. There is at most one per connection. */
  private final Deque<Integer> released = new ArrayDeque<>();

  private volatile int readable;
  private int next;

  /**
   * Creates a data set.
   *
   * @param prefix the prefix of every key
   * @param initialCount the number of keys that exist before any insert
   * @param valueBytes the length of every value
   */
  public Dataset(String prefix, int initialCount, int valueBytes) {
    if (initialCount < 1 || initialCount > MAX_INITIAL_KEYS || valueBytes < 0) {
      throw new IllegalArgumentException("from 1 to " + MAX_INITIAL_KEYS + " keys, with values");
    }
    this.prefix = prefix.getBytes(UTF_8);
    this.initialCount = initialCount;
    this.valueBytes = valueBytes;
    this.readable = initialCount;
    this.next = initialCount;
    this.pool = new byte[Math.max(64 << 10, 2 * valueBytes)];
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < pool.length; i++) {
      pool[i] = ALPHABET[random.nextInt(ALPHABET.length)];
    }
  }

  byte[] prefix() {
    return prefix;
  }

  /** Returns the number of initial keys, which are numbered from 0. */
  public int initialCount() {
    return initialCount;
  }

  /**
   * Returns the number below which all keys have been acknowledged, so that reads must find them.
   */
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

  /**
   * Makes the number of a failed insert available again. Higher keys become readable only after
   * this key has been inserted.
   */
  synchronized void release(int number) {
    released.add(number);
  }

  synchronized void acknowledge(int number) {
    acknowledged.set(number - initialCount);
    readable = initialCount + acknowledged.nextClearBit(readable - initialCount);
  }

  public byte[] key(int number) {
    int digits = number < MAX_INITIAL_KEYS ? TAG_DIGITS - 1 : TAG_DIGITS;
    byte[] key = Arrays.copyOf(prefix, prefix.length + digits);
    putDigits(key, prefix.length, digits, number);
    return key;
  }

  /** Returns a read that verifies the value's length and tag. */
  public LoadOperation.Get get(int number) {
    byte[] tag = new byte[Math.min(TAG_DIGITS, valueBytes)];
    putDigits(tag, 0, TAG_DIGITS, number);
    return new LoadOperation.Get(key(number), tag, valueBytes);
  }

  public LoadOperation.Set set(int number, SplittableRandom random) {
    return new LoadOperation.Set(key(number), value(number, random));
  }

  /** Returns a new random value for the key. */
  byte[] value(int number, SplittableRandom random) {
    int from = random.nextInt(pool.length - valueBytes + 1);
    byte[] value = Arrays.copyOfRange(pool, from, from + valueBytes);
    putDigits(value, 0, TAG_DIGITS, number);
    return value;
  }

  /** Writes a zero-padded decimal number, dropping digits beyond the end of the array. */
  private static void putDigits(byte[] into, int from, int digits, int number) {
    int rest = number;
    for (int i = from + digits - 1; i >= from; i--, rest /= 10) {
      if (i < into.length) {
        into[i] = (byte) ('0' + rest % 10);
      }
    }
  }
}
