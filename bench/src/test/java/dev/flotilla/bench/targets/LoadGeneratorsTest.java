package dev.flotilla.bench.targets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.bench.client.Reading;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/**
 * A {@link Reading} lists operations per second, seconds, lead-in seconds, p50, p99 and failures.
 * The second argument of {@code H2load.parse} is the minimum size of a successful response.
 */
final class LoadGeneratorsTest {
  private static final String H2LOAD =
      """
      finished in 500.00ms, 1800.00 req/s, 1.20MB/s
      requests: 1000 total, 1000 started, 1000 done, 900 succeeded, 100 failed, 0 errored, 0 timeout
      status codes: 900 2xx, 0 3xx, 0 4xx, 100 5xx
      traffic: 97.66KB (100000) total, 4.88KB (5000) headers (space savings 95.00%), 87.89KB (90000) data
      """;

  @Test
  void h2loadsRateCountsSuccessesOnly() throws IOException {
    assertThat(H2load.parse(H2LOAD, 100)).isEqualTo(new Reading(1_800, 0.5, 0, 0, 0, 100));
  }

  @Test
  void answersWithoutABodyAreFailures() throws IOException {
    assertThat(H2load.parse(H2LOAD, 200)).isEqualTo(new Reading(900, 0.5, 0, 0, 0, 550));
  }

  @Test
  void wrksReadsMustFindTheirKeys() throws IOException {
    assertThat(Wrk.parse("Requests/sec: 505\nresult 1000 2.000 1.500 9.000 10 0\n"))
        .isEqualTo(new Reading(500, 2, 0, 1.5, 9, 10));
    assertThatThrownBy(() -> Wrk.parse("result 1000 2.000 1.500 9.000 0 3\n"))
        .hasMessageContaining("3 reads have not found");
    assertThatThrownBy(() -> Wrk.parse("unable to connect"))
        .hasMessageContaining("unable to connect");
  }
}
