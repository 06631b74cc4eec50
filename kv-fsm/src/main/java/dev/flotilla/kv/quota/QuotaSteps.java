package dev.flotilla.kv.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.kv.state.ReplicatedState;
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
import dev.flotilla.proto.operation.Conditions;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Executes a group's commands and queries for storage quotas on key prefixes (quota.proto): setting
 * the rules, counting existing keys, evicting keys and reporting usage. A quota has one usage
 * counter for each measure (way of counting sizes) that it needs, and each counter is initialized
 * by an incremental scan.
 */
public final class QuotaSteps {
  /**
   * The maximum number of keys per scan step. Each key costs a read, so a step delays clients about
   * as long as a write batch does.
   */
  private static final int WALK_KEYS = 256;

  private static final int WALK_BYTES = 4 << 20;

  /**
   * Executes a write in the same way as a client's write. The key must be served by this group and
   * not be locked.
   */
  public interface Writer {
    CommandResult execute(Command write, int slot);
  }

  private final KvEngine engine;
  private final ReplicatedState state;
  private final QuotaGroup group;
  private final QuotaLedger ledger;
  private final RecordStore records;
  private final Writer writer;

  public QuotaSteps(
      KvEngine engine,
      ReplicatedState state,
      QuotaGroup group,
      QuotaLedger ledger,
      RecordStore records,
      Writer writer) {
    this.engine = engine;
    this.state = state;
    this.group = group;
    this.ledger = ledger;
    this.records = records;
    this.writer = writer;
  }

  /**
   * Parses a quota command, or returns null if the bytes are not a command that this version knows.
   */
  public static @Nullable QuotaCommand parse(byte[] bytes) {
    QuotaCommand command = Messages.parse(QuotaCommand.parser(), bytes);
    return command == null || command.getStepCase() == QuotaCommand.StepCase.STEP_NOT_SET
        ? null
        : command;
  }

  public QuotaResult execute(QuotaCommand command) {
    QuotaResult.Builder result = QuotaResult.newBuilder().setEpoch(group.epoch());
    switch (command.getStepCase()) {
      case SET -> ledger.set(command.getSet());
      case COUNT -> walk();
      case EVICT -> evict(command.getEvict(), result);
      case STEP_NOT_SET -> throw new IllegalArgumentException("no step");
    }
    return result.build();
  }

  // ---- initial scan ----

  /** Returns the command for the next scan step, or null if all counters are initialized. */
  public byte @Nullable [] nextWalkStep() {
    if (nextWalk() == null) {
      return null;
    }
    CountKeys.Builder step = CountKeys.newBuilder().setAfterIndex(state.applied().index());
    return QuotaCommand.newBuilder().setCount(step).build().toByteArray();
  }

  private record Walk(CountedQuota quota, Tally tally) {}

  /**
   * Returns the next counter to initialize, or null. Counters needed for enforcement come first, so
   * that recounting one quota with a new measure delays no other quota.
   */
  private @Nullable Walk nextWalk() {
    Walk recount = null;
    for (int i = 0; i < ledger.size(); i++) {
      CountedQuota quota = ledger.get(i);
      for (Tally tally : quota.tallies) {
        if (tally.isComplete()) {
          continue;
        }
        if (quota.isCounting()) {
          return new Walk(quota, tally);
        }
        recount = recount == null ? new Walk(quota, tally) : recount;
      }
    }
    return recount;
  }

  private void walk() {
    if (!(nextWalk() instanceof Walk(CountedQuota quota, Tally tally))) {
      return;
    }
    List<ByteString> names = new ArrayList<>();
    state.scanArea(
        KeyCodec.ordered(ByteString.copyFrom(Objects.requireNonNull(tally.uncounted))),
        quota.indexEnd(),
        (key, _) -> names.add(KeyCodec.orderedKey(key)) && names.size() <= WALK_KEYS);
    int next = 0;
    // The byte limit includes large values that did not have to be loaded, because all replicas
    // must stop at the same key.
    for (long bytes = 0; next < Math.min(names.size(), WALK_KEYS) && bytes < WALK_BYTES; next++) {
      byte[] key = KeyCodec.data(names.get(next));
      DataRecord record = Objects.requireNonNull(records.data(key));
      ledger.count(quota, tally, key, null, record);
      bytes += record.valueBytes();
    }
    tally.uncounted = next < names.size() ? names.get(next).toByteArray() : null;
    quota.saveWalk(state, tally);
  }

