package dev.flotilla.kv.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyListener;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.QuotaMeasure;
import dev.flotilla.proto.kv.v1.QuotaRule;
import dev.flotilla.proto.kv.v1.SetQuotas;
import dev.flotilla.proto.operation.QuotaLimits;
import dev.flotilla.range.RangeOrder;
import dev.flotilla.slot.KeyHash;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a group's storage quotas, with the bytes and keys under each quota's key prefix, and
 * determines which writes are subject to a full quota. Usage is counted separately for each measure
 * that a quota needs: release 0.5's legacy sizes, exact sizes, or exact sizes of volatile keys
 * (keys with a TTL). The ledger does no work while there are no quotas.
 */
public final class QuotaLedger implements KeyListener {
  private static final CountedQuota[] NONE = {};
  private static final byte[] NO_RULES = {};

  private final ReplicatedState state;
  private final QuotaGroup group;
  private final Map<QuotaMeasure, SlotCounts> counts = new EnumMap<>(QuotaMeasure.class);
  private final LastUses uses;

  /** The quotas, sorted by prefix. */
  private CountedQuota[] quotas = NONE;

  private final @Nullable CountedQuota[] byId = new CountedQuota[QuotaLimits.MAX_QUOTAS];

  /** The metadata group's revision at which the rules were read. */
  private long revision;

  private byte[] rulesRecord = NO_RULES;
  private long latestFullMillis;

  /**
   * Creates an empty ledger.
   *
   * @param memoryBytes the memory for the access times of keys, which is allocated only while a
   *     quota has eviction enabled
   */
  public QuotaLedger(ReplicatedState state, QuotaGroup group, int memoryBytes) {
    this.state = state;
    this.group = group;
    counts.put(QuotaMeasure.QUOTA_MEASURE_LEGACY, new SlotCounts(state, KeyCodec.QUOTA_COUNTS));
    counts.put(
        QuotaMeasure.QUOTA_MEASURE_EXACT, new SlotCounts(state, KeyCodec.QUOTA_EXACT_COUNTS));
    counts.put(
        QuotaMeasure.QUOTA_MEASURE_VOLATILE, new SlotCounts(state, KeyCodec.QUOTA_VOLATILE_COUNTS));
    uses = new LastUses(memoryBytes);
  }

