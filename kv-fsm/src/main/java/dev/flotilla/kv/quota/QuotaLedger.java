package dev.flotilla.kv.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.QuotaLimits;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.common.slot.KeyHash;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyListener;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.InvalidCause;
import dev.flotilla.proto.kv.v1.QuotaMeasure;
import dev.flotilla.proto.kv.v1.QuotaRule;
import dev.flotilla.proto.kv.v1.SetQuotas;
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
 * Tracks a group's storage quotas, with a {@link UsageCounter} for each measure that a quota needs,
 * and determines which writes are subject to a full quota. The ledger does no work while there are
 * no quotas.
 */
public final class QuotaLedger implements KeyListener {
  private static final QuotaState[] NONE = {};
  private static final byte[] NO_RULES = {};

  private final ReplicatedState state;

  private final QuotaGroup group;

  /** The stored usage of each quota in each slot, by measure. */
  private final Map<QuotaMeasure, SlotCounts> counts = new EnumMap<>(QuotaMeasure.class);

  private final AccessTimeTable accessTimes;

  /** The quotas, sorted by prefix. */
  private QuotaState[] quotas = NONE;

  private final @Nullable QuotaState[] byId = new QuotaState[QuotaLimits.MAX_QUOTAS];

  /** The revision at which the rules were read from the metadata group. */
  private long revision;

  private byte[] rulesRecord = NO_RULES;

  /** The latest time until which any quota is full. Only later rules extend it. */
  private long latestFullMillis;

  /** {@code memoryBytes} is for access times, and is allocated only while a quota evicts. */
  public QuotaLedger(ReplicatedState state, QuotaGroup group, int memoryBytes) {
    this.state = state;
    this.group = group;
    counts.put(QuotaMeasure.QUOTA_MEASURE_LEGACY, new SlotCounts(state, KeyCodec.QUOTA_COUNTS));
    counts.put(
        QuotaMeasure.QUOTA_MEASURE_EXACT, new SlotCounts(state, KeyCodec.QUOTA_EXACT_COUNTS));
    counts.put(
        QuotaMeasure.QUOTA_MEASURE_VOLATILE, new SlotCounts(state, KeyCodec.QUOTA_VOLATILE_COUNTS));
    accessTimes = new AccessTimeTable(memoryBytes);
  }

  /** Loads the quotas and their usage. Must be called after the slot table has been loaded. */
  public void load() {
    accessTimes.setActive(false);
    byte[] record = state.get(KeyCodec.QUOTA_RULES);
    List<QuotaState> stored = new ArrayList<>();
    revision = 0;
    if (record != null) {
      RecordReader reader = new RecordReader(record, RecordFormat.VERSION);
      revision = reader.readNumber();
      while (!reader.atEnd()) {
        QuotaState quota =
            new QuotaState(reader.readByte(), ByteString.copyFrom(reader.readBytes()));
        quota.setFlags(reader.readByte());
        quota.fullUntilMillis = reader.readNumber();
        quota.loadStatistics(state);
        stored.add(quota);
      }
    }
    installQuotas(stored, record == null ? NO_RULES : record);
    onOwnedSlotsChanged(_ -> false, group::owns);
  }

  private void installQuotas(List<QuotaState> next, byte[] record) {
    quotas = next.toArray(NONE);
    rulesRecord = record;
    Arrays.fill(byId, null);
    next.forEach(quota -> byId[quota.id] = quota);
    latestFullMillis = next.stream().mapToLong(quota -> quota.fullUntilMillis).max().orElse(0);
    accessTimes.setActive(next.stream().anyMatch(quota -> quota.rule.getEvicts()));
  }

  /** Returns the encoded rules for the state hash, which are empty if there never was a quota. */
  public byte[] rulesRecord() {
    return rulesRecord;
  }

