package dev.flotilla.simulation.check;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.proto.kv.v1.GetQuotaUse;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.QuotaQuery;
import dev.flotilla.proto.kv.v1.QuotaResult;
import dev.flotilla.proto.kv.v1.QuotaUse;
import dev.flotilla.proto.kv.v1.SetQuotas;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Checks the invariants of storage quotas in a simulation. A quota limits the bytes stored under a
 * key prefix, and either evicts keys or rejects writes when it is exceeded.
 */
public final class QuotaChecks {
  /** The prefix of the only quota that may evict any of its keys. */
  public static final String CACHE_PREFIX = "cache/";

  /** The prefix of a quota that evicts only keys with a TTL. */
  public static final String MIXED_PREFIX = "mixed/";

  /** The prefix of the keys under {@link #MIXED_PREFIX} that have a TTL. */
  public static final String VOLATILE_PREFIX = MIXED_PREFIX + "volatile/";

  public static final String EVICTION_RULE = "no key outside an evicting quota is evicted";

  private static final byte[] USAGE_QUERY =
      QuotaQuery.newBuilder().setUse(GetQuotaUse.getDefaultInstance()).build().toByteArray();

  private QuotaChecks() {}

  /**
   * Checks the quotas' usage counters against a full scan, and returns whether there are any
   * quotas. Accepts a state machine of any type.
   */
  static boolean requireCorrectUsage(StateMachine machine, String where) {
    StateMachine unwrapped =
        machine instanceof CheckedStateMachine checked ? checked.machine() : machine;
    if (!(unwrapped instanceof KvStateMachine kv) || usagesOf(kv).isEmpty()) {
      return false;
    }
    List<String> mismatches = kv.auditQuotaCounts();
    if (!mismatches.isEmpty()) {
      throw new Violation("a quota's count equals a walk", where + ": " + mismatches.getFirst());
    }
    return true;
  }

  private static List<QuotaUse> usagesOf(StateMachine machine) {
    // queryOwn runs a privileged, node-internal query.
    return Protobufs.parse(QuotaResult.parser(), machine.queryOwn(USAGE_QUERY, 0)).getUsesList();
  }

  /**
   * Checks, in an idle cluster, that every group has computed the usage of every quota, and that
   * each exceeded quota has evicted keys or rejects writes.
   */
  public static void requireEnforced(List<Quota> quotas, Collection<StateMachine> groups) {
    List<List<QuotaUse>> usages = requireCounted(quotas, groups, "at the end");
    for (int i = 0; i < quotas.size(); i++) {
      Quota quota = quotas.get(i);
      int quotaIndex = i;
      List<QuotaUse> groupUsages = usages.stream().map(group -> group.get(quotaIndex)).toList();
      long sum = groupUsages.stream().mapToLong(QuotaUse::getBytes).sum();
      long evictable = quota.getEvicts() ? sum : 0;
      if (quota.getOnlyVolatile()) {
        evictable = groupUsages.stream().mapToLong(QuotaUse::getVolatileBytes).sum();
      }
      // A rule is a group's copy of a quota. Its fullMillis is how long the group rejects writes
      // that add bytes.
      boolean isFull = sum - evictable >= quota.getBytes();
      if ((evictable > 0 && sum > quota.getBytes())
          || groupUsages.stream()
              .anyMatch(usage -> isFull != usage.getRule().getFullMillis() > 0)) {
        throw new Violation(
            "a quota that is exceeded evicts or refuses",
            Protobufs.oneLine(quota)
                + " has "
                + groupUsages.stream().map(Protobufs::oneLine).toList());
      }
    }
  }

  /**
   * Installs the quotas in restored groups, as the control plane would, and checks the usage that
   * the groups compute.
   */
  public static void requireCountedAfterRestore(
      List<Quota> quotas, long revision, Collection<StateMachine> groups) {
    // The exactSizes flag makes a quota also count the Redis stream entries that release 0.5 left
    // out.
    SetQuotas.Builder rules = SetQuotas.newBuilder().setRevision(revision);
    quotas.forEach(quota ->
        rules
            .addRulesBuilder()
            .setPrefix(quota.getPrefix())
            .setExactSizes(quota.getExactSizes())
            .setOnlyVolatile(quota.getOnlyVolatile()));
    for (StateMachine group : groups) {
      applyInternal(group, QuotaCommand.newBuilder().setSet(rules).build().toByteArray());
      // Finish the initial usage scan. wake() returns the next command that the state machine has
      // scheduled for itself.
      while (usagesOf(group).stream().anyMatch(QuotaUse::getCounting)) {
        applyInternal(group, group.wake().orElseThrow().command());
      }
    }
    requireCounted(quotas, groups, "after a restore");
  }

  private static List<List<QuotaUse>> requireCounted(
      List<Quota> quotas, Collection<StateMachine> groups, String where) {
    List<List<QuotaUse>> all = new ArrayList<>();
    for (StateMachine group : groups) {
      requireCorrectUsage(group, where);
      all.add(usagesOf(group));
      List<ByteString> counted =
          all.getLast().stream()
              .filter(usage -> !usage.getCounting())
              .map(usage -> usage.getRule().getPrefix())
              .toList();
      if (!counted.equals(quotas.stream().map(Quota::getPrefix).toList())) {
        throw new Violation(
            "every group counts every quota",
            where + ": " + counted.stream().map(ByteString::toStringUtf8).toList());
      }
    }
    return all;
  }

  private static void applyInternal(StateMachine machine, byte[] command) {
    AppliedPosition last = machine.applied();
    machine.apply(
        List.of(
            new CommittedEntry(
                last.index() + 1,
                last.term(),
                machine.clockMillis(),
                /* fromClients= */ false,
                List.of(command))));
  }
}
