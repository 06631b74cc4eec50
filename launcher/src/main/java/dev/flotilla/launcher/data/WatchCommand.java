package dev.flotilla.launcher.data;

import dev.flotilla.client.Change;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Watch;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla watch}, which prints the changes to the keys with a prefix, in either
 * the etcd keyspace or the sharded keyspace.
 */
@Command(
    name = "watch",
    description = {
      "Prints each change of the keys that begin with a prefix, until Ctrl-C.",
      "It watches the etcd keyspace; with --sharded, the keys of flotilla set and the HTTP API.",
      "A change to a Redis collection shows its type in place of put, and no value."
    },
    footer = {
      "  flotilla watch services/",
      "  flotilla watch --sharded session/                 the keys of flotilla set",
      "  flotilla watch services/ --from 4711 -o json      from a revision on"
    })
public final class WatchCommand implements Callable<Integer> {
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);

  private static final String WATCHING_ETCD =
      "Watching the etcd keyspace. For the keys of flotilla set and the HTTP API, add --sharded.";
  private static final String WATCHING_SHARDED =
      "Watching the sharded keyspace. For the keys of etcd's clients and for locks, leave out --sharded.";

  @Mixin private ClientOptions options = new ClientOptions();

  @Option(names = "--sharded", description = "Watches the keys of flotilla set and the HTTP API.")
  private boolean sharded;

  @Option(
      names = "--from",
      paramLabel = "REV",
      description = "The first revision to print. Default: the next one.")
  private @Nullable Long from;

  @Option(
      names = "--count",
      paramLabel = "N",
      description = "Exits after N changes. Default: runs until Ctrl-C.")
  private long count;

  @Parameters(
      paramLabel = "PREFIX",
      arity = "0..1",
      description = "The key prefix. Default: all keys.")
  private String prefix = "";

  private final Terminal terminal;

  public WatchCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (count < 0 || (from != null && from < 0)) {
      throw CommandFailure.usage("--count and --from must not be negative.", "");
    }
    if (sharded && from != null) {
      throw CommandFailure.usage(
          "Sharded keys have no common revision to start from.", "Leave out --from.");
    }
    try (FlotillaClient client = options.connect()) {
      Function<Duration, List<Change>> next = openWatch(client);
      PatternHint.print(prefix, terminal, options);
      terminal.printErr(sharded ? WATCHING_SHARDED : WATCHING_ETCD);
      for (long printed = 0; count == 0 || printed < count; ) {
        List<Change> changes = nextOrWarn(next);
        long toPrint = count == 0 ? changes.size() : Math.min(count - printed, changes.size());
        changes.stream().limit(toPrint).forEach(this::print);
        printed += toPrint;
        if (terminal.out().checkError()) {
          break; // Standard output is closed.
        }
      }
    } catch (NotAppliedException e) {
      // In the interactive shell, Ctrl-C interrupts the thread and is the normal end of a watch.
      if (!Thread.currentThread().isInterrupted()) {
        throw e;
      }
    }
    return ExitCode.DONE;
  }

  /** A watch that has fallen behind continues without a gap when the cluster is back. */
  private List<Change> nextOrWarn(Function<Duration, List<Change>> next) {
    try {
      return next.apply(POLL_TIMEOUT);
    } catch (NotAppliedException e) {
      if (e.reason() != Outcome.Reason.UNAVAILABLE || Thread.currentThread().isInterrupted()) {
        throw e;
      }
      terminal.printErr("warning: The watch may be behind the cluster. It keeps trying.");
      return List.of();
    }
  }

  private Function<Duration, List<Change>> openWatch(FlotillaClient client) {
    if (sharded) {
      return client.watch(prefix)::next;
    }
    Watch watch =
        from == null ? client.keyspace().watch(prefix) : client.keyspace().watch(prefix, from);
    return watch::next;
  }

  private void print(Change change) {
    switch (change) {
      case Change.Put put when !put.entry().type().equals("string") ->
          options.print(
              terminal,
              Json.object("revision", put.revision(), "key", put.key(), "type", put.entry().type()),
              OneLine.printable(put.revision() + " " + put.entry().type() + " " + put.key()));
      case Change.Put put -> {
        String value = put.entry().text();
        options.print(
            terminal,
            Json.object("revision", put.revision(), "key", put.key(), "value", value),
            OneLine.printable(put.revision() + " put " + put.key() + " " + value));
      }
      case Change.Deleted deleted ->
          options.print(
              terminal,
              Json.object("revision", deleted.revision(), "key", deleted.key(), "deleted", true),
              OneLine.printable(deleted.revision() + " delete " + deleted.key()));
    }
  }
}
