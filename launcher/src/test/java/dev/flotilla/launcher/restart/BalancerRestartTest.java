package dev.flotilla.launcher.restart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.commands.CommandRun;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class BalancerRestartTest implements BalancerRestart.Environment {
  private final Map<String, Long> startedMillis =
      new TreeMap<>(Map.of("b1", 1L, "b2", 1L, "b3", 1L));
  private final List<String> commands = new ArrayList<>();
  private final RestartOptions options = new RestartOptions();
  private long nowMillis = 10_000;

  @Override
  public List<BalancerSummary> balancers() {
    return startedMillis.keySet().stream()
        .map(name ->
            new BalancerSummary(
                name,
                BalancerSummary.UP,
                startedMillis.get(name),
                "",
                "db:80",
                "",
                "",
                "",
                name.equals("b1") ? List.of("m") : List.of()))
        .toList();
  }

  @Override
  public boolean isReady(BalancerSummary balancer) {
    return nowMillis - startedMillis.get(balancer.name()) > 5_000;
  }

  /** A command that is just a balancer's name restarts it. */
  @Override
  public void run(String command) {
    assertThat(balancers()).allMatch(this::isReady);
    commands.add(command);
    startedMillis.replace(command, nowMillis);
  }

  private void restart(String template) throws InterruptedException {
    Poller poller = new Poller(() -> nowMillis * 1_000_000, millis -> nowMillis += millis);
    BalancerRestart restart =
        new BalancerRestart(template, this, poller, new CommandRun().terminal, options);
    restart.run(restart.restartOrder());
  }

  @Test
  void eachWaitsForThePreviousAndTheMasterComesLast() throws InterruptedException {
    restart("{balancer}");
    assertThat(commands).containsExactly("b2", "b3", "b1");
  }

  @Test
  void aCommandWithoutEffectEndsTheRestart() {
    assertThatThrownBy(() -> restart("echo {balancer}"))
        .hasMessageContaining("b2 has not restarted");
    assertThat(commands).hasSize(1);
  }

  @Test
  void downtimeNeedsConsent() throws InterruptedException {
    assertThatThrownBy(() -> restart("{host}")).hasMessageContaining("the same for several");
    startedMillis.keySet().retainAll(List.of("b1"));
    assertThatThrownBy(() -> restart("{balancer}")).hasMessageContaining("Only one balancer");
    options.allowDowntime = true;
    restart("{balancer}");
    assertThat(commands).containsExactly("b1");
  }
}
