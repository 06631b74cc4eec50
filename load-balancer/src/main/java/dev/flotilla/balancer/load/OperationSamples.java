package dev.flotilla.balancer.load;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.load.LoadTable;
import dev.flotilla.control.load.LoadTable.Subject;
import dev.flotilla.control.load.LoadTable.Sums;
import dev.flotilla.proto.load.v1.LoadKind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A bounded, weighted random sample of one second's operations, in which each key of an operation
 * is drawn independently. Every operation is kept until the sample is full, and the sampling rate
 * is then halved as often as needed. Large and slow operations are more likely to be kept. Each
 * sample is weighted by the inverse of its probability (a Horvitz-Thompson estimator), so all sums
 * are unbiased.
 *
 * <p>Once the sample has reached its capacity, it no longer allocates, and most operations cost
 * only one random number. Not thread-safe.
 */
final class OperationSamples {
  static final int CAPACITY = 8_192;

  /** The maximum total size of the keys that the samples retain. */
  private static final int MAX_HELD_BYTES = 2 << 20;

  /** The size above which a sampled key is truncated, so that its true slot is no longer known. */
  private static final int MAX_KEY_BYTES = 8 << 10;

  /** A slot with a lower share of its group's operations cannot be hot, and is not reported. */
  private static final double MIN_SLOT_SHARE = 0.01;

  private static final class Sample {
    /** See {@link OperationRecord#keyPrefix}. */
    ByteString prefix = ByteString.EMPTY;

    ByteString key = ByteString.EMPTY;

    /** See {@link OperationRecord#keyspace}. */
    int keyspace;

    /** Whether an earlier operation has counted the key, as a queued command has for its EXEC. */
    boolean keyAlreadyCounted;

    String caller = "";
    boolean loggedIn;
    @Nullable String script;
    OperationOutcome outcome = OperationOutcome.OK;
    boolean writes;

    /** Whether the sample holds bytes that a script read, and not a further operation. */
    boolean isScriptRead;

    /** The number of keys among which the operation's bytes and time are divided. */
    int keyCount;

    long bytes;
    long nanos;

    /** The factor by which the operation's size and duration raise its chance of being kept. */
    long importance;

    void clearReferences() {
      prefix = ByteString.EMPTY;
      key = ByteString.EMPTY;
      caller = "";
      script = null;
    }
  }

  /** The pool of samples. The first {@link #size} are in use, and the others are kept for reuse. */
  private final List<Sample> samples = new ArrayList<>();

  private int size;
  private long heldBytes;

  /**
   * The inverse of the sampling rate, a power of two. An operation is kept with probability {@code
   * importance / stride}.
   */
  private long stride = 1;

  private long randomBits;

  OperationSamples(long seed) {
    this.randomBits = seed | 1;
  }

  /** Returns a non-negative random number from Marsaglia's xorshift generator. */
  private long random() {
    randomBits ^= randomBits << 13;
    randomBits ^= randomBits >>> 7;
    randomBits ^= randomBits << 17;
    return randomBits >>> 1;
  }

  void offer(OperationRecord operation, long bytes, long nanos) {
    int keys = Math.max(1, operation.keyCount());
    long size = (bytes >>> 12) + (nanos >>> 24); // in units of 4 KiB, and of about 17 ms
    long importance = 1 + (keys == 1 ? size : size / keys);
    String script = null;
    for (int index = 0; index < keys; index++) {
      if ((random() & (stride - 1)) < importance) {
        script = script == null ? operation.script() : script;
        Sample sample =
            operation.keyCount() == 0
                ? keep(operation, ByteString.EMPTY, ByteString.EMPTY)
                : keep(operation, operation.keyPrefix(), operation.key(index));
        sample.isScriptRead = false;
        sample.script = script;
        sample.keyCount = keys;
        sample.bytes = bytes;
        sample.nanos = nanos;
        sample.importance = importance;
        halveWhileFull();
      }
    }
  }

  /** Offers the bytes that a script read from one key. The operation is offered separately. */
  void offerScriptRead(
      OperationRecord operation, @Nullable String script, ByteString storedKey, long bytes) {
    long importance = 1 + (bytes >>> 12);
    if ((random() & (stride - 1)) < importance) {
      Sample sample = keep(operation, ByteString.EMPTY, storedKey);
      sample.isScriptRead = true;
      sample.keyAlreadyCounted = declares(operation, storedKey);
      sample.script = script;
      sample.keyCount = 1;
      sample.bytes = bytes;
      sample.nanos = 0;
      sample.importance = importance;
      halveWhileFull();
    }
  }

  /** Returns whether a key that a script read is among the keys in its arguments. */
  private static boolean declares(OperationRecord operation, ByteString storedKey) {
    if (!storedKey.startsWith(operation.keyPrefix())) {
      return false;
    }
    ByteString key = storedKey.substring(operation.keyPrefix().size());
    return IntStream.range(0, operation.keyCount()).anyMatch(i -> operation.key(i).equals(key));
  }

  private void halveWhileFull() {
    while (size == CAPACITY || heldBytes > MAX_HELD_BYTES) {
      halve();
    }
  }

  private Sample keep(OperationRecord operation, ByteString prefix, ByteString key) {
    if (size == samples.size()) {
      samples.add(new Sample());
    }
    Sample sample = samples.get(size++);
    String user = operation.user();
    sample.prefix = prefix;
    sample.key = key.size() > MAX_KEY_BYTES ? LoadTable.truncateName(key) : key;
    sample.keyspace = operation.keyspace();
    sample.keyAlreadyCounted = operation.keysAlreadyCounted();
    sample.caller = user == null ? operation.address() : user;
    sample.loggedIn = user != null;
    sample.outcome = operation.outcome();
    sample.writes = operation.writes();
    heldBytes += sample.key.size();
    return sample;
  }

