package dev.flotilla.balancer.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.resp.Reply;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class CommandLatenciesTest {
  @Test
  void theHistogramIsCumulativeWithInclusiveUpperBounds() {
    CommandLatencies latencies = new CommandLatencies();
    LongStream.of(0, 1_000, 1_001, 8_000, 8_001, Long.MAX_VALUE).forEach(latencies::record);
    List<Reply> counts =
        LongStream.of(1, 2, 2, 3, 8, 4, 16, 5, 1L << 31, 6).mapToObj(Reply::integer).toList();
    Statistics statistics = new Statistics();
    latencies.addTo(statistics, "get ");
    assertThat(CommandLatencies.reply(statistics, "get "))
        .isEqualTo(
            Reply.map(
                List.of(
                    Reply.bulk("calls"),
                    Reply.integer(6),
                    Reply.bulk("histogram_usec"),
                    Reply.map(counts))));
  }
}
