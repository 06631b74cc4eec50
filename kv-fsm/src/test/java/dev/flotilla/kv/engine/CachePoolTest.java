package dev.flotilla.kv.engine;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class CachePoolTest {
  private static final int MIB = 1 << 20;
  private static final int OWN = 16 * MIB;

  private final CachePool pool = new CachePool(3 * OWN);
  private final List<Replica> replicas = Stream.generate(Replica::new).limit(3).toList();

  private enum Load {
    NONE,
    HITS,
    MISSES
  }

  private final class Replica {
    final CachePool.Member share = requireNonNull(pool.join(OWN));
    int bytes = share.open().takeBytes();
    int resizes;

    void run(Load load) {
      share.recordUse(load == Load.NONE ? 10 : 10_000);
      share.recordMiss(load == Load.MISSES ? OWN : 0);
    }

    void resizeIfDue() {
      if (share.isResizeDue()) {
        bytes = share.takeBytes();
        resizes++;
      }
      assertThat(replicas.stream().mapToInt(each -> each.bytes).sum()).isLessThanOrEqualTo(3 * OWN);
    }
  }

  /** Returns the caches' sizes in MiB after the replicas have had these loads. */
  private List<Integer> after(int seconds, Load... loads) {
    for (int second = 0; second < seconds; second++) {
      for (int i = 0; i < loads.length; i++) {
        replicas.get(i).run(loads[i]);
      }
      pool.rebalance();
      for (int pass = 0; pass < replicas.size(); pass++) {
        replicas.forEach(Replica::resizeIfDue);
      }
    }
    return replicas.stream().map(replica -> replica.bytes / MIB).toList();
  }

  @Test
  void aReplicaThatMissesTakesTheMemoryOfIdleOnesUntilTheyNeedIt() {
    assertThat(after(3, Load.MISSES, Load.NONE, Load.NONE)).containsExactly(44, 2, 2);
    assertThat(after(2, Load.HITS, Load.HITS, Load.NONE)).containsExactly(30, 16, 2);
    assertThat(after(2, Load.MISSES, Load.HITS, Load.HITS)).containsExactly(16, 16, 16);
  }

  @Test
  void nothingMovesWhileAllFitOrAllAreBusy() {
    after(10, Load.HITS, Load.NONE, Load.NONE);
    after(2, Load.HITS, Load.HITS, Load.HITS);
    after(10, Load.MISSES, Load.MISSES, Load.MISSES);

    assertThat(replicas).allMatch(replica -> replica.resizes == 0);
  }

  @Test
  void anEvenLoadThatIsHardlyBusyMovesNothing() {
    for (int second = 0; second < 20; second++) {
      for (int i = 0; i < 3; i++) {
        replicas.get(i).share.recordUse(i == 0 ? 1_100 : 900);
        replicas.get(i).share.recordMiss(OWN);
      }
      after(1);
    }

    assertThat(replicas).allMatch(replica -> replica.resizes == 0);
  }

  @Test
  void anEvenLoadThatBeginsAfterAPauseMovesNothing() {
    for (int load = 0; load < 3; load++) {
      after(5, Load.MISSES, Load.HITS, Load.HITS);
      after(40, Load.NONE, Load.NONE, Load.NONE);
    }

    assertThat(replicas).allMatch(replica -> replica.resizes == 0);
  }

  @Test
  void anEvenLoadThatReachesOneReplicaASecondEarlierMovesNothing() {
    after(5, Load.NONE, Load.NONE, Load.NONE);
    after(1, Load.MISSES, Load.NONE, Load.NONE);
    after(5, Load.MISSES, Load.MISSES, Load.MISSES);

    assertThat(replicas).allMatch(replica -> replica.resizes == 0);
  }

  @Test
  void nothingMovesOnceTheLoadHasEnded() {
    after(3, Load.MISSES, Load.NONE, Load.NONE);
    assertThat(after(2, Load.HITS, Load.HITS, Load.HITS)).containsExactly(16, 16, 16);

    assertThat(after(60, Load.NONE, Load.NONE, Load.NONE)).containsExactly(16, 16, 16);
  }

  @Test
  void anIdleBorrowerKeepsItsCacheUntilAnotherMisses() {
    after(3, Load.MISSES, Load.NONE, Load.NONE);
    assertThat(after(10, Load.NONE, Load.NONE, Load.NONE)).containsExactly(44, 2, 2);
    assertThat(after(2, Load.NONE, Load.MISSES, Load.NONE)).containsExactly(2, 44, 2);
  }

  @Test
  void burstsOfALenderDoNotKeepEmptyingTheBorrower() {
    for (int burst = 0; burst < 6; burst++) {
      after(8, Load.MISSES, Load.NONE, Load.HITS);
      after(2, Load.MISSES, Load.HITS, Load.HITS);
    }
    assertThat(replicas.getFirst().resizes).isLessThanOrEqualTo(4);
  }

  @Test
  void aLaterReplicaGetsTheRangeOfADeletedOneOnceThatHasClosed() {
    CachePool.Member deleted = replicas.get(1).share;
    assertThat(pool.join(MIB)).isNull();

    deleted.leave();
    assertThat(pool.vacantBytes()).isEqualTo(OWN);
    assertThat(pool.join(MIB)).isNull();

    deleted.giveBack();
    assertThat(pool.join(OWN + 1)).isNull();
    assertThat(pool.join(OWN)).isNotNull();
    assertThat(pool.vacantBytes()).isZero();
  }

  @Test
  void aLoanAllocatesNothing() {
    CachePool.Member borrower = replicas.getFirst().share;
    CacheMemory before = borrower.memory(OWN);

    after(3, Load.MISSES, Load.NONE, Load.NONE);

    CacheMemory after = borrower.memory(44 * MIB);
    assertThat(after.capacity).isGreaterThan(2 * before.capacity);
    assertThat(after.records == before.records && after.index == before.index).isTrue();
  }

  @Test
  void aSecondEngineOfOneReplicaGetsOtherMemory() {
    CachePool.Member share = replicas.getFirst().share;
    CacheShare second = share.open();

    assertThat(second.memory(second.takeBytes()).records == share.memory(OWN).records).isFalse();
  }

  @Test
  void aBorrowerThatClosesGivesItsLoanBack() {
    after(3, Load.MISSES, Load.NONE, Load.NONE);
    replicas.getFirst().share.giveBack();
    replicas.getFirst().bytes = 0;

    assertThat(after(2, Load.NONE, Load.HITS, Load.HITS)).containsExactly(0, 16, 16);
  }

  @Test
  void theCachesNeverExceedTheirMemoryInWhateverOrderTheyResize() {
    SplittableRandom random = new SplittableRandom(1);
    List<Load> loads = new ArrayList<>(List.of(Load.values()));
    for (int second = 0; second < 5_000; second++) {
      if (random.nextInt(10) == 0) {
        loads.set(random.nextInt(3), Load.values()[random.nextInt(3)]);
      }
      for (int i = 0; i < 3; i++) {
        replicas.get(i).run(loads.get(i));
      }
      pool.rebalance();
      replicas.get(random.nextInt(3)).resizeIfDue();
    }
    assertThat(replicas).allMatch(replica -> replica.resizes > 10);
  }
}
