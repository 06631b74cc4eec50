package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.history.Action;
import dev.flotilla.history.Answer;
import dev.flotilla.history.Condition;
import dev.flotilla.history.Recorder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Generates random single-key operations for the simulated clients. Every written value begins with
 * a unique name, so a read identifies the write that it observed. The operations are recorded in a
 * history for a linearizability check, which accepts a limited number per key.
 */
final class Operations {
  /**
   * The number of operations per key that are reserved for the read of all keys at the end of the
   * run.
   */
  private static final int FINAL_READ_RESERVE = 10;

  private static final int MAX_KEY_ATTEMPTS = 8;

  /** Every third key is a counter. */
  private static final int COUNTER_EVERY = 3;

  /**
   * The spacing of the values that puts write to counters, which is much larger than any increment.
   */
  private static final long COUNTER_SPACING = 1_000_000;

  static final String EXPIRING_PREFIX = "expiring-";

  /** A generated operation, both as a request and as the action to record in the history. */
  record Operation(String key, KvRequest request, Action action) {
    /**
     * Returns whether the operation belongs in the checked history, which excludes keys with a TTL.
     */
    boolean isRecorded() {
      return !key.startsWith(EXPIRING_PREFIX);
    }

    boolean isLeaseRead() {
      return request instanceof KvRequest.Read get && get.consistency() == Consistency.LEASE;
    }

    boolean isConditional() {
      return switch (action) {
        case Action.Put put -> !put.condition().equals(Condition.NONE);
        case Action.Delete delete -> !delete.condition().equals(Condition.NONE);
        default -> false;
      };
    }
  }

  private final WorkloadPlan plan;
  private final Recorder recorder;
  private final boolean allowsLeaseReads;
  private final Map<String, Long> revisions = new TreeMap<>();
  private long valueCounter;

  Operations(WorkloadPlan plan, Recorder recorder, boolean allowsLeaseReads) {
    this.plan = plan;
    this.recorder = recorder;
    this.allowsLeaseReads = allowsLeaseReads;
  }

  static String key(int number) {
    return "key-" + number;
  }

  static Operation read(String key, Consistency consistency) {
    KvRequest get = KvRequest.Read.ofValue(bytes(key), KvRequest.SMALL_RESPONSE_BYTES, consistency);
    return new Operation(key, get, new Action.Get());
  }

  private static Operation put(
      String key, String name, byte[] value, Condition condition, int ttlMillis) {
    KvRequest put = Writes.put(bytes(key), value, precondition(condition), ttlMillis);
    return new Operation(key, put, new Action.Put(name, condition));
  }

  /**
   * Generates an operation, or returns null if all keys tried have reached their operation limit.
   */
  @Nullable Operation generate(SplittableRandom random) {
    if (random.nextInt(100) < plan.expiringPercent()) {
      return expiringKeyOperation(random);
    }
    for (int i = 0; i < MAX_KEY_ATTEMPTS; i++) {
      String key = key(random.nextInt(plan.keys()));
      if (recorder.remainingCapacity(key) > FINAL_READ_RESERVE) {
        return random.nextInt(100) < plan.readPercent() ? get(key, random) : write(key, random);
      }
    }
    return null;
  }

  private Operation get(String key, SplittableRandom random) {
    boolean lease = allowsLeaseReads && random.nextInt(100) < plan.leaseReadPercent();
    return read(key, lease ? Consistency.LEASE : Consistency.LINEARIZABLE);
  }

  private Operation write(String key, SplittableRandom random) {
    Condition condition = condition(key, random);
    if (random.nextInt(5) == 0) {
      return new Operation(
          key,
          // The last argument requests the deleted value.
          Writes.delete(bytes(key), precondition(condition), valueCounter % 2 == 0),
          new Action.Delete(condition));
    }
    if (isCounter(key)) {
      return counterWrite(key, condition, random);
    }
    String value = "v" + ++valueCounter;
    return put(key, value, value(value, random), condition, 0);
  }

  private static boolean isCounter(String key) {
    return (key.charAt(key.length() - 1) - '0') % COUNTER_EVERY == COUNTER_EVERY - 1;
  }

  /**
   * Generates a write to a counter, usually an increment. An occasional put checks that increments
   * continue from the stored value.
   */
  private Operation counterWrite(String key, Condition condition, SplittableRandom random) {
    if (!condition.equals(Condition.NONE) || random.nextInt(8) == 0) {
      String value = Long.toString(++valueCounter * COUNTER_SPACING);
      return put(key, value, bytes(value), condition, 0);
    }
    long by = random.nextInt(-5, 10);
    long min = random.nextBoolean() ? 0 : Long.MIN_VALUE;
    return new Operation(
        key, Writes.add(bytes(key), by, min, Long.MAX_VALUE, 0), new Action.Increment(by, min));
  }

