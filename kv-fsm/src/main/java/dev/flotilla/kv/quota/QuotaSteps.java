package dev.flotilla.kv.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.kv.state.SweepMode;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.CountKeys;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Evict;
import dev.flotilla.proto.kv.v1.EvictionGoal;
import dev.flotilla.proto.kv.v1.FindVictims;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.QuotaMeasure;
import dev.flotilla.proto.kv.v1.QuotaQuery;
import dev.flotilla.proto.kv.v1.QuotaResult;
import dev.flotilla.proto.kv.v1.QuotaUse;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Victim;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes a group's commands and queries for storage quotas (quota.proto): setting the rules,
 * counting existing keys, evicting keys and reporting usage. The {@link QuotaLedger} holds the
 * quotas' state. Eviction has two steps: a query searches for victims, and a command deletes them.
 */
public final class QuotaSteps {
  /** Each key costs a read, so a scan step delays clients about as long as a write batch does. */
  private static final int MAX_SCAN_KEYS = 256;

  private static final int MAX_SCAN_BYTES = 4 << 20;

  /** {@link SweepMode#PACED} divides both limits by this, to match a step of an expiry. */
  private static final int PACED_DIVISOR = 4;

  /** Executes a write like a client's. The key must be served by this group and not be locked. */
  public interface Writer {
    CommandResult execute(Command write, int slot);
  }

  private final KvEngine engine;
  private final ReplicatedState state;

  private final QuotaGroup group;

  private final QuotaLedger ledger;
  private final RecordStore records;
  private final Writer writer;

  /** Starts loading the records of the keys with these names. */
  private final Consumer<List<ByteString>> prefetch;

  public QuotaSteps(
      KvEngine engine,
      ReplicatedState state,
      QuotaGroup group,
      QuotaLedger ledger,
      RecordStore records,
      Writer writer,
      Consumer<List<ByteString>> prefetch) {
    this.engine = engine;
    this.state = state;
    this.group = group;
    this.ledger = ledger;
    this.records = records;
    this.writer = writer;
    this.prefetch = prefetch;
  }

  /** Parses a quota command, or returns null if this version does not know it. */
  public static @Nullable QuotaCommand parse(byte[] bytes) {
    QuotaCommand command = Messages.parse(QuotaCommand.parser(), bytes);
    return command == null || command.getStepCase() == QuotaCommand.StepCase.STEP_NOT_SET
        ? null
        : command;
  }

  public QuotaResult execute(QuotaCommand command) {
    QuotaResult.Builder result = QuotaResult.newBuilder().setEpoch(group.slotTableEpoch());
    switch (command.getStepCase()) {
      case SET -> ledger.setRules(command.getSet());
      case COUNT -> runScanStep();
      case EVICT -> evict(command.getEvict(), result);
      case STEP_NOT_SET -> throw new IllegalArgumentException("no step");
    }
    return result.build();
  }

  // ---- initial scan ----

  /** Returns the command for the next scan step, or null if all counters are initialized. */
  public byte @Nullable [] nextScanStep() {
    if (nextScan() == null) {
      return null;
    }
    // The leader proposes these commands itself, and backs off if one equals the previous one. The
    // log index makes them differ.
    CountKeys.Builder step = CountKeys.newBuilder().setAfterIndex(state.applied().index());
    return QuotaCommand.newBuilder().setCount(step).build().toByteArray();
  }

  private record PendingScan(QuotaState quota, UsageCounter counter) {}

  /**
   * Returns the next counter to initialize, or null. Counters needed for enforcement come first, so
   * that recounting one quota with a new measure delays no other quota.
   */
  private @Nullable PendingScan nextScan() {
    PendingScan recount = null;
    for (int i = 0; i < ledger.size(); i++) {
      QuotaState quota = ledger.get(i);
      for (UsageCounter counter : quota.counters) {
        if (counter.isComplete()) {
          continue;
        }
        if (quota.isInitializingCounters()) {
          return new PendingScan(quota, counter);
        }
        recount = recount == null ? new PendingScan(quota, counter) : recount;
      }
    }
    return recount;
  }

  private void runScanStep() {
    if (!(nextScan() instanceof PendingScan(QuotaState quota, UsageCounter counter))) {
      return;
    }
    int divisor = group.sweepMode() == SweepMode.PACED ? PACED_DIVISOR : 1;
    int maxKeys = MAX_SCAN_KEYS / divisor;
    // Take the next keys under the quota's prefix from the group's sorted index of key names.
    List<ByteString> names = new ArrayList<>();
    state.scanWithinPrefix(
        KeyCodec.orderedIndexKey(ByteString.copyFrom(Objects.requireNonNull(counter.scanCursor))),
        quota.indexEnd(),
        (key, _) -> names.add(KeyCodec.userKeyOfIndexKey(key)) && names.size() <= maxKeys);
    prefetch.accept(names);
    int next = 0;
    // Count each value's full size, even if this replica read only the record's metadata, because
    // all replicas must stop at the same key.
    for (long bytes = 0;
        next < Math.min(names.size(), maxKeys) && bytes < MAX_SCAN_BYTES / divisor;
        next++) {
      byte[] key = KeyCodec.dataKey(names.get(next));
      DataRecord record = Objects.requireNonNull(records.stored(key));
      // Count the key as if it had just been created, with no previous record.
      ledger.count(quota, counter, key, null, record);
      bytes += record.valueBytes();
    }
    counter.scanCursor = next < names.size() ? names.get(next).toByteArray() : null;
    quota.saveScanPosition(state, counter);
  }

