package dev.flotilla.balancer.load;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.control.load.LoadTable;
import dev.flotilla.control.load.LoadTable.Subject;
import dev.flotilla.control.load.LoadTable.Sums;
import dev.flotilla.proto.load.v1.LoadKind;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A random sample of one second's operations, each key of which is drawn on its own. It holds all
 * of them until it is full, and then halves itself as often as needed. Large and slow operations
 * are likelier to stay, and each counts for as many as it stands for, so no sum is biased.
 *
 * <p>Once it has been full it allocates nothing, and most operations cost one random number. Not
 * thread-safe.
 */
final class OperationSamples {
  static final int CAPACITY = 8_192;

  /** Of the names that it refers to. */
  private static final int MAX_HELD_BYTES = 2 << 20;

  /** No longer name has a slot. */
  private static final int MAX_KEY_BYTES = 8 << 10;

  /** A slot with a smaller share of its group is far from hot, and gets no row. */
  private static final double MIN_SLOT_SHARE = 0.01;

  private static final class Sample {
    ByteString prefix = ByteString.EMPTY;
    ByteString key = ByteString.EMPTY;
    int keyspace;
    boolean repeatsKey;
    String caller = "";
    boolean loggedIn;
    @Nullable String script;
    OperationOutcome outcome = OperationOutcome.OK;
    boolean writes;

    /** The number of samples that share the operation. */
    int keys;

    long bytes;
    long nanos;
    long importance;

    void forgetNames() {
      prefix = ByteString.EMPTY;
      key = ByteString.EMPTY;
      caller = "";
      script = null;
    }
  }

  /** The first {@link #size} are in use, and the others wait to be used again. */
  private final List<Sample> samples = new ArrayList<>();

  private int size;
  private long heldBytes;

  /** A power of two. An operation is kept with the probability of its importance over this. */
  private long stride = 1;

  private long randomBits;

  OperationSamples(long seed) {
    this.randomBits = seed | 1;
  }

  /** Marsaglia's xorshift. */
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
        Sample sample = keep(operation, index);
        sample.script = script;
        sample.keys = keys;
        sample.bytes = bytes;
        sample.nanos = nanos;
        sample.importance = importance;
        while (this.size == CAPACITY || heldBytes > MAX_HELD_BYTES) {
          halve();
        }
      }
    }
  }

  private Sample keep(OperationRecord operation, int index) {
    if (size == samples.size()) {
      samples.add(new Sample());
    }
    Sample sample = samples.get(size++);
    ByteString key = operation.keyCount() == 0 ? ByteString.EMPTY : operation.key(index);
    String user = operation.user();
    sample.prefix = operation.keyCount() == 0 ? ByteString.EMPTY : operation.keyPrefix();
    sample.key = key.size() > MAX_KEY_BYTES ? LoadTable.cut(key) : key;
    sample.keyspace = operation.keyspace();
    sample.repeatsKey = operation.repeatsKeys();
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
      // The new probability over the old one.
      if ((random() & (2 * stride - 1)) < Math.max(stride, sample.importance)) {
        Collections.swap(samples, i, kept++);
      } else {
        heldBytes -= sample.key.size();
        sample.forgetNames();
      }
    }
    size = kept;
    stride *= 2;
  }

  /** Expects as many operations as the second before has had, which spares most halvings. */
  void follow(OperationSamples before) {
    stride = Math.max(1, Long.highestOneBit(2 * before.stride * before.size / CAPACITY));
  }

  /** Adds its keys, slots, groups, scripts and users to the table, and empties itself. */
  void moveTo(LoadTable table, SlotTable slots) {
    Map<Subject, KeySums> keys = HashMap.newHashMap(size);
    Map<String, Sums> users = new HashMap<>();
    Map<String, Sums> addresses = new HashMap<>();
    Map<String, Sums> scripts = new HashMap<>();
    Map<Integer, Sums> groups = new HashMap<>();
    float[] slotCalls = new float[size == 0 ? 0 : Slots.COUNT];
    for (Sample sample : samples.subList(0, size)) {
      double weight = Math.max(1, (double) stride / sample.importance);
      double share = weight / sample.keys;
      Map<String, Sums> callers = sample.loggedIn ? users : addresses;
      add(callers.computeIfAbsent(sample.caller, _ -> new Sums()), sample, share, share);
      if (sample.script != null) {
        add(scripts.computeIfAbsent(sample.script, _ -> new Sums()), sample, share, share);
      }
      ByteString name = sample.prefix.concat(sample.key);
      if (!name.isEmpty()) {
        double calls = sample.repeatsKey ? 0 : weight;
        KeySums key = keys.computeIfAbsent(new Subject(sample.keyspace, name), KeySums::new);
        add(key.sums, sample, calls, share);
        key.isCertain = key.isSeen || weight == 1;
        key.isSeen = true;
        if (sample.keyspace == OperationRecord.SHARDED) {
          slotCalls[key.slot] += (float) calls;
        }
        int group = key.slot < 0 ? sample.keyspace : slots.groupOf(key.slot);
        add(groups.computeIfAbsent(group, _ -> new Sums()), sample, calls, share);
      }
      sample.forgetNames();
    }
    size = 0;
    heldBytes = 0;
    addNamed(table, LoadKind.LOAD_KIND_USER, 0, users);
    addNamed(table, LoadKind.LOAD_KIND_USER, 1, addresses);
    addNamed(table, LoadKind.LOAD_KIND_SCRIPT, 0, scripts);
    keys.forEach((subject, key) -> {
      if (key.isCertain) {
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

    /** -1 = it has none. */
    final int slot;

    boolean isSeen;

    /** A key that was drawn once may have been used once, and must not look busy. */
    boolean isCertain;

    KeySums(Subject key) {
      slot = key.scope() == OperationRecord.SHARDED ? Slots.of(key.name()) : -1;
    }
  }

  /**
   * @param share of the operation's bytes and time, which its keys have in equal parts
   */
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
