package dev.flotilla.kv.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class CachePoolTest {
  private static final int MIB = 1 << 20;
  private static final int OWN = 16 * MIB;

  private final CachePool pool = new CachePool();
  private final List<Replica> replicas = Stream.generate(Replica::new).limit(3).toList();

  private enum Load {
    NONE,
    HITS,
    MISSES
  }

  private final class Replica {
    final CachePool.Member share = pool.join(OWN);
    int bytes = share.takeBytes();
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
      replicas.forEach(Replica::resizeIfDue);
      replicas.forEach(Replica::resizeIfDue);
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
  void anIdleBorrowerReturnsTheMemoryOfDeletedLenders() {
    after(3, Load.MISSES, Load.NONE, Load.NONE);
    replicas.subList(1, 3).forEach(lender -> lender.share.leave());

    assertThat(after(1).getFirst()).isEqualTo(16);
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
