package dev.flotilla.client;

import static dev.flotilla.client.KeyMessages.millis;
import static dev.flotilla.client.Utf8.bytes;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.client.routing.scan.ScanCursor;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * An operation and its options, for {@link FlotillaClient#execute}, {@link FlotillaClient#submit}
 * and {@link FlotillaClient#executeAll}. Immutable: each method returns a new request. Text is
 * encoded as UTF-8; half of a surrogate pair is refused. Arrays are not copied and must not be
 * changed afterwards.
 *
 * @param <T> type of the result
 */
public abstract sealed class Request<T>
    permits Conditional,
        Request.Get,
        Request.Put,
        Request.Delete,
        Request.Touch,
        Request.GetAndModify,
        Request.Add,
        Request.Scan {
  private final KvRequest operation;
  private final Function<KvAnswer, T> decoder;

  Request(KvRequest operation, Function<KvAnswer, T> decoder) {
    this.operation = operation;
    this.decoder = decoder;
  }

  KvRequest operation() {
    return operation;
  }

  /** Extracts the result from the answer to a request that took effect. */
  T decode(KvAnswer answer) {
    return decoder.apply(answer);
  }

  Outcome<T> outcome(KvAnswer answer) {
    return KeyResults.outcome(operation, answer, decoder);
  }

  /** Returns this request as an operation of a transaction. */
  Command asOperation() {
    return switch (operation) {
      case KvRequest.Write write -> write.message();
      case KvRequest.Read read -> KeyMessages.read(read.key());
      default -> throw new IllegalArgumentException("a scan or a transaction has no single key");
    };
  }

  /**
   * Reads a key.
   *
   * {@snippet :
   * Optional<StoredValue> value = client.execute(Request.get("greeting"));
   * }
   */
  public static Get get(String key) {
    return get(bytes(key));
  }

  /** Reads a binary key. */
  public static Get get(byte[] key) {
    return new Get(key, Consistency.LINEARIZABLE);
  }

  /**
   * Sets a key.
   *
   * {@snippet :
   * WriteResult written = client.execute(Request.put("greeting", "hello"));
   * }
   */
  public static Put put(String key, String value) {
    return put(bytes(key), bytes(value));
  }

  /** Sets a key to a binary value. */
  public static Put put(String key, byte[] value) {
    return put(bytes(key), value);
  }

  /** Sets a binary key to a binary value. */
  public static Put put(byte[] key, byte[] value) {
    return new Put(Writes.put(key, value, Conditions.NONE, 0).message().getPut());
  }

  /**
   * Deletes a key if it exists.
   *
   * {@snippet :
   * boolean existed = client.execute(Request.delete("greeting")).existed();
   * }
   */
  public static Delete delete(String key) {
    return delete(bytes(key));
  }

  /** Deletes a binary key. */
  public static Delete delete(byte[] key) {
    return new Delete(key);
  }

  /**
   * Resets a key's time to live, counted from now. The value and its revision stay as they are. An
   * absent key stays absent.
   *
   * {@snippet :
   * boolean alive =
   *     client.execute(Request.touch("session:7", Duration.ofMinutes(30))).existed();
   * }
   */
  public static Touch touch(String key, Duration timeToLive) {
    return touch(bytes(key), timeToLive);
  }

  /** Gives a binary key a new time to live. */
  public static Touch touch(byte[] key, Duration timeToLive) {
    return new Touch(key, millis(timeToLive));
  }

  /**
   * Atomically reads a key and sets a new time to live. The result is empty if the key is absent.
   * Fails with {@link Outcome.Reason#INVALID} for a value of more than 16 KiB.
   *
   * {@snippet :
   * Optional<StoredValue> session =
   *     client.execute(Request.getAndTouch("session:7", Duration.ofMinutes(30)));
   * }
   */
  public static Request<Optional<StoredValue>> getAndTouch(String key, Duration timeToLive) {
    return getAndTouch(bytes(key), timeToLive);
  }

  /** Like {@link #getAndTouch(String, Duration)}, for a binary key. */
  public static Request<Optional<StoredValue>> getAndTouch(byte[] key, Duration timeToLive) {
    long ttlMillis = millis(timeToLive);
    return new GetAndModify(
        Writes.touch(key, Conditions.NONE, ttlMillis, /* returnValue= */ true), ttlMillis);
  }

  /**
   * Atomically deletes a key and returns its last value, or empty if the key was absent. Only one
   * of several concurrent callers gets the value. Fails with {@link Outcome.Reason#INVALID} for a
   * value of more than 16 KiB.
   *
   * {@snippet :
   * Optional<StoredValue> invitation = client.execute(Request.getAndDelete("invitation:x7f"));
   * }
   */
  public static Request<Optional<StoredValue>> getAndDelete(String key) {
    return getAndDelete(bytes(key));
  }

  /** Like {@link #getAndDelete(String)}, for a binary key. */
  public static Request<Optional<StoredValue>> getAndDelete(byte[] key) {
    return new GetAndModify(
        Writes.delete(key, Conditions.NONE, /* returnValue= */ true), /* ttlMillis= */ -1);
  }

  /**
   * Atomically adds to a counter. A counter is a 64-bit integer, stored as decimal text; an absent
   * key counts as 0.
   *
   * {@snippet :
   * long visits = client.execute(Request.add("visits", 1)).sum();
   * }
   */
  public static Add add(String key, long delta) {
    return add(bytes(key), delta);
  }

  /** Adds to a counter with a binary key. */
  public static Add add(byte[] key, long delta) {
    return new Add(Writes.add(key, delta, Long.MIN_VALUE, Long.MAX_VALUE, 0).message().getAdd());
  }

  /**
   * Lists keys that begin with a prefix in ascending order, one page at a time. A key that exists
   * during the whole scan is listed exactly once. The pages are not a snapshot of one moment.
   * {@link FlotillaClient#scan} reads all pages.
   *
   * {@snippet :
   * KeyPage page = client.execute(Request.scan("user:"));
   * }
   */
  public static Scan scan(String prefix) {
    return new Scan(KeyInterval.ofPrefix(Utf8.of(prefix)), Scan.MAX_KEYS, /* withValues= */ false);
  }

  /**
   * Creates a transaction of up to 1,000 operations on any keys, with 4.5 MiB of keys and values.
   * The operations run atomically and in order, and each sees the writes before it. If one fails,
   * none has an effect, and {@link Outcome.NotApplied#failedOperation} names it. Put the most
   * contended key first: its group decides the two-phase commit in one step, and so takes no locks.
   *
   * {@snippet :
   * Request<AddResult> debit = Request.add("ann", -10).between(0, Long.MAX_VALUE);
   * boolean paid = client.execute(Request.txn(debit, Request.add("bob", 10))).isPresent();
   * }
   *
   * @throws IllegalArgumentException when an operation is a scan or a transaction
   */
  public static Conditional<TxnResult> txn(Request<?>... operations) {
    return txn(List.of(operations));
  }

  /** Like {@link #txn(Request...)}, for a list. */
  public static Conditional<TxnResult> txn(List<? extends Request<?>> operations) {
    return TxnResult.request(operations);
  }

  /**
   * Starts a condition on a key that a {@linkplain #txn(Request...) transaction} does not write.
   */
  public static KeyCheck check(String key) {
    return new KeyCheck(Utf8.of(key));
  }

  /** Like {@link #check(String)}, for a binary key. */
  public static KeyCheck check(byte[] key) {
    return new KeyCheck(ByteString.copyFrom(key));
  }

  /**
   * Runs only if the key has this {@linkplain StoredValue#changeRevision change revision} (a
   * revision that a new time to live also raises). The change revision of an absent key is 0.
   *
   * {@snippet :
   * long seen = client.get("stock").map(StoredValue::changeRevision).orElse(0L);
   * boolean done = client.execute(Request.put("stock", "9").ifChangeRevision(seen)).isPresent();
   * }
   *
   * @throws IllegalArgumentException for a scan, a transaction, or a second condition
   */
  public Conditional<T> ifChangeRevision(long changeRevision) {
    return withCondition(KeyMessages.changeRevisionIs(changeRevision));
  }

  Conditional<T> withCondition(Condition condition) {
    Command op = asOperation();
    if (!CommandOperation.of(op).condition(op).equals(Conditions.NONE)) {
      throw new IllegalArgumentException("an operation has one condition at most");
    }
    return Conditional.of(KeyMessages.withCondition(op, condition), decoder);
  }

  /** A read, linearizable unless {@link #byLease} or {@link #stale} is called. */
  public static final class Get extends Request<Optional<StoredValue>> {
    private final byte[] key;

    private Get(byte[] key, Consistency consistency) {
      super(
          // The client first asks for a value of at most this size, and repeats the read if the
          // value turns out to be larger.
          KvRequest.Read.ofValue(key, KvRequest.SMALL_RESPONSE_BYTES, consistency),
          KeyResults::toValue);
      this.key = key;
    }

    /**
     * Reads under the leader's lease, if the cluster has leases enabled. This saves a quorum round.
     * The read is linearizable as long as the nodes' clocks run at nearly the same speed.
     *
     * {@snippet :
     * Optional<StoredValue> value = client.execute(Request.get("greeting").byLease());
     * }
     */
    public Get byLease() {
      return new Get(key, Consistency.LEASE);
    }

    /**
     * Reads from any replica; the value may be old.
     *
     * {@snippet :
     * Optional<StoredValue> value = client.execute(Request.get("greeting").stale());
     * }
     */
    public Get stale() {
      return new Get(key, Consistency.STALE);
    }
  }

  /** A request that sets a key. */
  public static final class Put extends Request<WriteResult> {
    private final dev.flotilla.proto.kv.v1.Put put;

    private Put(dev.flotilla.proto.kv.v1.Put put) {
      super(KeyMessages.write(put), KeyResults::toWriteResult);
      this.put = put;
    }

    /**
     * Sets a time to live. By default the key never expires.
     *
     * {@snippet :
     * client.execute(Request.put("session:7", "alice").ttl(Duration.ofMinutes(30)));
     * }
     */
    public Put ttl(Duration timeToLive) {
      return new Put(
          put.toBuilder()
              .clearExpiresAtMillis()
              .clearUnixTime()
              .setTtlMillis(millis(timeToLive))
              .build());
    }

    /**
     * Sets an absolute expiry time instead of a {@link #ttl}. The servers' clocks apply, not this
     * client's. Intended for imports.
     *
     * {@snippet :
     * var end = java.time.Instant.parse("2100-01-01T00:00:00Z");
     * client.execute(Request.put("offer", "two for one").expireAt(end));
     * }
     */
    public Put expireAt(Instant time) {
      long millis = Math.clamp(time.toEpochMilli(), 1, TxnLimits.MAX_EXPIRES_AT_MILLIS);
      return new Put(
          put.toBuilder().clearTtlMillis().setExpiresAtMillis(millis).setUnixTime(true).build());
    }

    /**
     * Keeps the expiry of a present key. A {@link #ttl} then applies only to a new key.
     *
     * {@snippet :
     * client.execute(Request.put("session:7", "alice").keepTtl());
     * }
     */
    public Put keepTtl() {
      return new Put(put.toBuilder().setKeepTtl(true).build());
    }

    /**
     * Writes the key with the given revision, as an import does. If the key's revision is already
     * that high, the write gets a new one. Later writes get larger revisions.
     *
     * {@snippet :
     * client.execute(Request.put("greeting", "hello").restoreRevision(4711));
     * }
     */
    public Put restoreRevision(long revision) {
      return new Put(put.toBuilder().setRestoredRevision(revision).build());
    }

    /**
     * Writes only if the key is absent.
     *
     * {@snippet :
     * Request.Put lock = Request.put("lock", "me").ttl(Duration.ofSeconds(30));
     * boolean mine = client.execute(lock.ifAbsent()).isPresent();
     * }
     */
    public Conditional<WriteResult> ifAbsent() {
      return withCondition(Conditions.ABSENT);
    }

    /**
     * Writes only if the key is present.
     *
     * {@snippet :
     * boolean replaced = client.execute(Request.put("greeting", "hi").ifPresent()).isPresent();
     * }
     */
    public Conditional<WriteResult> ifPresent() {
      return withCondition(Conditions.PRESENT);
    }

    /**
     * Writes only if the key still has this revision.
     *
     * {@snippet :
     * StoredValue seen = client.get("greeting").orElseThrow();
     * Request.Put louder = Request.put("greeting", seen.text() + "!");
     * boolean done = client.execute(louder.ifRevision(seen.revision())).isPresent();
     * }
     */
    public Conditional<WriteResult> ifRevision(long revision) {
      return withCondition(Conditions.revisionIs(revision));
    }
  }

  /** A request that deletes a key. */
  public static final class Delete extends Request<WriteResult> {
    private Delete(byte[] key) {
      super(
          Writes.delete(key, Conditions.NONE, /* returnValue= */ false), KeyResults::toWriteResult);
    }

    /**
     * Deletes only if the key still has this revision.
     *
     * {@snippet :
     * StoredValue seen = client.get("greeting").orElseThrow();
     * boolean done =
     *     client.execute(Request.delete("greeting").ifRevision(seen.revision())).isPresent();
     * }
     */
    public Conditional<WriteResult> ifRevision(long revision) {
      return withCondition(Conditions.revisionIs(revision));
    }
  }

  /** Resets a key's time to live. */
  public static final class Touch extends Request<WriteResult> {
    private Touch(byte[] key, long ttlMillis) {
      super(
          Writes.touch(key, Conditions.NONE, ttlMillis, /* returnValue= */ false),
          KeyResults::toWriteResult);
    }

    /**
     * Touches only if the key still has this revision.
     *
     * {@snippet :
     * Request.Put lock = Request.put("lock", "me").ttl(Duration.ofSeconds(30));
     * long token = client.execute(lock.ifAbsent()).orElseThrow().revision();
     * Request.Touch renewal = Request.touch("lock", Duration.ofSeconds(30));
     * boolean stillMine = client.execute(renewal.ifRevision(token)).isPresent();
     * }
     */
    public Conditional<WriteResult> ifRevision(long revision) {
      return withCondition(Conditions.revisionIs(revision));
    }
  }

  /** A get-and-touch or a get-and-delete: a write whose flag for returning the value is true. */
  static final class GetAndModify extends Request<Optional<StoredValue>> {
    private GetAndModify(KvRequest operation, long ttlMillis) {
      super(operation, answer -> KeyResults.toReturnedValue(answer, ttlMillis));
    }
  }

  /** An atomic add. */
  public static final class Add extends Request<AddResult> {
    private final dev.flotilla.proto.kv.v1.Add add;

    private Add(dev.flotilla.proto.kv.v1.Add add) {
      super(KeyMessages.write(add), KeyResults::toAddResult);
      this.add = add;
    }

    /**
     * Deletes the counter after this time, if this add creates it. An existing counter keeps its
     * expiry.
     *
     * {@snippet :
     * Request.Add call = Request.add("calls:alice", 1).ttl(Duration.ofMinutes(1));
     * boolean tooMany = client.execute(call).sum() > 100;
     * }
     */
    public Add ttl(Duration timeToLive) {
      return new Add(add.toBuilder().setTtlMillis(millis(timeToLive)).build());
    }

    /**
     * Adds only if the new value is within these bounds, inclusive.
     *
     * {@snippet :
     * boolean sold =
     *     client.execute(Request.add("stock", -1).between(0, Long.MAX_VALUE)).isPresent();
     * }
     */
    public Conditional<AddResult> between(long min, long max) {
      return new Conditional<>(
          KeyMessages.write(add.toBuilder().setMin(min).setMax(max).build()),
          KeyResults::toAddResult);
    }
  }

  /** A request for one page of keys. */
  public static final class Scan extends Request<KeyPage> {
    private static final int MAX_KEYS = 1_000;

    private final KeyInterval range;
    private final int limit;
    private final boolean withValues;

    private Scan(KeyInterval range, int limit, boolean withValues) {
      super(new KvRequest.Scan(range, limit, withValues), KeyResults::toPage);
      this.range = range;
      this.limit = limit;
      this.withValues = withValues;
    }

    /**
     * Starts at this key, inclusive. Keys are compared bytewise.
     *
     * {@snippet :
     * KeyPage today = client.execute(Request.scan("log/").from("log/2026-12-20"));
     * }
     */
    public Scan from(String key) {
      return from(Utf8.of(key));
    }

    private Scan from(ByteString key) {
      return new Scan(range.intersect(new KeyInterval(key, null)), limit, withValues);
    }

    /**
     * Stops before this key.
     *
     * {@snippet :
     * KeyPage older = client.execute(Request.scan("log/").to("log/2026-12-20"));
     * }
     */
    public Scan to(String key) {
      return new Scan(
          range.intersect(new KeyInterval(ByteString.EMPTY, Utf8.of(key))), limit, withValues);
    }

    /**
     * Sets the maximum number of keys per page, from 1 to 1,000 (the default). It does not end the
     * stream of {@link FlotillaClient#scan}, which has a {@code limit} of its own.
     *
     * {@snippet :
     * KeyPage page = client.execute(Request.scan("user:").limit(100));
     * }
     */
    public Scan limit(int keys) {
      if (keys < 1 || keys > MAX_KEYS) {
        throw new IllegalArgumentException("a page has 1 to " + MAX_KEYS + " keys: " + keys);
      }
      return new Scan(range, keys, withValues);
    }

    /**
     * Includes the values: see {@link StoredKey#value}.
     *
     * {@snippet :
     * KeyPage page = client.execute(Request.scan("user:").withValues());
     * }
     */
    public Scan withValues() {
      return new Scan(range, limit, /* withValues= */ true);
    }

    /**
     * Continues after a page.
     *
     * {@snippet :
     * KeyPage first = client.execute(Request.scan("user:"));
     * KeyPage second =
     *     client.execute(Request.scan("user:").after(first.cursor().orElseThrow()));
     * }
     */
    public Scan after(String cursor) {
      return from(
          ScanCursor.decode(cursor)
              .orElseThrow(() -> new IllegalArgumentException("not a page's cursor: " + cursor)));
    }
  }
}
