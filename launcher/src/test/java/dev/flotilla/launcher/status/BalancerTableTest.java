package dev.flotilla.launcher.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.balancers.BalancerSummary;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The status warns of addresses that Sentinel clients cannot fail over to. */
final class BalancerTableTest {
  /** Parses a description: the state, then the HTTP, Redis and optional Sentinel addresses. */
  private static BalancerSummary balancer(String name, String description) {
    String[] words = (description + " ").split(" ", -1);
    return new BalancerSummary(name, words[0], 0, "", words[1], "", words[2], words[3], List.of());
  }

  private static List<String> warnings(String first, String second) {
    return BalancerTable.summary(List.of(balancer("b1", first), balancer("b2", second)))
        .lines()
        .skip(1)
        .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          up b:1 a:2 b:3         | b1, b2 advertise the same address, a:2,
          up b:1 b:2 a:3         | b1, b2 advertise the same address, a:3,
          up b:1 127.0.0.1:2 b:3 | cannot reach 127.0.0.1:2 (b2);
          up b:1 localhost:2 b:3 | cannot reach localhost:2 (b2);
          up b:1 b:2 [::1]:3     | cannot reach [::1]:3 (b2);
          """)
  void aSharedOrLoopbackAddressIsNamed(String second, String warning) {
    assertThat(warnings("up a:1 a:2 a:3", second)).singleElement().asString().contains(warning);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          up a:1 a:2 a:3                      | up b:1 b:2 b:3
          up a:1 a:2 a:3                      | stopped a:1 a:2 a:3
          up a:1 localhost:2                  | up b:1 localhost:2
          up a:1 localhost:2 localhost:3      | up localhost:4 localhost:5 localhost:6
          up f.db.svc.cluster.local:1 r:2 r:3 | up f.db.svc.cluster.local:1 r:2 r:3
          """)
  void addressesThatWorkCauseNoWarning(String first, String second) {
    assertThat(warnings(first, second)).isEmpty();
  }
}
