package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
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

/** Collects the commands that the port runs itself, and enters them into the common table. */
final class LocalCommands {
  /** Runs on the loop, after the connection's earlier commands. It may throw a CommandError. */
  @FunctionalInterface
  interface Waiting {
    CompletableFuture<Reply> run(RedisClient client, List<ByteString> words);
  }

  /** Like {@link Waiting}, for a command that answers at once. */
  @FunctionalInterface
  interface Immediate {
    Reply run(RedisClient client, List<ByteString> words);
  }

  private final CommandTable.Builder table;
  private final Map<CommandSpec, Waiting> byRow = new IdentityHashMap<>();

  LocalCommands(CommandTable.Builder table) {
    this.table = table;
  }

  CommandTable.Builder table() {
    return table;
  }

  /** The parameters are those of {@link CommandTable.Builder#add}. */
  void add(String usage, int arity, String summary, Immediate command, CommandTrait... traits) {
    addWaiting(
        usage,
        arity,
        summary,
        (client, words) -> CompletableFuture.completedFuture(command.run(client, words)),
        traits);
  }

  void addWaiting(
      String usage, int arity, String summary, Waiting command, CommandTrait... traits) {
    CommandTrait[] all = Arrays.copyOf(traits, traits.length + 1, CommandTrait[].class);
    all[traits.length] = CommandTrait.NO_CLUSTER;
    table.add(usage, arity, KeyPositions.NONE, summary, null, all);
    byRow.put(table.last(), command);
  }

  /** Null if the engine runs the command. */
  @Nullable Waiting find(CommandSpec command) {
    return byRow.get(command);
  }
}
