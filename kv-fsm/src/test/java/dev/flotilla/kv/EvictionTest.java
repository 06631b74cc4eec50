package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.QuotaOrders.evict;
import static dev.flotilla.kv.QuotaOrders.evictDownTo;
import static dev.flotilla.kv.QuotaOrders.find;
import static dev.flotilla.kv.QuotaOrders.goal;
import static dev.flotilla.kv.QuotaOrders.use;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.EvictionGoal;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Victim;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EvictionTest {
  /** The size of each key plus value that {@link #fill} writes. */
  private static final int BYTES = 20;

  private final KvReplica replica = KvReplica.owningAll();

  @BeforeEach
  void setQuotas() {
    QuotaOrders.set(replica, QuotaOrders.evicting("c/"));
  }

  @AfterEach
  void close() {
    replica.close();
  }

  private static List<String> names(String family, int count) {
    return IntStream.range(0, count).mapToObj(i -> "c/" + family + (1_000 + i)).toList();
  }

  private void fill(List<String> names) {
    replica.applyEntry(
        names.stream()
            .map(name -> put(name, "v".repeat(BYTES - name.length())))
            .toArray(Command[]::new));
  }

  private long present(KvReplica in, List<String> names) {
    return names.stream().filter(name -> in.get(name).getStatus() == Status.STATUS_OK).count();
  }

  @Test
  void keysThatWereReadStayEvenIfTheyAreNeighbours() {
    List<String> hot = names("a", 1_000);
    List<String> cold = names("b", 1_000);
    fill(hot);
    fill(cold);
    hot.subList(0, 500).forEach(replica::get);
    hot.subList(500, 1_000).forEach(name -> replica.query(TxnSteps.snapshot(TxnSteps.read(name))));

    evictDownTo(replica, "c/", 1_500 * BYTES);

    assertThat(present(replica, hot)).isEqualTo(1_000);
    assertThat(present(replica, cold)).isEqualTo(500);
    assertThat(use(replica).getEvictedKeys()).isEqualTo(500);
  }

  @Test
  void watchersCanTellAnEvictionFromADelete() throws InvalidProtocolBufferException {
    fill(names("a", 10));
    evictDownTo(replica, "c/", 5 * BYTES);
    fill(List.of("c/deleted"));
    replica.applyEntry(Commands.delete("c/deleted"));

    ReadEvents.Builder removals =
        ReadEvents.newBuilder().setRevision(1).setKnowsTypes(true).setOnlyRemovals(true);
    byte[] page =
        replica.machine.query(Query.newBuilder().setEvents(removals).build().toByteArray(), 0);

    assertThat(QueryResult.parseFrom(page).getEvents().getEventsList())
        .extracting(Event::getEvicted)
        .containsExactly(true, true, true, true, true, false);
  }

  @Test
  void aRestartedLeaderBeginsWithTheOrderOfWrites() {
    List<String> all = new ArrayList<>(names("{t}", 1_000));
    Collections.shuffle(all, new Random(1));
    fill(all);
    KvReplica restarted = new KvReplica(replica.engine, KvOptions.unassigned());

    evictDownTo(restarted, "c/", 900 * BYTES);

    assertThat(present(restarted, all.subList(500, 1_000))).isEqualTo(500);
    assertThat(use(restarted).getKeys()).isEqualTo(900);
  }

  @Test
  void anEvictionIsADeleteOfTheWholeKey() {
    replica.apply(TxnSteps.txn(TypedSteps.create("c/h", "root", TypedSteps.contents(3, "part"))));

    evictDownTo(replica, "c/", 0);

    assertThat(TxnSteps.events(replica)).containsExactly("c/h deleted");
    replica.tickAfter(1);
    assertThat(TypedSteps.storedParts(replica)).isZero();
  }

  @Test
  void aKeyStaysIfItHasChangedOrIsLockedOrLiesOutside() {
    fill(names("k", 4));
    long outside = replica.apply(put("d", "v")).getRevision();
    EvictionGoal goal = goal(replica, "c/", 0);
    List<Victim> victims = new ArrayList<>(find(replica, goal, true).getVictimsList());
    victims.add(Victim.newBuilder().setKey(Commands.utf8("d")).setChangeRevision(outside).build());
    replica.apply(put("c/k1000", "new"));
    replica.apply(Commands.touch("c/k1001", 60_000, Commands.ALWAYS, false));
    replica.apply(TxnSteps.prepare(TxnSteps.attempt(1, "x"), TxnSteps.read("c/k1002")));

    evict(replica, goal, victims);

    assertThat(TxnSteps.events(replica)).containsExactly("c/k1003 deleted");
  }

  @Test
  void theSearchPassesOldKeysThatAreLocked() {
    List<String> all = names("k", 40);
    fill(all);
    replica.apply(
        TxnSteps.prepare(
            TxnSteps.attempt(1, "x"),
            all.subList(0, 20).stream().map(TxnSteps::read).toArray(Command[]::new)));

    evictDownTo(replica, "c/", 38 * BYTES);

    assertThat(use(replica).getKeys()).isEqualTo(38);
    evictDownTo(replica, "c/", 0);
    assertThat(use(replica).getKeys()).isEqualTo(20);
  }

  @Test
  void evictionStopsAtItsGoalAndIgnoresObsoleteGoals() {
    fill(names("k", 10));
    List<Victim> all = find(replica, goal(replica, "c/", 0), true).getVictimsList();
    EvictionGoal goal = goal(replica, "c/", 8 * BYTES);

    evict(replica, goal, all);
    evict(replica, goal, all);
    evict(replica, goal.toBuilder().setBytes(0).setEpoch(7).build(), all);
    QuotaOrders.set(replica, QuotaOrders.counting("c/"));
    evict(replica, goal(replica, "c/", 0), all);

    assertThat(use(replica).getKeys()).isEqualTo(8);
  }

  @Test
  void nothingIsEvictedBeforeItIsCounted() {
    QuotaOrders.set(replica);
    fill(names("k", 300));
    QuotaOrders.begin(replica, 100, QuotaOrders.evicting("c/"));
    QuotaOrders.walkStep(replica);

    assertThat(find(replica, goal(replica, "c/", 0), true).getVictimsList()).isEmpty();
  }

  @Test
  void aKeyLargerThanTheExcessIsEvictedOnlyWhenRoundingUp() {
    fill(names("k", 1));
    EvictionGoal goal = goal(replica, "c/", BYTES - 1);

    assertThat(find(replica, goal, false).getVictimsList()).isEmpty();
    assertThat(find(replica, goal, true).getVictimsList()).hasSize(1);
  }

  @Test
  void aClientCannotSearch() {
    fill(names("k", 1));
    byte[] search = QuotaOrders.search(goal(replica, "c/", 0), true).toByteArray();

    assertThat(replica.queryBytes(search).getStatus()).isEqualTo(Status.STATUS_INVALID);
  }

  private void fillVolatile(List<String> names) {
    replica.applyEntry(
        names.stream()
            .map(name -> Commands.putFor(name, "v".repeat(BYTES - name.length()), 60_000))
            .toArray(Command[]::new));
  }

  @Test
  void aVolatilePolicyEvictsTheColdKeysWithATtlAmongManyWithout() {
    QuotaOrders.set(replica, QuotaOrders.evictingVolatile("c/"));
    List<String> persistent = names("a", 5_000);
    List<String> hot = names("b", 100);
    List<String> cold = names("c", 100);
    fill(persistent);
    fillVolatile(hot);
    fillVolatile(cold);
    hot.forEach(replica::get);

    evictDownTo(replica, "c/", 150 * BYTES);
    assertThat(List.of(present(replica, hot), present(replica, cold))).containsExactly(100L, 50L);

    KvReplica restarted = new KvReplica(replica.engine, KvOptions.unassigned());
    evictDownTo(restarted, "c/", 0);
    assertThat(present(restarted, persistent)).isEqualTo(5_000).isEqualTo(use(restarted).getKeys());
  }

  @Test
  void aVolatileSearchEndsIfItsOnlyCandidateIsLocked() {
    QuotaOrders.set(replica, QuotaOrders.evictingVolatile("c/"));
    fill(names("a", 1_000));
    fillVolatile(List.of("c/locked"));
    replica.apply(TxnSteps.prepare(TxnSteps.attempt(1, "x"), TxnSteps.read("c/locked")));

    EvictionGoal goal = goal(replica, "c/", 0);
    assertThat(IntStream.range(0, 10).mapToObj(_ -> find(replica, goal, true).getMore()))
        .contains(false);
  }

  @Test
  void aVictimThatHasLostItsTtlStays() {
    QuotaOrders.set(replica, QuotaOrders.evictingVolatile("c/"));
    fillVolatile(names("k", 2));
    EvictionGoal goal = goal(replica, "c/", 0);
    List<Victim> victims = find(replica, goal, true).getVictimsList();
    replica.apply(Commands.touch("c/k1000", 0, Commands.ALWAYS, false));

    evict(replica, goal, victims);

    assertThat(TxnSteps.events(replica)).containsExactly("c/k1001 deleted");
  }

  @Test
  void aLateEvictionIsIgnoredAfterTheQuotaSwitchesToExactSizes() {
    fill(names("k", 10));
    EvictionGoal goal = goal(replica, "c/", 0);
    List<Victim> victims = find(replica, goal, true).getVictimsList();
    QuotaOrders.set(replica, QuotaOrders.exact(QuotaOrders.evicting("c/")));

    evict(replica, goal, victims);

    assertThat(use(replica).getKeys()).isEqualTo(10);
  }

  @Test
  void noKeyIsEvictedForTheBytesOfAFrozenSlot() {
    fill(names("{t}", 10));
    fill(names("{u}", 10));
    try (KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT)) {
      MoveSteps move = new MoveSteps(replica, target, 2);
      move.copyPage();
      move.seal();

      evictDownTo(replica, "c/", 9 * BYTES);

      assertThat(use(replica).getKeys()).isEqualTo(9);
    }
  }
}