  /** Replaces the quota rules, unless the new rules are outdated or invalid. */
  void setRules(SetQuotas command) {
    if (command.getRevision() < revision || !areValid(command.getRulesList())) {
      return;
    }
    revision = command.getRevision();
    List<ByteString> wanted = command.getRulesList().stream().map(QuotaRule::getPrefix).toList();
    Arrays.stream(quotas).filter(quota -> !wanted.contains(quota.prefix)).forEach(this::remove);
    RecordWriter writer = new RecordWriter(64).writeByte(RecordFormat.VERSION);
    writer.writeNumber(revision);
    List<QuotaState> next = new ArrayList<>();
    for (QuotaRule rule : command.getRulesList()) {
      QuotaState known = findByPrefix(rule.getPrefix());
      QuotaState quota = known == null ? create(rule.getPrefix()) : known;
      if (!rule.getEvicts() || (rule.getOnlyVolatile() && !quota.rule.getOnlyVolatile())) {
        accessTimes.removeAll(quota.id);
      }
      int flags = QuotaState.flagsOf(rule);
      quota.setFlags(flags);
      syncCounters(quota, quota.neededMeasures());
      long fullMillis = Math.clamp(rule.getFullMillis(), 0, RecordFormat.MAX_TTL_MILLIS);
      quota.fullUntilMillis = fullMillis == 0 ? 0 : state.clockMillis() + fullMillis;
      writer.writeByte(quota.id).writeNumber(quota.prefix.size()).writeBytes(quota.prefix);
      writer.writeByte(flags).writeNumber(quota.fullUntilMillis);
      next.add(quota);
    }
    installQuotas(next, writer.toArray());
    state.stagedWrites().put(KeyCodec.QUOTA_RULES, rulesRecord);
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

  private QuotaState create(ByteString prefix) {
    QuotaState quota = new QuotaState(Arrays.asList(byId).indexOf(null), prefix);
    byId[quota.id] = quota;
    quota.saveStatistics(state);
    return quota;
  }

  private void remove(QuotaState quota) {
    byId[quota.id] = null;
    syncCounters(quota, EnumSet.noneOf(QuotaMeasure.class));
    accessTimes.removeAll(quota.id);
    state.stagedWrites().delete(quota.statisticsKey());
  }

  /** Makes the quota have counters for exactly these measures. */
  private void syncCounters(QuotaState quota, Set<QuotaMeasure> measures) {
    for (UsageCounter counter : List.copyOf(quota.counters)) {
      if (!measures.contains(counter.measure)) {
        quota.counters.remove(counter);
        countsBy(counter.measure).remove(quota.id);
        counter.scanCursor = null;
        quota.saveScanPosition(state, counter);
      }
    }
    for (QuotaMeasure measure : measures) {
      if (quota.counter(measure) == null) {
        UsageCounter counter = new UsageCounter(measure, quota.prefixBytes);
        quota.counters.add(counter);
        quota.saveScanPosition(state, counter);
      }
    }
    // The counters' scans run in list order, which must be the same on all replicas. Sort the list,
    // because a restarted replica does not know in which order the counters were added.
    quota.counters.sort(Comparator.comparing(counter -> counter.measure));
  }

  // ---- lookup ----

  List<QuotaState> all() {
    return Arrays.asList(quotas);
  }

  int size() {
    return quotas.length;
  }

  QuotaState get(int index) {
    return quotas[index];
  }

  @Nullable QuotaState findByPrefix(ByteString prefix) {
    QuotaState quota = findCovering(prefix.toByteArray(), 0);
    return quota != null && quota.prefix.size() == prefix.size() ? quota : null;
  }

  /** Returns the quota that covers the user key starting at {@code offset}, or null. */
  @Nullable QuotaState findCovering(byte[] key, int offset) {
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

  AccessTimeTable accessTimes() {
    return accessTimes;
  }

  // ---- counting ----

  @Override
  public void beforeReplace(byte[] key, @Nullable DataRecord before, @Nullable DataRecord after) {
    QuotaState quota = findCovering(key, KeyCodec.PREFIX_BYTES);
    if (quota == null) {
      return;
    }
    for (UsageCounter counter : quota.counters) {
      if (counter.hasScanned(key)) {
        count(quota, counter, key, before, after);
      }
    }
    if (after != null && quota.mayEvict(after)) {
      accessTimes.recordAccess(KeyHash.of(KeyCodec.userKey(key)), quota.id);
    } else if (quota.rule.getEvicts()) {
      accessTimes.remove(KeyHash.of(KeyCodec.userKey(key)));
    }
  }

  void count(
      QuotaState quota,
      UsageCounter counter,
      byte[] key,
      @Nullable DataRecord before,
      @Nullable DataRecord after) {
    long bytes = counter.bytesOf(key, after) - counter.bytesOf(key, before);
    int keys = counter.keysOf(after) - counter.keysOf(before);
    if (bytes == 0 && keys == 0) {
      return;
    }
    int slot = KeyCodec.slotOf(key);
    countsBy(counter.measure).add(slot, quota.id, bytes, keys);
    if (group.owns(slot)) {
      counter.bytes += bytes;
      counter.keys += keys;
    }
  }

  /** Adjusts the usage totals after a change of the slots that the group owns. */
  public void onOwnedSlotsChanged(IntPredicate ownedBefore, IntPredicate ownedAfter) {

    for (QuotaMeasure measure : measuresInUse()) {
      countsBy(measure)
          .forEach(
              slot -> ownedBefore.test(slot) != ownedAfter.test(slot),
              (slot, id, bytes, keys) -> {
                UsageCounter counter =
                    Objects.requireNonNull(Objects.requireNonNull(byId[id]).counter(measure));
                int sign = ownedAfter.test(slot) ? 1 : -1;
                counter.bytes += sign * bytes;
                counter.keys += sign * keys;
              });
    }
  }

  private Set<QuotaMeasure> measuresInUse() {
    Set<QuotaMeasure> used = EnumSet.noneOf(QuotaMeasure.class);
    all().forEach(quota -> used.addAll(quota.neededMeasures()));
    return used;
  }

  // ---- reads ----

  /** Returns whether reads must be recorded, because a quota evicts. Thread-safe. */
  public boolean tracksReads() {
    return accessTimes.isActive();
  }

  /** Records that a client has read an existing key. */
  public void recordRead(ByteString name, DataRecord record) {
    QuotaState quota = tracksReads() ? findCovering(name.toByteArray(), 0) : null;
    if (quota != null && quota.mayEvict(record)) {
      accessTimes.recordAccess(KeyHash.of(name), quota.id);
    }
  }

  /** Records that a balancer has served the key with this {@link KeyHash} from its cache. */
  public void recordCachedRead(long hash) {
    accessTimes.refreshIfPresent(hash);
  }

  // ---- enforcement ----

  public boolean isAnyFull() {
    return state.clockMillis() < latestFullMillis;
  }

  /**
   * Returns the rule of the full quota that may reject a write, or null if no full quota covers the
   * key or the write is exempt. A balancer that knows that a quota is full decides itself which
   * Redis commands to allow, and exempts their writes with {@code passesQuota}. If it allows a
   * command to add data only because the command also removes some, it sets {@code reliesOnRemoval}
   * too. Such a write is not exempt from an overfull quota, one at 1.5 times its limit.
   */
  public @Nullable QuotaRule fullQuotaFor(Command write, byte[] key) {
    QuotaState quota = isAnyFull() ? findCovering(key, KeyCodec.PREFIX_BYTES) : null;
    if (quota == null || state.clockMillis() >= quota.fullUntilMillis) {
      return null;
    }
    boolean ignoresSenderCheck = write.getReliesOnRemoval() && quota.rule.getOverfull();
    return write.getPassesQuota() && !ignoresSenderCheck ? null : quota.rule;
  }

  /**
   * Returns the bytes that a write adds, excluding the pages of a collection. The formula must not
   * change: replicas of different releases would then reject different writes, and diverge.
   */
  public static long addedBytes(byte[] key, @Nullable DataRecord before, DataRecord after) {
    return (long) after.valueBytes()
        + (before == null ? KeyCodec.userKeyBytes(key) : -before.valueBytes());
  }

  /** Counts the final response to a write if it is a quota rejection. */
  public void countIfRefusal(CommandResult response) {
    if (response.getCause() == InvalidCause.INVALID_CAUSE_QUOTA_FULL) {
      countRefusals(response.getQuotaPrefix(), 1);
    }
  }

  public void countRefusals(ByteString prefix, int writes) {
    QuotaState quota = findByPrefix(prefix);
    if (quota != null && writes > 0) {
      quota.refusedWrites += writes;
      quota.saveStatistics(state);
    }
  }
}
