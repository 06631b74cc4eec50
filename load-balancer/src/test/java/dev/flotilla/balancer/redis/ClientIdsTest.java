package dev.flotilla.balancer.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ClientIdsTest {
  @Test
  void idsRiseAndNeverCollideHoweverManyConnectionsComeAndWhateverTheRandomStart() {
    AtomicLong revision = new AtomicLong(3_000_000_000L);
    List<ClientIds> balancers = List.of(new ClientIds(), new ClientIds());
    balancers.forEach(ids -> ids.startAtRandom(new Random(1)));
    long[][] given = new long[2][(int) (2.5 * ClientIds.BLOCK_SIZE)];

    for (int i = 0; i < given[0].length; i++) {
      for (int balancer = 0; balancer < 2; balancer++) {
        ClientIds ids = balancers.get(balancer);
        if (i % 10_000 == 0) {
          ids.refill(() -> CompletableFuture.completedFuture(revision.incrementAndGet()));
        }
        given[balancer][i] = ids.next();
      }
    }

    assertThat(IntStream.range(1, given[0].length).allMatch(i -> given[0][i] > given[0][i - 1]))
        .isTrue();
    assertThat(Arrays.stream(given[1]).noneMatch(id -> Arrays.binarySearch(given[0], id) >= 0))
        .isTrue();
    assertThat(given[1][given[1].length - 1]).isLessThan(1L << 53);
  }

  @Test
  void aConnectionDoesNotWaitForABlock() {
    ClientIds ids = new ClientIds();
    CompletableFuture<Long> number = new CompletableFuture<>();
    ids.refill(() -> number);
    assertThat(ids.next()).isEqualTo(1);

    number.completeExceptionally(new IllegalStateException("no leader"));
    assertThat(ids.next()).isEqualTo(2);
    ids.refill(() -> CompletableFuture.completedFuture(7L));

    assertThat(ids.next()).isGreaterThan(1L << 46);
  }
}
