package dev.flotilla.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.client.routing.KvAnswer;
import dev.flotilla.client.routing.KvRequest;
import dev.flotilla.client.routing.KvRequest.Consistency;
import dev.flotilla.client.routing.ScanCursor;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.operation.Conditions;
import dev.flotilla.range.KeyInterval;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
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

  /**
   * Reads a binary key.
   *
   * {@snippet :
   * Optional<StoredValue> value = client.execute(Request.get(new byte[] {1, 2, 3}));
   * }
   */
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

  /**
   * Sets a key to a binary value.
   *
   * {@snippet :
   * WriteResult written = client.execute(Request.put("photo", new byte[] {1, 2, 3}));
   * }
   */
  public static Put put(String key, byte[] value) {
    return put(bytes(key), value);
  }

  /**
   * Sets a binary key to a binary value.
   *
   * {@snippet :
   * WriteResult written = client.execute(Request.put(new byte[] {7}, new byte[] {1, 2, 3}));
   * }
   */
  public static Put put(byte[] key, byte[] value) {
    return new Put(
        dev.flotilla.proto.kv.v1.Put.newBuilder().setKey(wrap(key)).setValue(wrap(value)).build());
  }

  /**
   * Deletes a key; no error when it is absent.
   *
   * {@snippet :
   * boolean existed = client.execute(Request.delete("greeting")).existed();
   * }
   */
  public static Delete delete(String key) {
    return delete(bytes(key));
  }

  /**
   * Deletes a binary key.
   *
   * {@snippet :
   * boolean existed = client.execute(Request.delete(new byte[] {7})).existed();
   * }
   */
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

  /**
   * Gives a binary key a new time to live.
   *
   * {@snippet :
   * client.execute(Request.touch(new byte[] {7}, Duration.ofMinutes(30)));
   * }
   */
  public static Touch touch(byte[] key, Duration timeToLive) {
    return new Touch(key, millis(timeToLive));
  }

  /**
   * Reads a key and gives it a new time to live, in one step; empty when it is absent. Refused with
   * {@link Outcome.Reason#INVALID} for a value of more than 16 KiB.
   *
   * {@snippet :
   * Optional<StoredValue> session =
   *     client.execute(Request.getAndTouch("session:7", Duration.ofMinutes(30)));
   * }
   */
  public static Request<Optional<StoredValue>> getAndTouch(String key, Duration timeToLive) {
    return getAndTouch(bytes(key), timeToLive);
  }

  /**
   * Like {@link #getAndTouch(String, Duration)}, for a binary key.
   *
   * {@snippet :
   * client.execute(Request.getAndTouch(new byte[] {7}, Duration.ofMinutes(30)));
   * }
   */
  public static Request<Optional<StoredValue>> getAndTouch(byte[] key, Duration timeToLive) {
    long ttlMillis = millis(timeToLive);
    return new GetAndModify(Touch.write(key, ttlMillis, Conditions.NONE, true), ttlMillis);
  }

  /**
   * Deletes a key and returns its last value, in one step; empty when it was absent. Only one of
   * several concurrent callers gets the value. Refused with {@link Outcome.Reason#INVALID} for a
   * value of more than 16 KiB.
   *
   * {@snippet :
   * Optional<StoredValue> invitation = client.execute(Request.getAndDelete("invitation:x7f"));
   * }
   */
  public static Request<Optional<StoredValue>> getAndDelete(String key) {
    return getAndDelete(bytes(key));
  }

  /**
   * Like {@link #getAndDelete(String)}, for a binary key.
   *
   * {@snippet :
   * Optional<StoredValue> last = client.execute(Request.getAndDelete(new byte[] {7}));
   * }
   */
  public static Request<Optional<StoredValue>> getAndDelete(byte[] key) {
    return new GetAndModify(Delete.write(key, Conditions.NONE, true), /* ttlMillis= */ -1);
  }

  /**
   * Adds to a counter in one step. A counter is a 64-bit integer, stored as decimal text; an absent
   * key counts as 0.
   *
   * {@snippet :
   * long visits = client.execute(Request.add("visits", 1)).sum();
   * }
   */
  public static Add add(String key, long delta) {
    return add(bytes(key), delta);
  }

  /**
   * Adds to a counter with a binary key.
   *
   * {@snippet :
   * long visits = client.execute(Request.add(new byte[] {7}, 1)).sum();
   * }
   */
  public static Add add(byte[] key, long delta) {
    return new Add(
        dev.flotilla.proto.kv.v1.Add.newBuilder().setKey(wrap(key)).setDelta(delta).build());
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
    return new Scan(KeyInterval.ofPrefix(Utf8.of(prefix)), Scan.MAX_KEYS, false);
  }

  private static byte[] bytes(String text) {
    return Utf8.bytes(text);
  }

  private static ByteString wrap(byte[] bytes) {
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  /** Rejects 0, which means "no expiry" on the wire. */
  private static long millis(Duration timeToLive) {
    long millis = TimeUnit.MILLISECONDS.convert(timeToLive); // the group refuses what is too long
    if (millis < 1) {
      throw new IllegalArgumentException(
          "a time to live must be a millisecond or more: " + timeToLive);
    }
    return millis;
  }

  private static WriteResult written(KvAnswer answer) {
    KvAnswer.Written written = (KvAnswer.Written) answer;
    return new WriteResult(written.revision(), written.existed());
  }

  private static AddResult added(KvAnswer answer) {
    KvAnswer.Written added = (KvAnswer.Written) answer;
    return new AddResult(added.result().getNumber(), added.revision(), added.existed());
  }

  /** A read, linearizable unless {@link #byLease} or {@link #stale} is called. */
  public static final class Get extends Request<Optional<StoredValue>> {
    private final byte[] key;

    private Get(byte[] key, Consistency consistency) {
      super(
          KvRequest.Read.ofValue(key, KvRequest.INLINE_BYTES, consistency),
          answer ->
              answer instanceof KvAnswer.Found found
                  ? Optional.of(new StoredValue(found))
                  : Optional.empty());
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

  /** A write. */
  public static final class Put extends Request<WriteResult> {
    private final dev.flotilla.proto.kv.v1.Put put;

    private Put(dev.flotilla.proto.kv.v1.Put put) {
      super(new KvRequest.Write(Command.newBuilder().setPut(put)), Request::written);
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
      return new Put(put.toBuilder().setTtlMillis(millis(timeToLive)).build());
    }

    /**
     * For imports: writes with this revision. If the key's revision is already that high, the write
     * gets a new one. Later writes get larger revisions.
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
      return conditional(Conditions.ABSENT);
    }

    /**
     * Writes only if the key is present.
     *
     * {@snippet :
     * boolean replaced = client.execute(Request.put("greeting", "hi").ifPresent()).isPresent();
     * }
     */
    public Conditional<WriteResult> ifPresent() {
      return conditional(Conditions.PRESENT);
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
      return conditional(Conditions.revisionIs(revision));
    }

    private Conditional<WriteResult> conditional(Condition condition) {
      Command.Builder command =
          Command.newBuilder().setPut(put.toBuilder().setCondition(condition));
      return new Conditional<>(new KvRequest.Write(command), Request::written);
    }
  }

  /** A delete. */
  public static final class Delete extends Request<WriteResult> {
    private final byte[] key;

    private Delete(byte[] key) {
      super(write(key, Conditions.NONE, false), Request::written);
      this.key = key;
    }

    private static KvRequest write(byte[] key, Condition condition, boolean returnValue) {
      Command.Builder command = Command.newBuilder();
      command
          .getDeleteBuilder()
          .setKey(wrap(key))
          .setCondition(condition)
          .setReturnValue(returnValue);
      return new KvRequest.Write(command);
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
      return new Conditional<>(
          write(key, Conditions.revisionIs(revision), false), Request::written);
    }
  }

  /** Resets a key's time to live. */
  public static final class Touch extends Request<WriteResult> {
    private final byte[] key;
    private final long ttlMillis;

    private Touch(byte[] key, long ttlMillis) {
      super(write(key, ttlMillis, Conditions.NONE, false), Request::written);
      this.key = key;
      this.ttlMillis = ttlMillis;
    }

    private static KvRequest write(
        byte[] key, long ttlMillis, Condition condition, boolean returnValue) {
      Command.Builder command = Command.newBuilder();
      command
          .getTouchBuilder()
          .setKey(wrap(key))
          .setCondition(condition)
          .setTtlMillis(ttlMillis)
          .setReturnValue(returnValue);
      return new KvRequest.Write(command);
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
      return new Conditional<>(
          write(key, ttlMillis, Conditions.revisionIs(revision), false), Request::written);
    }
  }

  /** A get-and-touch or a get-and-delete. */
  static final class GetAndModify extends Request<Optional<StoredValue>> {
    private GetAndModify(KvRequest operation, long ttlMillis) {
      super(
          operation,
          answer ->
              answer instanceof KvAnswer.Returned returned
                  ? Optional.of(new StoredValue(returned.value(), returned.revision(), ttlMillis))
                  : Optional.empty());
    }
  }

  /** An atomic add. */
  public static final class Add extends Request<AddResult> {
    private final dev.flotilla.proto.kv.v1.Add add;

    private Add(dev.flotilla.proto.kv.v1.Add add) {
      super(write(add, Long.MIN_VALUE, Long.MAX_VALUE), Request::added);
      this.add = add;
    }

    /** Both bounds are always sent: a session recognises a retry only if it has the same fields. */
    private static KvRequest write(dev.flotilla.proto.kv.v1.Add add, long min, long max) {
      return new KvRequest.Write(
          Command.newBuilder().setAdd(add.toBuilder().setMin(min).setMax(max)));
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
      return new Conditional<>(write(add, min, max), Request::added);
    }
  }

  /** A page of keys. */
  public static final class Scan extends Request<KeyPage> {
    private static final int MAX_KEYS = 1_000;

    private final KeyInterval range;
    private final int limit;
    private final boolean withValues;

    private Scan(KeyInterval range, int limit, boolean withValues) {
      super(new KvRequest.Scan(range, limit, withValues), Scan::page);
      this.range = range;
      this.limit = limit;
      this.withValues = withValues;
    }

    private static KeyPage page(KvAnswer answer) {
      KvAnswer.Keys keys = (KvAnswer.Keys) answer;
      return new KeyPage(
          keys.keys().stream().map(StoredKey::new).toList(),
          Optional.ofNullable(keys.next()).map(ScanCursor::encode));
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
     * The maximum number of keys per page: 1 to 1,000. By default 1,000.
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
     * Includes each value of up to 64 KiB: see {@link StoredKey#value}.
     *
     * {@snippet :
     * KeyPage page = client.execute(Request.scan("user:").withValues());
     * }
     */
    public Scan withValues() {
      return new Scan(range, limit, true);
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