  // ---- eviction ----

  /**
   * Returns the goal's quota if the goal is still valid and usage exceeds it, and null otherwise.
   */
  private @Nullable CountedQuota above(EvictionGoal goal) {
    CountedQuota quota = ledger.named(goal.getPrefix());
    return quota != null
            && quota.rule.getEvicts()
            && !quota.isCounting()
            && goal.getMeasure() == quota.evictable().measure
            && goal.getEpoch() == group.epoch()
            && quota.evictable().bytes > Math.max(0, goal.getBytes())
        ? quota
        : null;
  }

  private void evict(Evict evict, QuotaResult.Builder result) {
    CountedQuota quota = above(evict.getGoal());
    if (quota == null) {
      return;
    }
    for (Victim victim : evict.getVictimsList()) {
      boolean isWanted = quota.evictable().bytes > evict.getGoal().getBytes();
      long revision = isWanted && victim.getKey().startsWith(quota.prefix) ? delete(victim) : 0;
      quota.evictedKeys += revision == 0 ? 0 : 1;
      result.addDeletes(revision);
    }
    quota.saveProgress(state);
    result.setMore(quota.evictable().bytes > evict.getGoal().getBytes());
  }

  /**
   * Deletes a victim unless it has changed, and returns the revision of the delete, or 0 if the key
   * remains. Removing a TTL counts as a change, so a key that has become persistent since the
   * search is kept.
   */
  private long delete(Victim victim) {
    int slot = Slots.of(victim.getKey());
    if (!group.serves(slot) || records.locks().on(slot, victim.getKey()) != null) {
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
   * @param isOwn whether the query comes from a node. Only nodes may search for victims, because a
   *     search advances the eviction cursor
   */
  public @Nullable QuotaResult answer(byte[] bytes, boolean isOwn, long nowMillis) {
    QuotaQuery query = Messages.parse(QuotaQuery.parser(), bytes);
    if (query == null || !(query.hasUse() || (query.hasFind() && isOwn))) {
      return null;
    }
    QuotaResult.Builder result = QuotaResult.newBuilder().setEpoch(group.epoch());
    CountedQuota quota = query.hasFind() ? above(query.getFind().getGoal()) : null;
    if (query.hasUse()) {
      addUses(nowMillis, result);
    } else if (quota != null) {
      FindVictims find = query.getFind();
      long excess =
          new ServedCounts(ledger, group, quota.evictable().measure).bytes(quota)
              - find.getGoal().getBytes();
      if (excess > 0) {
        new VictimSearch(engine, group, records, ledger.uses(), quota, find, excess)
            .run(nowMillis, result);
      }
    }
    return result.build();
  }

  private void addUses(long nowMillis, QuotaResult.Builder result) {
    Map<QuotaMeasure, ServedCounts> served = new EnumMap<>(QuotaMeasure.class);
    for (CountedQuota quota : ledger.all()) {
      QuotaUse.Builder use =
          result
              .addUsesBuilder()
              .setRule(
                  quota.rule.toBuilder()
                      .setFullMillis(Math.max(0, quota.fullUntilMillis - nowMillis)))
              .setCounting(quota.isCounting())
              .setEvictedKeys(quota.evictedKeys)
              .setRefusedWrites(quota.refusedWrites);
      for (Tally tally : quota.tallies) {
        ServedCounts counts =
            served.computeIfAbsent(
                tally.measure, measure -> new ServedCounts(ledger, group, measure));
        if (tally.measure == quota.enforced().measure) {
          use.setBytes(counts.bytes(quota)).setKeys(counts.keys(quota));
        }
        if (tally.isComplete() && tally.measure == QuotaMeasure.QUOTA_MEASURE_EXACT) {
          use.setExactBytes(counts.bytes(quota));
        }
        if (tally.isComplete() && tally.measure == QuotaMeasure.QUOTA_MEASURE_VOLATILE) {
          use.setVolatileBytes(counts.bytes(quota));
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
