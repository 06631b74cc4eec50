package dev.flotilla.simulation.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.simulation.redis.CountingCluster.Cost;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.aggregator.ArgumentsAccessor;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Bounds what a Redis write costs the whole cluster, so that a new feature cannot raise it
 * unnoticed. The runs are seeded and measure no time. Each bound is about a tenth above the
 * measured value: lower it when writes become cheaper.
 */
final class WriteCostTest {
  /**
   * This seed gives the balancer one event loop. Several would lag at random and blur the counts.
   */
  private static final long SEED = 1;

  private static final int PIPELINE_LENGTH = 16;
  private static final int MIN_OPERATIONS = 64;
  private static final int MIN_OPERATIONS_PER_CONNECTION = 4;
  private static final int FIRST_BOUND_COLUMN = 3;

  /** A whole pipeline or MULTI is one operation. Each has its own keys, so that none conflict. */
  enum Load {
    SET,
    PIPELINE,
    INCR,
    HSET,
    MULTI;

    /** Commands that leave the number of the pass, from 1, in all keys of the operation. */
    List<String> writes(int operation, int pass) {
      String hset = "HSET hash" + operation + " field " + pass;
      return switch (this) {
        case SET, PIPELINE -> strings(operation).map(key -> "SET " + key + " " + pass).toList();
        // A counter that was just incremented is hot, and takes a lane.
        case INCR ->
            List.of((pass == 1 ? "SET counter%d 1" : "INCR counter%d").formatted(operation));
        case HSET -> List.of(hset);
        case MULTI -> List.of("MULTI", "INCR counter" + operation, hset, "EXEC");
      };
    }

    List<String> reads(int operation) {
      String hget = "HGET hash" + operation + " field";
      return switch (this) {
        case SET, PIPELINE -> strings(operation).map(key -> "GET " + key).toList();
        case INCR -> List.of("GET counter" + operation);
        case HSET -> List.of(hget);
        case MULTI -> List.of("GET counter" + operation, hget);
      };
    }

    private Stream<String> strings(int operation) {
      return IntStream.range(0, this == PIPELINE ? PIPELINE_LENGTH : 1)
          .mapToObj(i -> "string" + operation + ":" + i);
    }
  }

  /** The bounds are per operation, in the order of {@link Cost}. */
  @ParameterizedTest(name = "{0}, groups: {1}, connections: {2}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          #        |        |             |     messages    |       log        |     records
          # load   | groups | connections |   peer | client | fsyncs | entries | written | stored
          SET      |      3 |           1 |   4.88 |    2.2 |    3.3 |     1.1 |    13.2 |   10.1
          SET      |      3 |          64 |  0.309 |  0.129 |  0.129 |  0.0649 |    7.03 |   6.87
          PIPELINE |      3 |           1 |   22.7 |   11.2 |   12.5 |    5.34 |     152 |    109
          PIPELINE |      3 |          64 |  0.507 |  0.189 |  0.228 |  0.0902 |     106 |    104
          PIPELINE |     12 |          64 |   1.32 |   1.76 |   0.43 |   0.503 |     110 |    104
          INCR     |      3 |          64 |  0.258 |  0.207 |  0.116 |  0.0517 |    6.96 |   6.85
          HSET     |      3 |           1 |   4.95 |   3.23 |    3.3 |     1.1 |    13.2 |   10.1
          HSET     |      3 |          64 |  0.438 |  0.645 |  0.194 |   0.099 |    7.61 |   7.37
          HSET     |     12 |           1 |   6.02 |   5.81 |    3.3 |     1.1 |    13.2 |   10.5
          MULTI    |      3 |           1 |   10.7 |   6.53 |   7.01 |    2.42 |    36.7 |   16.1
          MULTI    |      3 |          64 |  0.757 |  0.722 |  0.383 |   0.151 |    14.6 |   13.5
          """)
  void writesToExistingKeysStayWithinTheirBounds(
      Load load, int groups, int connections, ArgumentsAccessor row) {
    int operations = Math.max(MIN_OPERATIONS, connections * MIN_OPERATIONS_PER_CONNECTION);
    CountingCluster cluster = new CountingCluster(SEED, groups, connections);
    cluster.run(operations, operation -> load.writes(operation, 1));

    Map<Cost, Long> before = cluster.settleAndCount();
    List<String> replies = cluster.run(operations, operation -> load.writes(operation, 2));
    Map<Cost, Long> after = cluster.settleAndCount();

    assertThat(replies).noneMatch(reply -> reply.startsWith("-"));
    assertThat(cluster.run(operations, load::reads)).containsOnly("2");
    Map<Cost, Double> measured = new EnumMap<>(Cost.class);
    after.forEach(
        (cost, count) -> measured.put(cost, (double) (count - before.get(cost)) / operations));
    measured.forEach((cost, value) ->
        assertThat(value)
            .as(
                "%s of %s, connections: %d; measured %s",
                cost, load, connections, describe(measured))
            .isPositive()
            .isLessThanOrEqualTo(row.getDouble(FIRST_BOUND_COLUMN + cost.ordinal())));
  }

  @ParameterizedTest
  @ValueSource(ints = {10_000, 100_000, 1_000_000})
  void aBitCostsAtMostAPageAtEverySize(int stringBytes) {
    int operations = 16;
    CountingCluster cluster = new CountingCluster(SEED, 3, 1);
    cluster.run(1, _ -> List.of("SET bits " + "x".repeat(stringBytes), "SETBIT bits 7 1"));
    cluster.run(1, _ -> List.of("SETBIT bits 15 1"));
    cluster.settleAndCount();
    long logged = cluster.peerBytes();
    long written = cluster.writtenBytes;

    List<String> replies =
        cluster.run(
            operations, i -> List.of("SETBIT bits " + i * 8 * (stringBytes / operations) + " 1"));
    cluster.settleAndCount();

    assertThat(replies).containsOnly("0");
    assertThat((cluster.peerBytes() - logged) / operations).isBetween(1L, 850L);
    assertThat((cluster.writtenBytes - written) / operations).isBetween(1L, 3L * 17_500);
  }

  @Test
  void directIncrementsReplyAsRedisAndStarveNoTransaction() {
    IncrementRuns.repliesAreThoseOfRedis(SEED);
    IncrementRuns.aTransactionGetsItsTurn(SEED);
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 3})
  void severalEventLoopsSendEachWriteOnce(long seed) {
    SharedQueueRuns.setFromAllLoops(seed);
  }

  /** The first script bounds the commits, Prepares and queries of pipelines that overlap. */
  @Test
  void balancersOnTheSameKeysTakeTurnsInsteadOfAborting() {
    TurnRuns.checkOneRule(1);
  }

  private static String describe(Map<Cost, Double> costs) {
    return costs.entrySet().stream()
        .map(cost -> String.format(Locale.ROOT, "%s=%.3f", cost.getKey(), cost.getValue()))
        .collect(Collectors.joining(", "));
  }
}
