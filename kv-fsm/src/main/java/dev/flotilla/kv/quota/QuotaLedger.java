package dev.flotilla.kv.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyListener;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.QuotaRule;
import dev.flotilla.proto.kv.v1.SetQuotas;
import dev.flotilla.proto.operation.QuotaLimits;
import dev.flotilla.range.RangeOrder;
import dev.flotilla.slot.KeyHash;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A group's quotas, with the bytes and keys under each. Without a quota it does nothing. */
public final class QuotaLedger implements KeyListener {
  private static final CountedQuota[] NONE = {};
  private static final byte[] NO_RULES = {};

  private final ReplicatedState state;
  private final QuotaGroup group;
  private final SlotCounts counts;
  private final LastUses uses;

  /** Ascending by prefix. */
  private CountedQuota[] quotas = NONE;

  private final @Nullable CountedQuota[] byId = new CountedQuota[QuotaLimits.MAX_QUOTAS];

  /** Of {@code meta}, when the rules were read there. */
  private long revision;

  private byte[] rulesRecord = NO_RULES;
  private long latestFullMillis;

  /**
   * @param memoryBytes for the last uses of keys, taken only while a quota evicts
   */
  public QuotaLedger(ReplicatedState state, QuotaGroup group, int memoryBytes) {
    this.state = state;
    this.group = group;
    counts = new SlotCounts(state);
    uses = new LastUses(memoryBytes);
  }

  /** Call it after the slot table was loaded. */
  public void load() {
    uses.setActive(false);
    byte[] record = state.get(KeyCodec.QUOTA_RULES);
    List<CountedQuota> stored = new ArrayList<>();
    revision = 0;
    if (record != null) {
      RecordReader reader = new RecordReader(record, RecordFormat.VERSION);
      revision = reader.readNumber();
      while (!reader.atEnd()) {
        CountedQuota quota =
            new CountedQuota(reader.readByte(), ByteString.copyFrom(reader.readBytes()));
        quota.evicts = reader.readByte() != 0;
        quota.fullUntilMillis = reader.readNumber();
        quota.decodeProgress(Objects.requireNonNull(state.get(progressKey(quota))));
        stored.add(quota);
      }
    }
    adopt(stored, record == null ? NO_RULES : record);
    reassign(_ -> false, group::owns);
  }

  private void adopt(List<CountedQuota> next, byte[] record) {
    quotas = next.toArray(NONE);
    rulesRecord = record;
    Arrays.fill(byId, null);
    next.forEach(quota -> byId[quota.id] = quota);
    latestFullMillis = next.stream().mapToLong(quota -> quota.fullUntilMillis).max().orElse(0);
    uses.setActive(next.stream().anyMatch(quota -> quota.evicts));
  }

  /** For the state hash; empty if the group has never had a quota. */
  public byte[] rulesRecord() {
    return rulesRecord;
  }

  /** Rules that are outdated or invalid have no effect. */
  void set(SetQuotas command) {
    if (command.getRevision() < revision || !areValid(command.getRulesList())) {
      return;
    }
    revision = command.getRevision();
    Set<ByteString> wanted =
        command.getRulesList().stream().map(QuotaRule::getPrefix).collect(Collectors.toSet());
    Arrays.stream(quotas).filter(quota -> !wanted.contains(quota.prefix)).forEach(this::remove);
    RecordWriter writer = new RecordWriter(64).writeByte(RecordFormat.VERSION);
    writer.writeNumber(revision);
    List<CountedQuota> next = new ArrayList<>();
    for (QuotaRule rule : command.getRulesList()) {
      CountedQuota known = named(rule.getPrefix());
      CountedQuota quota = known == null ? create(rule.getPrefix()) : known;
      if (quota.evicts && !rule.getEvicts()) {
        uses.forgetAll(quota.id);
      }
      quota.evicts = rule.getEvicts();
      long fullMillis = Math.clamp(rule.getFullMillis(), 0, RecordFormat.MAX_TTL_MILLIS);
      quota.fullUntilMillis = fullMillis == 0 ? 0 : state.clockMillis() + fullMillis;
      writer.writeByte(quota.id).writeNumber(quota.prefix.size()).writeBytes(quota.prefix);
      writer.writeByte(quota.evicts ? 1 : 0).writeNumber(quota.fullUntilMillis);
      next.add(quota);
    }
    adopt(next, writer.toArray());
    state.staged().put(KeyCodec.QUOTA_RULES, rulesRecord);
  }

  private static boolean areValid(List<QuotaRule> rules) {
    for (int i = 1; i < rules.size(); i++) {
      ByteString before = rules.get(i - 1).getPrefix();
      ByteString prefix = rules.get(i).getPrefix();
      if (RangeOrder.BYTES.compare(before, prefix) > 0 || prefix.startsWith(before)) {
        return false;
      }
    }
    return rules.size() <= QuotaLimits.MAX_QUOTAS
        && rules.stream().map(QuotaRule::getPrefix).allMatch(QuotaLimits::isValidPrefix);
  }

  private CountedQuota create(ByteString prefix) {
    CountedQuota quota = new CountedQuota(Arrays.asList(byId).indexOf(null), prefix);
    byId[quota.id] = quota;
    saveProgress(quota);
    return quota;
  }

