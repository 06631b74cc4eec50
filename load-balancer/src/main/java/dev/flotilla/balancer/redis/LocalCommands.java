package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.CommandTrait;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.resp.Reply;
import java.util.Arrays;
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

  /** Registers a synchronous command. See {@link CommandTable.Builder#add} for the parameters. */
  void add(String usage, int arity, String summary, SyncHandler command, CommandTrait... traits) {
    addAsync(
        usage,
        arity,
        summary,
        (client, args) -> CompletableFuture.completedFuture(command.run(client, args)),
        traits);
  }

  void addAsync(
      String usage, int arity, String summary, AsyncHandler command, CommandTrait... traits) {
    CommandTrait[] all = Arrays.copyOf(traits, traits.length + 1, CommandTrait[].class);
    // The balancer answers a local command even if the cluster is overloaded.
    all[traits.length] = CommandFlag.RUNS_LOCALLY;
    table.add(usage, arity, KeyPositions.NONE, summary, null, all);
    handlers.put(table.last(), command);
  }

  /** Returns the command's handler, or null if it is not a local command. */
  @Nullable AsyncHandler find(CommandSpec command) {
    return handlers.get(command);
  }
}
