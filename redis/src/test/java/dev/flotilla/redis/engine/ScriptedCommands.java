package dev.flotilla.redis.engine;

import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.RUNS_SCRIPT;
import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.array;
import static dev.flotilla.redis.resp.Reply.bulk;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.resp.InlineCommand;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Commands that use the engine as scripts do, without Lua. */
final class ScriptedCommands {
  private ScriptedCommands() {}

  static RedisFixture fixture() {
    CommandTable.Builder table = RedisCommands.builder();
    // Calls the command in each argument, and returns all replies.
    add(table, "CALLS", (context, arguments) -> calls(context, arguments, false));
    add(table, "CALLS_RO", (context, arguments) -> calls(context, arguments, true));
    // Takes each value as the next key, and returns the first key that is absent.
    add(
        table,
        "FOLLOW",
        (context, arguments) -> {
          ByteString key = arguments.get(1);
          for (Item item = context.get(key); item != null; item = context.get(key)) {
            key = item.value();
          }
          return bulk(key);
        });
    // FILL prefix keys bytes
    add(
        table,
        "FILL",
        (context, arguments) -> {
          ByteString value =
              ByteString.copyFrom(new byte[(int) Arguments.integer(arguments.get(3))]);
          for (int i = 0; i < Arguments.integer(arguments.get(2)); i++) {
            context.put(arguments.get(1).concat(Integers.format(i)), KeyType.STRING, value, 0);
          }
          return OK;
        });
    add(
        table,
        "BUG",
        (context, arguments) -> {
          context.put(arguments.get(1), KeyType.STRING, ByteString.EMPTY, 0);
          throw new IllegalStateException("a bug that the test has put here");
        });
    table.define("OWN", "For the connection to run.").arity(-1).runsInSession(SessionAction.NONE);
    return new RedisFixture(table.build());
  }

  private static void add(CommandTable.Builder table, String name, CommandHandler handler) {
    table.define(name, "A test.").arity(-2).traits(NOSCRIPT, RUNS_SCRIPT).runs(handler);
  }

  private static Reply calls(CommandContext context, List<ByteString> arguments, boolean readOnly) {
    List<Reply> replies = new ArrayList<>();
    for (ByteString line : arguments.subList(1, arguments.size())) {
      replies.add(context.call(Objects.requireNonNull(InlineCommand.split(line)), readOnly));
    }
    return array(replies);
  }

  /** The text of an error. */
  static String textOf(Reply reply) {
    assertThat(reply).isInstanceOf(Reply.Failure.class);
    return ((Reply.Failure) reply).text().toStringUtf8();
  }
}
