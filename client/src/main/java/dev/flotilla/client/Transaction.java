package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.Conditions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The view of the keys that a function passed to {@link FlotillaClient#transact} has during one
 * attempt. Reads go to the cluster. Writes are buffered until the function returns, and later reads
 * see them. A value that only this attempt has written has the revision 0.
 *
 * <p>An attempt may use up to 1,000 keys. If it uses more, or a read gets no response, nothing is
 * committed, even if the function catches the {@link NotAppliedException}. Once the function has
 * ended, every method throws {@link IllegalStateException}.
 *
 * <p>Thread-safe. The arrays of a {@link Request} are not copied and must not be changed
 * afterwards.
 */
public final class Transaction {
  final TransactionRun run;

  Transaction(TransactionRun run) {
    this.run = run;
  }

  /**
   * Returns the value of a key, or empty if the key is absent. A repeated read sends no request.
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
   * Reads up to 1,000 keys atomically, in one request.
   *
   * {@snippet :
   * List<Optional<StoredValue>> both = client.transact(tx -> tx.getAll("ann", "bob"));
   * }
   *
   * @return the values, in the order of the keys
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
   * Deletes a key if it exists.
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
   * Adds to a counter without reading it, so that concurrent writes to the counter cause no retry.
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
   * Buffers a put, delete, add or touch request, which may have options or a binary key. An add may
   * have bounds, which the commit tests without a read. If the sum would leave them, {@code
   * transact} throws a {@link NotAppliedException} with the reason {@code CONDITION} and that
   * {@linkplain NotAppliedException#key key}.
   *
   * {@snippet :
   * client.transact(tx -> {
   *   tx.write(Request.add("stock", -1).between(0, Long.MAX_VALUE));
   *   tx.write(Request.put("session:7", "alice").keepTtl());
   *   return null;
   * });
   * }
   *
   * @throws IllegalArgumentException when the request reads, or has a condition. Read the key and
   *     test it in the function instead
   */
  public void write(Request<?> write) {
    boolean plain =
        write instanceof Request.Put
            || write instanceof Request.Delete
            || write instanceof Request.Touch
            || (write.operation() instanceof KvRequest.Write single
                && single.message().hasAdd()
                && single.message().getAdd().getCondition().equals(Conditions.NONE));
    if (!plain) {
      throw new IllegalArgumentException(
          "write takes a put, delete, add or touch without a condition; read the key with get");
    }
    run.write(write.asOperation());
  }

  /**
   * Makes the transaction commit only while the lock is held. Otherwise {@code transact} throws a
   * {@link NotAppliedException} with the reason {@code CONDITION} and the lock's {@linkplain
   * NotAppliedException#key key}. Reading that key instead would conflict with each renewal.
   *
   * {@snippet :
   * try (ShardedLock lock = client.shardedLock("lock/{sku7}")) {
   *   client.transact(tx -> {
   *     tx.require(lock);
   *     tx.add("stock/{sku7}", 10);
   *     return null;
   *   });
   * }
   * }
   */
  public void require(ShardedLock lock) {
    run.require(lock.lease);
  }
}
