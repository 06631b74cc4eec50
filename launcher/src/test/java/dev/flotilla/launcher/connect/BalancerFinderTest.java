package dev.flotilla.launcher.connect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.balancers.BalancerSummary;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class BalancerFinderTest {
  private final CompletableFuture<Boolean> silence = new CompletableFuture<>();

  @AfterEach
  void endProbes() {
    silence.complete(false);
  }

  /**
   * Returns the selected balancer. Each fake address, such as "dead" or "ready", determines its
   * balancer's behavior.
   */
  private String find(String ofFile, String registered) {
    BalancerFinder finder =
        new BalancerFinder(
            () -> balancers(registered),
            address -> address.equals("silent") ? silence.join() : address.equals("ready"),
            address -> !address.startsWith("dead"));
    return finder.find(balancers(ofFile), _ -> true).orElseThrow().http();
  }

  private static List<BalancerSummary> balancers(String addresses) {
    return Stream.of(addresses.split(" "))
        .map(http ->
            new BalancerSummary(http, BalancerSummary.UP, 0, "", http, "", "", "", List.of()))
        .toList();
  }

  @Test
  void aReadyBalancerWinsWithoutWaitingForASilentOne() {
    assertThat(find("dead silent cut-off ready", "dead")).isEqualTo("ready");
  }

  @Test
  void withoutAQuorumAnyBalancerThatAnswersWillDo() {
    assertThat(find("dead unready", "dead")).isEqualTo("unready");
  }

  @Test
  void registeredBalancersComeAfterThoseOfTheFile() {
    assertThat(find("dead", "dead ready")).isEqualTo("ready");
    assertThat(find("cut-off", "cut-off ready")).isEqualTo("ready");
    assertThat(find("dead1 dead2", "dead3")).isEqualTo("dead1");
  }
}