  private void remove(CountedQuota quota) {
    byId[quota.id] = null;
    counts.remove(quota.id);
    uses.forgetAll(quota.id);
    state.staged().delete(progressKey(quota));
  }

  void saveProgress(CountedQuota quota) {
    state.staged().put(progressKey(quota), quota.encodeProgress());
  }

  private static byte[] progressKey(CountedQuota quota) {
    byte[] key = Arrays.copyOf(KeyCodec.QUOTA_PROGRESS, KeyCodec.QUOTA_PROGRESS.length + 1);
    key[key.length - 1] = (byte) quota.id;
    return key;
  }

  // ---- finding ----

  List<CountedQuota> all() {
    return Arrays.asList(quotas);
  }

  int size() {
    return quotas.length;
  }

  CountedQuota get(int index) {
    return quotas[index];
  }

  @Nullable CountedQuota named(ByteString prefix) {
    CountedQuota quota = over(prefix.toByteArray(), 0);
    return quota != null && quota.prefix.size() == prefix.size() ? quota : null;
  }

  /** The quota over the name that begins at this offset. */
  @Nullable CountedQuota over(byte[] key, int offset) {
    int low = 0;
    int high = quotas.length - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      byte[] prefix = quotas[middle].prefixBytes;
      int end = Math.min(key.length, offset + prefix.length);
      int order = Arrays.compareUnsigned(key, offset, end, prefix, 0, prefix.length);
      if (order == 0) {
        return quotas[middle];
      }
      if (order < 0) {
        high = middle - 1;
      } else {
        low = middle + 1;
      }
    }
    return null;
  }

  SlotCounts counts() {
    return counts;
  }

  LastUses uses() {
    return uses;
  }

  // ---- counting ----

  @Override
  public void replacing(byte[] key, @Nullable DataRecord before, @Nullable DataRecord after) {
    CountedQuota quota = over(key, KeyCodec.HEAD_BYTES);
    if (quota == null) {
      return;
    }
    if (quota.counts(key)) {
      int keys = (after == null ? 0 : 1) - (before == null ? 0 : 1);
      add(quota, KeyCodec.slotOf(key), bytesOf(key, after) - bytesOf(key, before), keys);
    }
    if (quota.evicts && after == null) {
      uses.forget(KeyHash.of(KeyCodec.userKey(key)));
    } else if (quota.evicts) {
      uses.add(KeyHash.of(KeyCodec.userKey(key)), quota.id);
    }
  }

  static long bytesOf(byte[] key, @Nullable DataRecord record) {
    return record == null ? 0 : KeyCodec.userKeyBytes(key) + record.contentBytes();
  }

  void add(CountedQuota quota, int slot, long bytes, int keys) {
    if (bytes == 0 && keys == 0) {
      return;
    }
    counts.add(slot, quota.id, bytes, keys);
    if (group.owns(slot)) {
      quota.bytes += bytes;
      quota.keys += keys;
    }
  }

  /** Follows a change of the slots that the group owns. */
  public void reassign(IntPredicate owned, IntPredicate owns) {
    if (quotas.length == 0) {
      return;
    }
    counts.forEach(
        slot -> owned.test(slot) != owns.test(slot),
        (slot, id, bytes, keys) -> {
          CountedQuota quota = Objects.requireNonNull(byId[id]);
          int sign = owns.test(slot) ? 1 : -1;
          quota.bytes += sign * bytes;
          quota.keys += sign * keys;
        });
  }

  // ---- reads ----

  /** Whether reads matter, because a quota evicts. Any thread may ask. */
  public boolean followsReads() {
    return uses.isActive();
  }

  /** Notes that a client has read this key, which exists. */
  public void noteRead(ByteString name) {
    CountedQuota quota = followsReads() ? over(name.toByteArray(), 0) : null;
    if (quota != null && quota.evicts) {
      uses.add(KeyHash.of(name), quota.id);
    }
  }

  /** Notes that a balancer has answered a read of the key with this {@link KeyHash}. */
  public void noteServed(long hash) {
    uses.renew(hash);
  }

  // ---- refusing ----

  public boolean isAnyFull() {
    return state.clockMillis() < latestFullMillis;
  }

  /** The prefix of the full quota over the record with this key; null if there is none. */
  public @Nullable ByteString fullOver(byte[] key) {
    CountedQuota quota = isAnyFull() ? over(key, KeyCodec.HEAD_BYTES) : null;
    return quota != null && state.clockMillis() < quota.fullUntilMillis ? quota.prefix : null;
  }

  /** What a write adds without its parts. Refusals depend on it, so it is a format. */
  public static long addedBytes(byte[] key, @Nullable DataRecord before, DataRecord after) {
    return (long) after.valueBytes()
        + (before == null ? KeyCodec.userKeyBytes(key) : -before.valueBytes());
  }

  /** Counts the final answer to a write, if it is the refusal of a quota. */
  public void countIfRefusal(CommandResult answer) {
    if (QuotaLimits.isRefusal(answer)) {
      countRefusals(QuotaLimits.prefixIn(answer.getMessage()), 1);
    }
  }

  public void countRefusals(ByteString prefix, int writes) {
    CountedQuota quota = named(prefix);
    if (quota != null && writes > 0) {
      quota.refusedWrites += writes;
      saveProgress(quota);
    }
  }
}
