package dev.flotilla.memory;

import static dev.flotilla.memory.Account.LARGE;
import static dev.flotilla.memory.Account.OPERATIONS;
import static dev.flotilla.memory.Account.REQUESTS;
import static dev.flotilla.memory.MemoryPlan.HEADROOM_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.memory.MemoryPool.Reservation;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ReserveTest {
  private static final long MIB = 1 << 20;
  private static final int SEEDS = 300;
  private static final int REQUESTS_PER_RUN = 60;
  private static final MemoryPlan PLAN = MemoryPlan.SMALLEST;

  private final MemoryPool pool = new MemoryPool(PLAN);

  private Reserve.Claim claim(Object request) {
    return pool.reserve().newClaim(request, pool.open(LARGE));
  }

  @Test
  void requestsGetTheReserveInOrderAndKeepItUntilTheirLastClaimEnds() {
    List<Reserve.Claim> claims = Stream.of("a", "b", "c", "a", "d").map(this::claim).toList();
    assertThat(claims)
        .map(Reserve.Claim::tryAcquire)
        .containsExactly(true, false, false, true, false);

    claims.get(0).leave();
    claims.get(1).close();
    assertThat(claims.get(2).isHeld()).isFalse();
    claims.get(3).leave();

    assertThat(claims)
        .map(Reserve.Claim::tryAcquire)
        .containsExactly(false, false, true, false, false);
  }

  @Test
  void onlyARequestThatHoldsMemoryTakesTheReserve() {
    Reservation partial = pool.open(REQUESTS, "app");
    partial.resize(PLAN.callerLimit(REQUESTS));

    CompletableFuture<Boolean> fresh = claim("fresh").grow(pool.open(REQUESTS, "app"), MIB, 0, MIB);
    assertThat(fresh).isNotDone();

    assertThat(claim("partial").grow(partial, 40 * MIB, 0, 40 * MIB)).isCompletedWithValue(true);
    assertThat(fresh).isCompletedWithValue(true);
  }

  @Test
  void aWaiterLeavesTheQueueWhenItsShareHasRoom() {
    assertThat(claim("slow").tryAcquire()).isTrue();
    Reservation other = pool.open(REQUESTS, "app");
    Reservation partial = pool.open(REQUESTS, "app");
    partial.resize(MIB);
    other.resize(other.available());
    CompletableFuture<Boolean> grown = claim("partial").grow(partial, 2 * MIB, 0, 2 * MIB);
    assertThat(grown).isNotDone();

    other.close();

    assertThat(grown).isCompletedWithValue(true);
    assertThat(pool.reserve().requests()).isOne();
  }

  @Test
  void aSmallRequestThatEndsWakesAWaiterIfThePoolWasFull() {
    MemoryPool.Meter meter = pool.new Meter();
    assertThat(meter.tryAdd(MIB, 0)).isTrue();
    Reservation commands = pool.open(Account.COMMANDS);
    commands.resize(commands.available());
    CompletableFuture<Boolean> waiting = pool.open(REQUESTS).add(MIB);
    assertThat(waiting).isNotDone();

    meter.release(MIB);

    assertThat(waiting).isCompletedWithValue(true);
  }

  @Test
  void aFullPoolStillAdmitsSmallRequestsOfACallerThatHoldsLittle() {
    pool.open(LARGE).resize(PLAN.poolBytes());
    MemoryPool.Meter meter = pool.new Meter();

    long admitted = Stream.generate(() -> meter.tryAdd(4 << 10, 0)).takeWhile(fits -> fits).count();

    assertThat(admitted).isEqualTo(32);
    assertThat(pool.usedBytes(OPERATIONS)).isEqualTo(admitted * (4 << 10));
  }

  @Test
  void randomRequestsAllFinishWithinThePool() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Run run = new Run(seed, /* hasReserve= */ true);
      assertThat(run.unfinished).as("seed %d", seed).isZero();
      assertThat(run.peakBytes).as("seed %d", seed).isLessThanOrEqualTo(PLAN.poolBytes());
      assertThat(run.usedBytes() + run.pool.reserve().requests()).as("seed %d", seed).isZero();
    }
  }

  @Test
  void withoutTheReserveRequestsThatEachFitTheirShareDeadlock() {
    assertThat(LongStream.range(0, 20)).anyMatch(seed -> new Run(seed, false).unfinished > 0);
  }

  /** Requests that grow in random steps and in a random order. No wait has a timeout. */
  private static final class Run {
    final MemoryPool pool = new MemoryPool(PLAN);
    final List<Runnable> steps = new ArrayList<>();
    final SplittableRandom random;
    final boolean hasReserve;
    int unfinished = REQUESTS_PER_RUN;
    long peakBytes;

    Run(long seed, boolean hasReserve) {
      this.random = new SplittableRandom(seed);
      this.hasReserve = hasReserve;
      for (int i = 0; i < REQUESTS_PER_RUN; i++) {
        Reservation share = pool.open(REQUESTS, "caller " + random.nextInt(4));
        Reserve.Claim claim = pool.reserve().newClaim(i, pool.open(LARGE));
        long max = hasReserve && random.nextInt(4) == 0 ? PLAN.heapBytes() / 3 : 8 * MIB;
        long size = random.nextLong(1, max);
        steps.add(() -> grow(share, claim, 0, size));
        steps.add(this::runCommand);
      }
      while (!steps.isEmpty()) {
        steps.remove(random.nextInt(steps.size())).run();
        peakBytes = Math.max(peakBytes, usedBytes());
      }
    }

    long usedBytes() {
      return Stream.of(Account.values()).mapToLong(pool::usedBytes).sum();
    }

    void runCommand() {
      Reservation command = pool.open(Account.COMMANDS);
      var _ = command.tryAdd(random.nextLong(32 * MIB));
      steps.add(command::close);
    }

    void grow(Reservation share, Reserve.Claim claim, long held, long size) {
      if (held == size) {
        claim.close();
        share.close();
        unfinished--;
        return;
      }
      long next = Math.min(size, held + 1 + random.nextLong(size / 4 + 1));
      CompletableFuture<Boolean> grown =
          hasReserve
              ? claim.grow(share, 2 * next, HEADROOM_BYTES, next)
              : share.growTo(2 * next, HEADROOM_BYTES);
      if (hasReserve && random.nextInt(50) == 0) {
        steps.add(() -> grown.complete(false)); // the client gives up
      }
      var _ =
          grown.thenAccept(fits -> steps.add(() -> grow(share, claim, fits ? next : size, size)));
    }
  }
}