  /** Returns the name followed by a space and random padding, so that values differ in size. */
  private static byte[] value(String name, SplittableRandom random) {
    int padding = random.nextInt(4) == 0 ? random.nextInt(600) : random.nextInt(40);
    return bytes(name + " " + "x".repeat(padding));
  }

  private Condition condition(String key, SplittableRandom random) {
    if (random.nextInt(100) >= plan.conditionalWritePercent()) {
      return Condition.NONE;
    }
    return switch (random.nextInt(4)) {
      case 0 -> Condition.ABSENT;
      case 1 -> Condition.PRESENT;
      default -> new Condition.RevisionIs(Math.max(1, revisions.getOrDefault(key, 1L)));
    };
  }

  private static dev.flotilla.proto.kv.v1.Condition precondition(Condition condition) {
    return switch (condition) {
      case Condition.None none -> Conditions.NONE;
      case Condition.Absent absent -> Conditions.ABSENT;
      case Condition.Present present -> Conditions.PRESENT;
      case Condition.RevisionIs is -> Conditions.revisionIs(is.revision());
    };
  }

  private Operation expiringKeyOperation(SplittableRandom random) {
    String key = EXPIRING_PREFIX + random.nextInt(20);
    if (random.nextBoolean()) {
      return read(key, Consistency.LINEARIZABLE);
    }
    String value = "v" + ++valueCounter;
    if (valueCounter % 4 == 0) {
      return new Operation(
          key,
          Writes.touch(
              bytes(key), Conditions.NONE, 50 + random.nextInt(4_000), /* returnValue= */ true),
          new Action.Get());
    }
    return put(key, value, value(value, random), Condition.NONE, 50 + random.nextInt(4_000));
  }

  /** Remembers the key's last seen revision, so that later conditional writes can succeed. */
  void recordRevision(String key, KvAnswer answer) {
    long revision =
        switch (answer) {
          case KvAnswer.Written written -> written.revision();
          case KvAnswer.Found found -> found.revision();
          case KvAnswer.ConditionFailed failed -> failed.revision();
          case KvAnswer.OutOfBounds refused -> refused.revision();
          case KvAnswer.WrittenWithValue returned -> returned.revision();
          case KvAnswer.Absent _,
              KvAnswer.Keys _,
              KvAnswer.KeySizes _,
              KvAnswer.KeyCounts _,
              KvAnswer.ExpiredFieldKeys _,
              KvAnswer.Failed _ ->
              0;
          // Only transactions get these responses.
          case KvAnswer.Committed _, KvAnswer.OpFailed _, KvAnswer.KeyReserved _ -> 0;
        };
    if (revision > 0) {
      revisions.put(key, revision);
    }
  }

  /** Converts a response of the store to the form that the history records. */
  static Answer toHistoryAnswer(Action action, KvAnswer answer) {
    return switch (answer) {
      case KvAnswer.Written added when action instanceof Action.Increment ->
          new Answer.Incremented(added.revision(), added.existed(), added.result().getNumber());
      case KvAnswer.Written written -> new Answer.Written(written.revision(), written.existed());
      case KvAnswer.ConditionFailed failed -> new Answer.ConditionFailed(failed.revision());
      case KvAnswer.Found found -> new Answer.Found(name(found.value()), found.revision());
      case KvAnswer.OutOfBounds refused ->
          new Answer.BelowMinimum(refused.revision(), refused.value());
      case KvAnswer.Absent absent -> new Answer.Absent();
      case KvAnswer.WrittenWithValue returned ->
          new Answer.Found(name(returned.value()), returned.revision());
      case KvAnswer.Keys _,
          KvAnswer.KeySizes _,
          KvAnswer.KeyCounts _,
          KvAnswer.ExpiredFieldKeys _ ->
          throw new IllegalArgumentException("unexpected key list");
      case KvAnswer.Committed _, KvAnswer.OpFailed _, KvAnswer.KeyReserved _ ->
          throw new IllegalArgumentException("unexpected answer of a transaction");
      case KvAnswer.Failed failed -> throw new IllegalArgumentException("no answer: " + failed);
    };
  }

  private static String name(ByteString value) {
    String text = value.toStringUtf8();
    int end = text.indexOf(' ');
    return end < 0 ? text : text.substring(0, end);
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