  /** Loads the quotas and their usage. Must be called after the slot table has been loaded. */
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
        quota.setFlags(reader.readByte());
        quota.fullUntilMillis = reader.readNumber();
        quota.loadProgress(state);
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
    uses.setActive(next.stream().anyMatch(quota -> quota.rule.getEvicts()));
  }

  /**
   * Returns the encoded rules for the state hash, or an empty array if the group has never had a
   * quota.
   */
  public byte[] rulesRecord() {
    return rulesRecord;
  }

  /** Replaces the quota rules, unless the new rules are outdated or invalid. */
  void set(SetQuotas command) {
    if (command.getRevision() < revision || !areValid(command.getRulesList())) {
      return;
    }
    revision = command.getRevision();
    List<ByteString> wanted = command.getRulesList().stream().map(QuotaRule::getPrefix).toList();
    Arrays.stream(quotas).filter(quota -> !wanted.contains(quota.prefix)).forEach(this::remove);
    RecordWriter writer = new RecordWriter(64).writeByte(RecordFormat.VERSION);
    writer.writeNumber(revision);
    List<CountedQuota> next = new ArrayList<>();
    for (QuotaRule rule : command.getRulesList()) {
      CountedQuota known = named(rule.getPrefix());
      CountedQuota quota = known == null ? create(rule.getPrefix()) : known;
      if (!rule.getEvicts() || (rule.getOnlyVolatile() && !quota.rule.getOnlyVolatile())) {
        uses.forgetAll(quota.id);
      }
      int flags = CountedQuota.flagsOf(rule);
      quota.setFlags(flags);
      keepTallies(quota, quota.neededMeasures());
      long fullMillis = Math.clamp(rule.getFullMillis(), 0, RecordFormat.MAX_TTL_MILLIS);
      quota.fullUntilMillis = fullMillis == 0 ? 0 : state.clockMillis() + fullMillis;
      writer.writeByte(quota.id).writeNumber(quota.prefix.size()).writeBytes(quota.prefix);
      writer.writeByte(flags).writeNumber(quota.fullUntilMillis);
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
    quota.saveProgress(state);
    return quota;
  }

  private void remove(CountedQuota quota) {
    byId[quota.id] = null;
    keepTallies(quota, EnumSet.noneOf(QuotaMeasure.class));
    uses.forgetAll(quota.id);
    state.staged().delete(quota.progressKey());
  }

  /**
   * Deletes the quota's counters for all other measures, and starts a scan for each missing
   * counter.
   */
  private void keepTallies(CountedQuota quota, Set<QuotaMeasure> measures) {
    for (Tally tally : List.copyOf(quota.tallies)) {
      if (!measures.contains(tally.measure)) {
        quota.tallies.remove(tally);
        countsBy(tally.measure).remove(quota.id);
        tally.uncounted = null;
        quota.saveWalk(state, tally);
      }
    }
    for (QuotaMeasure measure : measures) {
      if (quota.tally(measure) == null) {
        Tally tally = new Tally(measure, quota.prefixBytes);
        quota.tallies.add(tally);
        quota.saveWalk(state, tally);
      }
    }
    // A restarted replica must initialize the counters in the same order as the other replicas.
    quota.tallies.sort(Comparator.comparing(tally -> tally.measure));
  }

  // ---- lookup ----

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

  /**
   * Returns the quota that covers the user key starting at {@code offset}, or null if there is
   * none.
   */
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

  Set<QuotaMeasure> measures() {
    return counts.keySet();
  }

  SlotCounts countsBy(QuotaMeasure measure) {
    return Objects.requireNonNull(counts.get(measure));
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
    for (Tally tally : quota.tallies) {
      if (tally.hasPassed(key)) {
        count(quota, tally, key, before, after);
      }
    }
    if (after != null && quota.mayEvict(after)) {
      uses.add(KeyHash.of(KeyCodec.userKey(key)), quota.id);
    } else if (quota.rule.getEvicts()) {
      uses.forget(KeyHash.of(KeyCodec.userKey(key)));
    }
  }

  void count(
      CountedQuota quota,
      Tally tally,
      byte[] key,
      @Nullable DataRecord before,
      @Nullable DataRecord after) {
    long bytes = tally.bytesOf(key, after) - tally.bytesOf(key, before);
    int keys = tally.keysOf(after) - tally.keysOf(before);
    if (bytes == 0 && keys == 0) {
      return;
    }
    int slot = KeyCodec.slotOf(key);
    countsBy(tally.measure).add(slot, quota.id, bytes, keys);
    if (group.owns(slot)) {
      tally.bytes += bytes;
      tally.keys += keys;
    }
  }

  /** Adjusts the usage totals after a change of the slots that the group owns. */
  public void reassign(IntPredicate owned, IntPredicate owns) {

    for (QuotaMeasure measure : measuresInUse()) {
      countsBy(measure)
          .forEach(
              slot -> owned.test(slot) != owns.test(slot),
              (slot, id, bytes, keys) -> {
                Tally tally =
                    Objects.requireNonNull(Objects.requireNonNull(byId[id]).tally(measure));
                int sign = owns.test(slot) ? 1 : -1;
                tally.bytes += sign * bytes;
                tally.keys += sign * keys;
              });
    }
  }

  private Set<QuotaMeasure> measuresInUse() {
    Set<QuotaMeasure> used = EnumSet.noneOf(QuotaMeasure.class);
    all().forEach(quota -> used.addAll(quota.neededMeasures()));
    return used;
  }

  // ---- reads ----

  /**
   * Returns whether reads must be recorded, because a quota has eviction enabled. May be called
   * from any thread.
   */
  public boolean followsReads() {
    return uses.isActive();
  }

  /** Records that a client has read an existing key. */
  public void noteRead(ByteString name, DataRecord record) {
    CountedQuota quota = followsReads() ? over(name.toByteArray(), 0) : null;
    if (quota != null && quota.mayEvict(record)) {
      uses.add(KeyHash.of(name), quota.id);
    }
  }

  /** Records that a balancer has served the key with this {@link KeyHash} from its cache. */
  public void noteServed(long hash) {
    uses.renew(hash);
  }

  // ---- enforcement ----

  public boolean isAnyFull() {
    return state.clockMillis() < latestFullMillis;
  }

  /**
   * Returns the rule of the full quota against which a write must be checked. Returns null if no
   * full quota covers the key, or if the sender has already checked the write. An overfull quota
   * (at 1.5 times its limit) disregards the sender's check if that allowed growth because of a
   * removal.
   */
  public @Nullable QuotaRule judging(Command write, byte[] key) {
    CountedQuota quota = isAnyFull() ? over(key, KeyCodec.HEAD_BYTES) : null;
    if (quota == null || state.clockMillis() >= quota.fullUntilMillis) {
      return null;
    }
    boolean overrules = write.getReliesOnRemoval() && quota.rule.getOverfull();
    return write.getPassesQuota() && !overrules ? null : quota.rule;
  }

  /**
   * Returns the bytes that a write adds, excluding the pages of a collection. Replicas reject
   * writes based on this result, so the formula must not change.
   */
  public static long addedBytes(byte[] key, @Nullable DataRecord before, DataRecord after) {
    return (long) after.valueBytes()
        + (before == null ? KeyCodec.userKeyBytes(key) : -before.valueBytes());
  }

  /** Counts the final response to a write if it is a quota rejection. */
  public void countIfRefusal(CommandResult answer) {
    if (QuotaLimits.isRefusal(answer)) {
      countRefusals(QuotaLimits.prefixIn(answer.getMessage()), 1);
    }
  }

  public void countRefusals(ByteString prefix, int writes) {
    CountedQuota quota = named(prefix);
    if (quota != null && writes > 0) {
      quota.refusedWrites += writes;
      quota.saveProgress(state);
    }
  }
}
