package dev.flotilla.client;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The keys as one run of a function of {@link FlotillaClient#transact} sees them. Reads go to the
 * cluster. Writes wait here until the function returns, and later reads see them. A value that only
 * this run has written has the revision 0.
 *
 * <p>A run uses up to 1,000 keys. After one key more, or a read that the cluster did not answer, it
 * commits nothing, even if the function catches the {@link NotAppliedException}. Once the function
 * has ended, every method throws {@link IllegalStateException}.
 *
 * <p>Thread-safe. The arrays of a {@link Request} are not copied and must not be changed
 * afterwards.
 */
public final class Transaction {
  private final TransactionRun run;

  Transaction(TransactionRun run) {
    this.run = run;
  }

  /**
   * Reads a key; empty when it is absent. A second read of the key sends nothing.
   *
   * {@snippet :
   * boolean known = client.transact(tx -> tx.get("ann").isPresent() || tx.get("bob").isPresent());
   * }
   *
   * @throws NotAppliedException when there was no answer in time
   */
  public Optional<StoredValue> get(String key) {
    return run.read(List.of(Utf8.of(key))).getFirst();
  }

  /** Reads a binary key. */
  public Optional<StoredValue> get(byte[] key) {
    return run.read(List.of(ByteString.copyFrom(key))).getFirst();
  }

  /**
   * Reads up to 1,000 keys at one instant, in one request.
   *
   * {@snippet :
   * List<Optional<StoredValue>> both = client.transact(tx -> tx.getAll("ann", "bob"));
   * }
   *
   * @return in the order of the keys
   * @throws NotAppliedException when there was no answer in time, or the values exceed 4.5 MiB
   */
  public List<Optional<StoredValue>> getAll(String... keys) {
    return getAll(List.of(keys));
  }

  /** Like {@link #getAll(String...)}, for a list. */
  public List<Optional<StoredValue>> getAll(List<String> keys) {
    return run.read(keys.stream().map(Utf8::of).toList());
  }

  /** Like {@link #getAll(String...)}, for binary keys. */
  public List<Optional<StoredValue>> getAll(byte[][] keys) {
    return run.read(Stream.of(keys).map(ByteString::copyFrom).toList());
  }

  /**
   * Sets a key, and removes its time to live.
   *
   * {@snippet :
   * client.transact(tx -> {
   *   tx.put("copy", tx.get("original").orElseThrow().text());
   *   return null;
   * });
   * }
   */
  public void put(String key, String value) {
    write(Request.put(key, value));
  }

  /** Sets a key to a copy of a binary value. */
  public void put(String key, byte[] value) {
    write(Request.put(key, value.clone()));
  }

  /**
   * Deletes a key; no error when it is absent.
   *
   * {@snippet :
   * client.transact(tx -> {
   *   tx.get("session:7").ifPresent(user -> tx.delete("online:" + user.text()));
   *   return null;
   * });
   * }
   */
  public void delete(String key) {
    write(Request.delete(key));
  }

  /**
   * Adds to a counter without reading it, so that its other writers cause no new run.
   *
   * {@snippet :
   * client.transact(tx -> {
   *   tx.add("orders", 1);
   *   return null;
   * });
   * }
   */
  public void add(String key, long delta) {
    write(Request.add(key, delta));
  }

  /**
   * Gives a key a new time to live, counted from the commit. An absent key stays absent.
   *
   * {@snippet :
   * client.transact(tx -> {
   *   tx.touch("session:7", Duration.ofMinutes(30));
   *   return null;
   * });
   * }
   */
  public void touch(String key, Duration timeToLive) {
    write(Request.touch(key, timeToLive));
  }

  /**
   * A put, delete, add or touch with its options, or with a binary key.
   *
   * {@snippet :
   * client.transact(tx -> {
   *   tx.write(Request.put("session:7", "alice").keepTtl());
   *   return null;
   * });
   * }
   *
   * @throws IllegalArgumentException when it reads, or has a condition or bounds. The function
   *     reads the key and decides itself
   */
  public void write(Request<?> write) {
    boolean plain =
        write instanceof Request.Put
            || write instanceof Request.Delete
            || write instanceof Request.Add
            || write instanceof Request.Touch;
    if (!plain) {
      throw new IllegalArgumentException(
          "write takes a put, delete, add or touch without a condition; read the key with get");
    }
    run.write(write.asOperation());
  }
}
