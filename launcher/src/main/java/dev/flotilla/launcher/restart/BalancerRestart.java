package dev.flotilla.launcher.restart;

import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Restarts the running balancers one at a time, and aborts if one does not become ready. */
final class BalancerRestart {
  private static final String BALANCER_PLACEHOLDER = "{balancer}";
  private static final String HOST_PLACEHOLDER = "{host}";

  /** The access to the balancers and to the shell, which tests replace. */
  interface Environment {
    List<BalancerSummary> balancers();

    boolean isReady(BalancerSummary balancer);

    void run(String command) throws InterruptedException;
  }

  private final String template;
  private final Environment environment;
  private final Poller poller;
  private final Terminal terminal;
  private final RestartOptions options;

  BalancerRestart(
      String template,
      Environment environment,
      Poller poller,
      Terminal terminal,
      RestartOptions options) {
    this.template = template;
    this.environment = environment;
    this.poller = poller;
    this.terminal = terminal;
    this.options = options;
  }

  /**
   * Returns the running balancers in restart order. Balancers that Redis Sentinel clients are
   * directed to as masters come last. Their clients then fail over to a balancer that has already
   * been restarted, and need not fail over again.
   *
   * @throws CommandFailure if a restart would leave the clients without a balancer
   */
  List<BalancerSummary> restartOrder() {
    List<BalancerSummary> all = environment.balancers();
    all.stream()
        .filter(each -> !each.running())
        .forEach(each ->
            terminal.printErr(
                "warning: the balancer %s is %s, and is not restarted"
                    .formatted(each.name(), each.state())));
    List<BalancerSummary> running =
        all.stream()
            .filter(BalancerSummary::running)
            .sorted(Comparator.comparingInt(each -> each.masters().size()))
            .toList();
    if (running.isEmpty() || (running.size() == 1 && !options.allowDowntime)) {
      throw CommandFailure.noQuorum(
          running.isEmpty()
              ? "No balancer is known to run."
              : "Only one balancer is known to run, so its clients would have none.",
          "Nothing was restarted. See flotilla balancers"
              + (running.isEmpty() ? "." : ", or add --allow-downtime."));
    }
    if (running.stream().map(this::commandFor).distinct().count() < running.size()) {
      throw CommandFailure.usage(
          "The command of --balancers is the same for several balancers.",
          "Nothing was restarted. Tell them apart with {balancer} or {host}.");
    }
    return running;
  }

  String commandFor(BalancerSummary balancer) {
    String host = HostPort.parse(balancer.http()).map(HostPort::host).orElse("");
    return OperatorShell.substitute(
        OperatorShell.substitute(template, BALANCER_PLACEHOLDER, balancer.name()),
        HOST_PLACEHOLDER,
        host);
  }

  void run(List<BalancerSummary> order) throws InterruptedException {
    for (BalancerSummary balancer : order) {
      String name = balancer.name();
      terminal.setInterruptNotice(
          "No further balancer is restarted, but "
              + name
              + " may be down; see flotilla balancers.");
      await(
          () ->
              options.allowDowntime
                  || order.stream()
                      .anyMatch(other -> !other.equals(balancer) && environment.isReady(other)),
          "No other balancer is ready to take the clients of " + name + ".");
      long startedMillis =
          find(name).filter(current -> current.sinceMillis() != 0).orElse(balancer).sinceMillis();
      if (startedMillis == 0) {
        terminal.printErr(
            "warning: "
                + name
                + " is not registered, so only the command's end shows that it has restarted");
      }
      terminal.progress("restarting the balancer " + name);
      environment.run(commandFor(balancer));
      // An unregistered balancer has no start time, so only its readiness is checked.
      await(
          () ->
              find(name)
                  .filter(current ->
                      current.running()
                          && (startedMillis == 0
                              || (current.sinceMillis() != 0
                                  && current.sinceMillis() != startedMillis)))
                  .filter(environment::isReady)
                  .isPresent(),
          "The balancer " + name + " has not restarted and become ready.");
      terminal.line("The balancer " + name + " is restarted.");
    }
  }

  private Optional<BalancerSummary> find(String name) {
    return environment.balancers().stream().filter(each -> each.name().equals(name)).findFirst();
  }

  private void await(BooleanSupplier condition, String timeoutMessage) throws InterruptedException {
    if (!poller.until(condition, options.timeout, RestartSteps.POLL_MILLIS)) {
      throw CommandFailure.noQuorum(
          timeoutMessage, "No further balancer is restarted. See flotilla balancers.");
    }
  }
}
