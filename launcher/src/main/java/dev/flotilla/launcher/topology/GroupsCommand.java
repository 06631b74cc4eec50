package dev.flotilla.launcher.topology;

import dev.flotilla.control.operations.NewGroup;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.TopologyApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ChangeFlags;
import dev.flotilla.launcher.status.ChangeDisplay;
import dev.flotilla.launcher.status.GroupTable;
import dev.flotilla.launcher.terminal.Terminal;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla groups}, which lists, adds, removes and reweights Raft groups, and
 * follows the resulting slot migrations.
 */
@Command(
    name = "groups",
    description = {
      "Lists, adds and removes groups while the cluster keeps serving.",
      "A change moves slots until each group has its share, and shows its progress. Ctrl-C stops",
      "only the display. A change may be repeated, or reversed halfway."
    },
    commandListHeading = "%nTo change them:%n",
    footer = {
      "  flotilla groups add g4 --dry-run     shows what would move",
      "  flotilla groups add g4               takes a share of the keys from each other group",
      "  flotilla groups weight g4 2          doubles its share",
      "  flotilla groups remove g2            moves its keys to the others"
    })
public final class GroupsCommand implements Callable<Integer> {
  @Mixin private ClientOptions options = new ClientOptions();

  private final Terminal terminal;

  public GroupsCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    return list(options);
  }

  @Command(name = "list", description = "The same as flotilla groups.")
  int list(@Mixin ClientOptions options) {
    Overview overview = new TopologyApi(options.client()).overview();
    options.print(terminal, overview, GroupTable.text(terminal, overview));
    return ExitCode.DONE;
  }

  @Command(name = "add", description = "Adds a group, or cancels its removal.")
  int add(
      @Mixin ClientOptions options,
      @Mixin ChangeFlags flags,
      @Parameters(paramLabel = "NAME", description = "The new group's name.") String name,
      @Option(
              names = "--weight",
              paramLabel = "N",
              description =
                  "The group's share of the keys relative to others, from 1 to 100. Default: 1.")
          @Nullable Integer weight,
      @Option(
              names = "--nodes",
              paramLabel = "NODE",
              split = ",",
              description =
                  "The group's members. Default: the least loaded nodes, in different zones.")
          @Nullable List<String> nodes,
      @Option(
              names = "--kind",
              paramLabel = "KIND",
              defaultValue = "kv",
              description = "kv: a share of the sharded keys. mvcc: a keyspace for etcd's clients.")
          String kind)
      throws InterruptedException {
    if (weight != null && weight == 0) {
      throw CommandFailure.usage("A weight is from 1 to 100.", "");
    }
    NewGroup group =
        new NewGroup(
            name,
            kind,
            Objects.requireNonNullElse(weight, 0),
            Objects.requireNonNullElse(nodes, List.of()));
    TopologyApi api = new TopologyApi(options.client());
    return new ChangeDisplay(terminal, api)
        .show(
            api.addGroup(group, flags.options()),
            flags,
            options,
            ChangeDisplay::isRebalanced,
            overview -> find(overview, name).isPresent());
  }

  @Command(name = "remove", description = "Moves a group's keys to the others, and deletes it.")
  int remove(
      @Mixin ClientOptions options,
      @Mixin ChangeFlags flags,
      @Parameters(paramLabel = "NAME", description = "The group's name.") String name,
      @Option(
              names = "--delete-data",
              description = "Needed for a group of the kind mvcc, whose keys cannot move.")
          boolean deleteData)
      throws InterruptedException {
    TopologyApi api = new TopologyApi(options.client());
    return new ChangeDisplay(terminal, api)
        .show(
            api.removeGroup(name, deleteData, flags.options()),
            flags,
            options,
            overview -> find(overview, name).filter(it -> it.state().equals("draining")).isEmpty(),
            overview -> find(overview, name).isEmpty());
  }

  @Command(name = "weight", description = "Changes a group's share of the keys.")
  int weight(
      @Mixin ClientOptions options,
      @Mixin ChangeFlags flags,
      @Parameters(paramLabel = "NAME", description = "The group's name.") String name,
      @Parameters(paramLabel = "N", description = "The new weight, from 1 to 100.") int weight)
      throws InterruptedException {
    TopologyApi api = new TopologyApi(options.client());
    return new ChangeDisplay(terminal, api)
        .show(
            api.setWeight(name, weight, flags.options()),
            flags,
            options,
            ChangeDisplay::isRebalanced,
            overview -> find(overview, name).filter(it -> it.weight() == weight).isPresent());
  }

  private static Optional<Overview.Group> find(Overview overview, String name) {
    return overview.groups().stream().filter(group -> group.name().equals(name)).findFirst();
  }
}
