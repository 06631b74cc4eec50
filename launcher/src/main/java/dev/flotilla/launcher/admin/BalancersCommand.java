package dev.flotilla.launcher.admin;

import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.TopologyApi;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.status.BalancerTable;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Implements {@code flotilla balancers}, which lists balancers and deregisters stopped ones. */
@Command(
    name = "balancers",
    description = {
      "Lists the balancers with their addresses and Sentinel master names.",
      "A balancer registers itself when it starts: see flotilla balancer --help."
    },
    commandListHeading = "%nTo change them:%n",
    footer = {
      "  flotilla balancers",
      "  flotilla balancers remove b3     unregisters a decommissioned balancer"
    })
public final class BalancersCommand implements Callable<Integer> {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);

  @Mixin private ClientOptions options = new ClientOptions();
  private final Terminal terminal;

  public BalancersCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    return list(options);
  }

  @Command(name = "list", description = "The same as flotilla balancers.")
  int list(@Mixin ClientOptions options) {
    List<BalancerSummary> balancers = fetch(options);
    options.print(
        terminal, Map.of("balancers", balancers), BalancerTable.text(balancers, terminal));
    return ExitCode.DONE;
  }

  /** Lists the balancers, through the nodes if possible, which works with all balancers down. */
  private static List<BalancerSummary> fetch(ClientOptions options) {
    if (options.cluster().balancer().isPresent() || options.token() != null) {
      return ClusterCommands.readList(
          options.client().get("/api/status"), "balancers", BalancerSummary.class);
    }
    ClusterConfig config = options.cluster().config();
    try (ClusterConnection cluster =
            new ClusterConnection(
                config,
                STATUS_TIMEOUT,
                /* stateHash= */ false,
                ProcessCredentials.observer(config));
        ClusterViewFetcher views = new ClusterViewFetcher(cluster, STATUS_TIMEOUT)) {
      return views.fetch().balancers();
    }
  }

  @Command(
      name = "remove",
      description = "Unregisters a balancer that no longer runs. It registers again if it starts.")
  int remove(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "NAME", description = "The balancer's name.") String name) {
    JsonNode result = new TopologyApi(options.client()).removeBalancer(name);
    options.print(terminal, result, result.path("summary").asString(""));
    return ExitCode.DONE;
  }
}
