package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.utf8;

import dev.flotilla.common.operation.QuotaRules;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Evict;
import dev.flotilla.proto.kv.v1.EvictionGoal;
import dev.flotilla.proto.kv.v1.FindVictims;
import dev.flotilla.proto.kv.v1.GetQuotaUse;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.QuotaQuery;
import dev.flotilla.proto.kv.v1.QuotaResult;
import dev.flotilla.proto.kv.v1.QuotaRule;
import dev.flotilla.proto.kv.v1.QuotaUse;
import dev.flotilla.proto.kv.v1.SetQuotas;
import dev.flotilla.proto.kv.v1.Victim;
import java.util.List;
import java.util.Objects;
import org.assertj.core.api.Assertions;

/** Builds and sends quota commands and queries, as the control plane does. */
final class QuotaOrders {
  private QuotaOrders() {}

  static QuotaRule counting(String prefix) {
    return QuotaRule.newBuilder().setPrefix(utf8(prefix)).build();
  }

  static QuotaRule full(String prefix) {
    return counting(prefix).toBuilder().setFullMillis(10_000).build();
  }

  static QuotaRule evicting(String prefix) {
    return counting(prefix).toBuilder().setEvicts(true).build();
  }

  static QuotaRule exact(QuotaRule rule) {
    return rule.toBuilder().setExactSizes(true).build();
  }

  static QuotaRule evictingVolatile(String prefix) {
    return exact(evicting(prefix)).toBuilder().setOnlyVolatile(true).build();
  }

  static QuotaResult send(KvReplica replica, QuotaCommand.Builder step) {
    return parse(replica.applyRaw(false, step.build().toByteArray()).getFirst());
  }

  /** Sets the rules, and runs the scans that count their usage to completion. */
  static void set(KvReplica replica, QuotaRule... rules) {
    begin(replica, replica.machine.applied().index(), rules);
    finishWalks(replica);
  }

  static void begin(KvReplica replica, long revision, QuotaRule... rules) {
    SetQuotas.Builder set = SetQuotas.newBuilder().setRevision(revision);
    send(replica, QuotaCommand.newBuilder().setSet(set.addAllRules(List.of(rules))));
  }

  static void finishWalks(KvReplica replica) {
    while (uses(replica).stream().anyMatch(QuotaUse::getCounting)) {
      walkStep(replica);
    }
  }

  static void walkStep(KvReplica replica) {
    replica.applyRaw(false, replica.machine.wake().orElseThrow().command());
  }

  static List<QuotaUse> uses(KvReplica replica) {
    QuotaQuery query = QuotaQuery.newBuilder().setUse(GetQuotaUse.getDefaultInstance()).build();
    return parse(replica.machine.query(query.toByteArray(), 0)).getUsesList();
  }

  /** Returns the usage of the replica's only quota. */
  static QuotaUse use(KvReplica replica) {
    List<QuotaUse> uses = uses(replica);
    Assertions.assertThat(uses).hasSize(1);
    return uses.getFirst();
  }

  static EvictionGoal goal(KvReplica replica, String prefix, long bytes) {
    long epoch = replica.machine.stats().epoch();
    return EvictionGoal.newBuilder()
        .setPrefix(utf8(prefix))
        .setBytes(bytes)
        .setEpoch(epoch)
        .setMeasure(QuotaRules.evictableMeasure(use(replica).getRule()))
        .build();
  }

  static QuotaQuery search(EvictionGoal goal, boolean roundsUp) {
    return QuotaQuery.newBuilder()
        .setFind(FindVictims.newBuilder().setGoal(goal).setMaxKeys(256).setRoundsUp(roundsUp))
        .build();
  }

  static QuotaResult find(KvReplica replica, EvictionGoal goal, boolean roundsUp) {
    return parse(replica.machine.queryOwn(search(goal, roundsUp).toByteArray(), 0));
  }

  static QuotaResult evict(KvReplica replica, EvictionGoal goal, List<Victim> victims) {
    Evict.Builder evict = Evict.newBuilder().setGoal(goal).addAllVictims(victims);
    return send(replica, QuotaCommand.newBuilder().setEvict(evict));
  }

  static void evictDownTo(KvReplica replica, String prefix, long bytes) {
    EvictionGoal goal = goal(replica, prefix, bytes);
    QuotaResult result;
    do {
      result = find(replica, goal, true);
      if (result.getVictimsCount() > 0) {
        result = evict(replica, goal, result.getVictimsList());
      }
    } while (result.getMore());
  }

  private static QuotaResult parse(byte[] bytes) {
    return Objects.requireNonNull(Messages.parse(QuotaResult.parser(), bytes));
  }
}