  private void halve() {
    int kept = 0;
    for (int i = 0; i < size; i++) {
      Sample sample = samples.get(i);
      // Keeps the sample with the ratio of its new probability to its old one.
      if ((random() & (2 * stride - 1)) < Math.max(stride, sample.importance)) {
        Collections.swap(samples, i, kept++);
      } else {
        heldBytes -= sample.key.size();
        sample.clearReferences();
      }
    }
    size = kept;
    stride *= 2;
  }

  /** Sets the initial sampling rate for the previous second's load, which avoids most halvings. */
  void inheritSamplingRate(OperationSamples before) {
    stride = Math.max(1, Long.highestOneBit(2 * before.stride * before.size / CAPACITY));
  }

  /**
   * Adds the estimated totals per key, slot, group, script and user to the table, and clears this
   * sample. The scope of a key is its keyspace, that of a slot is its group, and that of a caller
   * is 0 for a user or 1 for an anonymous address.
   */
  void drainTo(LoadTable table, SlotTable slots) {
    Map<Subject, KeySums> keys = HashMap.newHashMap(size);
    Map<String, Sums> users = new HashMap<>();
    Map<String, Sums> addresses = new HashMap<>();
    Map<String, Sums> scripts = new HashMap<>();
    Map<Integer, Sums> groups = new HashMap<>();
    float[] slotCalls = new float[size == 0 ? 0 : Slots.COUNT];
    for (Sample sample : samples.subList(0, size)) {
      double weight = Math.max(1, (double) stride / sample.importance);
      double share = weight / sample.keyCount;
      double operations = sample.isScriptRead ? 0 : share;
      Map<String, Sums> callers = sample.loggedIn ? users : addresses;
      add(callers.computeIfAbsent(sample.caller, _ -> new Sums()), sample, operations, share);
      if (sample.script != null) {
        add(scripts.computeIfAbsent(sample.script, _ -> new Sums()), sample, operations, share);
      }
      ByteString name = sample.prefix.concat(sample.key);
      if (!name.isEmpty()) {
        double calls = sample.keyAlreadyCounted ? 0 : weight;
        KeySums key = keys.computeIfAbsent(new Subject(sample.keyspace, name), KeySums::new);
        add(key.sums, sample, calls, share);
        key.isSignificant = key.isSeen || weight == 1;
        key.isSeen = true;
        double declaredCalls = sample.isScriptRead ? 0 : calls;
        if (sample.keyspace == OperationRecord.SHARDED) {
          slotCalls[key.slot] += (float) declaredCalls;
        }
        int group = key.slot < 0 ? sample.keyspace : slots.groupOf(key.slot);
        add(groups.computeIfAbsent(group, _ -> new Sums()), sample, declaredCalls, share);
      }
      sample.clearReferences();
    }
    size = 0;
    heldBytes = 0;
    addNamed(table, LoadKind.LOAD_KIND_USER, 0, users);
    addNamed(table, LoadKind.LOAD_KIND_USER, 1, addresses);
    addNamed(table, LoadKind.LOAD_KIND_SCRIPT, 0, scripts);
    keys.forEach((subject, key) -> {
      if (key.isSignificant) {
        table.row(LoadKind.LOAD_KIND_KEY, subject).add(key.sums, 1);
      }
    });
    groups.remove(OperationRecord.SHARDED_RANGE);
    groups.forEach(
        (id, sums) -> table.row(LoadKind.LOAD_KIND_GROUP, Subject.ofGroup(id)).add(sums, 1));
    addSlots(table, slots, slotCalls, groups);
  }

  private static final class KeySums {
    final Sums sums = new Sums();

    /** The key's slot, or -1 if it has none. */
    final int slot;

    boolean isSeen;

    /**
     * Whether the key was sampled more than once or with certainty. Otherwise it may have been used
     * only once, and its weight would make it appear hot.
     */
    boolean isSignificant;

    KeySums(Subject key) {
      slot = key.scope() == OperationRecord.SHARDED ? Slots.of(key.name()) : -1;
    }
  }

  /** Adds a weighted sample. {@code share} weighs the bytes and time, which all keys share. */
  private static void add(Sums sums, Sample sample, double calls, double share) {
    sums.calls += calls;
    sums.writes += sample.writes ? calls : 0;
    sums.failed += sample.outcome == OperationOutcome.FAILED ? calls : 0;
    sums.rejected += sample.outcome == OperationOutcome.REJECTED ? calls : 0;
    sums.bytes += share * sample.bytes;
    sums.nanos += share * sample.nanos;
  }

  private static void addNamed(LoadTable table, LoadKind kind, int scope, Map<String, Sums> all) {
    all.forEach((name, sums) ->
        table.row(kind, new Subject(scope, ByteString.copyFromUtf8(name))).add(sums, 1));
  }

  private static void addSlots(
      LoadTable table, SlotTable slots, float[] calls, Map<Integer, Sums> groups) {
    for (int slot = 0; slot < calls.length; slot++) {
      Sums group = calls[slot] == 0 ? null : groups.get(slots.groupOf(slot));
      if (group != null && calls[slot] >= MIN_SLOT_SHARE * group.calls) {
        ByteString number = ByteString.copyFromUtf8(Integer.toString(slot));
        Subject subject = new Subject(slots.groupOf(slot), number);
        table.row(LoadKind.LOAD_KIND_SLOT, subject).calls += calls[slot];
      }
    }
  }
}