  // ---- eviction ----

  /**
   * Returns the goal's quota if usage exceeds the goal, and null otherwise. A goal is void once the
   * measure or the epoch has changed.
   */
  private @Nullable QuotaState quotaAboveGoal(EvictionGoal goal) {
    QuotaState quota = ledger.findByPrefix(goal.getPrefix());
    return quota != null
            && quota.rule.getEvicts()
            && !quota.isInitializingCounters()
            && goal.getMeasure() == quota.evictableCounter().measure
            && goal.getEpoch() == group.slotTableEpoch()
            && quota.evictableCounter().bytes > Math.max(0, goal.getBytes())
        ? quota
        : null;
  }

  private void evict(Evict evict, QuotaResult.Builder result) {
    QuotaState quota = quotaAboveGoal(evict.getGoal());
    if (quota == null) {
      return;
    }
    for (Victim victim : evict.getVictimsList()) {
      boolean isAboveGoal = quota.evictableCounter().bytes > evict.getGoal().getBytes();
      long revision = isAboveGoal && victim.getKey().startsWith(quota.prefix) ? delete(victim) : 0;
      quota.evictedKeys += revision == 0 ? 0 : 1;
      result.addDeletes(revision);
    }
    quota.saveStatistics(state);
    result.setMore(quota.evictableCounter().bytes > evict.getGoal().getBytes());
  }

  /**
   * Deletes a victim unless it has changed, and returns the revision of the delete, or 0. Removing
   * a TTL counts as a change, so a key that has become persistent since the search is kept.
   */
  private long delete(Victim victim) {
    int slot = Slots.of(victim.getKey());
    if (!group.serves(slot) || records.locks().findLock(slot, victim.getKey()) != null) {
      return 0;
    }
    Delete.Builder delete =
        Delete.newBuilder()
            .setKey(victim.getKey())
            .setCondition(Conditions.changeRevisionIs(victim.getChangeRevision()));
    CommandResult done = writer.execute(Command.newBuilder().setDelete(delete).build(), slot);
    return done.getStatus() == Status.STATUS_OK ? done.getRevision() : 0;
  }

  // ---- queries ----

  /**
   * Executes a quota query, or returns null if the bytes are not a permitted quota query.
   *
   * @param fromNode whether the query comes from a node. Only nodes may search for victims, because
   *     a search changes the key at which the next one starts
   */
  public @Nullable QuotaResult query(byte[] bytes, boolean fromNode, long nowMillis) {
    QuotaQuery query = Messages.parse(QuotaQuery.parser(), bytes);
    if (query == null || !(query.hasUse() || (query.hasFind() && fromNode))) {
      return null;
    }
    QuotaResult.Builder result = QuotaResult.newBuilder().setEpoch(group.slotTableEpoch());
    QuotaState quota = query.hasFind() ? quotaAboveGoal(query.getFind().getGoal()) : null;
    if (query.hasUse()) {
      addUsage(nowMillis, result);
    } else if (quota != null) {
      FindVictims find = query.getFind();
      // Slots that are frozen for a migration are not served, and their usage is left out.
      long excess =
          new ServedSlotsUsage(ledger, group, quota.evictableCounter().measure).bytes(quota)
              - find.getGoal().getBytes();
      if (excess > 0) {
        new VictimSearch(engine, group, records, ledger.accessTimes(), quota, find, excess)
            .run(nowMillis, prefetch, result);
      }
    }
    return result.build();
  }

  private void addUsage(long nowMillis, QuotaResult.Builder result) {
    Map<QuotaMeasure, ServedSlotsUsage> served = new EnumMap<>(QuotaMeasure.class);
    for (QuotaState quota : ledger.all()) {
      QuotaUse.Builder usage =
          result
              .addUsesBuilder()
              .setRule(
                  quota.rule.toBuilder()
                      // The remaining time for which the quota rejects writes.
                      .setFullMillis(Math.max(0, quota.fullUntilMillis - nowMillis)))
              .setCounting(quota.isInitializingCounters())
              .setEvictedKeys(quota.evictedKeys)
              .setRefusedWrites(quota.refusedWrites);
      for (UsageCounter counter : quota.counters) {
        ServedSlotsUsage counts =
            served.computeIfAbsent(
                counter.measure, measure -> new ServedSlotsUsage(ledger, group, measure));
        if (counter.measure == quota.enforcedCounter().measure) {
          usage.setBytes(counts.bytes(quota)).setKeys(counts.keys(quota));
        }
        if (counter.isComplete() && counter.measure == QuotaMeasure.QUOTA_MEASURE_EXACT) {
          usage.setExactBytes(counts.bytes(quota));
        }
        if (counter.isComplete() && counter.measure == QuotaMeasure.QUOTA_MEASURE_VOLATILE) {
          usage.setVolatileBytes(counts.bytes(quota));
        }
      }
    }
    if (ledger.size() > 0) {
      BitSet slots = new BitSet(Slots.COUNT);
      for (int slot = 0; slot < Slots.COUNT; slot++) {
        if (group.serves(slot)) {
          slots.set(slot);
        }
      }
      result.setServedSlots(ByteString.copyFrom(slots.toByteArray()));
    }
  }
}
