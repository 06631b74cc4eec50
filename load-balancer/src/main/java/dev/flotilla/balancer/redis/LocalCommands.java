package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandDefinition;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.CommandTrait;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.resp.Reply;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Registers the local Redis commands, such as CLIENT and INFO, in the shared command table. Local
 * commands run on the connection's event loop instead of in the engine that executes data commands.
 */
final class LocalCommands {
  /**
   * A handler that runs on the connection's event loop after the connection's earlier commands. It
   * may throw a {@code CommandError}.
   */
  @FunctionalInterface
  interface AsyncHandler {
    CompletableFuture<Reply> run(RedisClient client, List<ByteString> args);
  }

  /** A handler like {@link AsyncHandler} that returns its reply synchronously. */
  @FunctionalInterface
  interface SyncHandler {
    Reply run(RedisClient client, List<ByteString> args);
  }

  private final CommandTable.Builder table;
  private final Map<CommandSpec, AsyncHandler> handlers = new IdentityHashMap<>();

  LocalCommands(CommandTable.Builder table) {
    this.table = table;
  }

  CommandTable.Builder table() {
    return table;
  }

  /** Begins a local command, as {@link CommandTable.Builder#define} begins any other. */
  Definition define(String usage, String summary) {
    return new Definition(table.define(usage, summary).traits(CommandFlag.RUNS_LOCALLY));
  }

  /** A {@link CommandDefinition} that ends with a local handler. */
  final class Definition {
    private final CommandDefinition command;

    private Definition(CommandDefinition command) {
      this.command = command;
    }

    Definition traits(CommandTrait... traits) {
      command.traits(traits);
      return this;
    }

    Definition arity(int arity) {
      command.arity(arity);
      return this;
    }

    void runs(SyncHandler handler) {
      runsAsync((client, args) -> CompletableFuture.completedFuture(handler.run(client, args)));
    }

    void runsAsync(AsyncHandler handler) {
      handlers.put(command.runsInSession(SessionAction.NONE), handler);
    }
  }

  /** Returns the command's handler, or null if it is not a local command. */
  @Nullable AsyncHandler find(CommandSpec command) {
    return handlers.get(command);
  }
}
