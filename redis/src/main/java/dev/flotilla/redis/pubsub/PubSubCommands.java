package dev.flotilla.redis.pubsub;

import static dev.flotilla.redis.command.CommandFlag.BARRIER;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.MAY_WRITE;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.PUBSUB;
import static dev.flotilla.redis.command.CommandFlag.RUNS_WHILE_SUBSCRIBED;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Glob;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisLimit;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Redis's pub/sub commands. Those registered without a handler are executed by the connection's
 * {@link Subscriber}. PUBLISH is {@code MAY_WRITE}, because it writes to the {@link MessageLog}.
 */
public final class PubSubCommands {
  public static final String NO_PERMISSION =
      "NOPERM this user has no permissions to access one of the channels used as arguments";

  private PubSubCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.PUBSUB);
    api.define(
            "PUBLISH channel message",
            "Sends a message to a channel's subscribers at all balancers.")
        .traits(PUBSUB, LOADING, STALE, FAST, MAY_WRITE, SessionAction.PUBLISH)
        .runs((context, arguments) -> publish(context, arguments, /* isSharded= */ false));
    api.define("SUBSCRIBE channel [channel ...]", "Receives the messages of channels.")
        .traits(PUBSUB, NOSCRIPT, LOADING, STALE, BARRIER, RUNS_WHILE_SUBSCRIBED)
        .runsInSession(SessionAction.SUBSCRIBE);
    api.define(
            "PSUBSCRIBE pattern [pattern ...]",
            "Receives the messages of the channels that match patterns.")
        .traits(PUBSUB, NOSCRIPT, LOADING, STALE, BARRIER, RUNS_WHILE_SUBSCRIBED)
        .runsInSession(SessionAction.SUBSCRIBE_TO_PATTERNS);
    api.define("UNSUBSCRIBE [channel [channel ...]]", "Ends subscriptions to channels.")
        .traits(PUBSUB, NOSCRIPT, LOADING, STALE, BARRIER, RUNS_WHILE_SUBSCRIBED)
        .runsInSession(SessionAction.UNSUBSCRIBE);
    api.define("PUNSUBSCRIBE [pattern [pattern ...]]", "Ends subscriptions to patterns.")
        .traits(PUBSUB, NOSCRIPT, LOADING, STALE, BARRIER, RUNS_WHILE_SUBSCRIBED)
        .runsInSession(SessionAction.UNSUBSCRIBE_FROM_PATTERNS);
    api.define(
            "SPUBLISH shardchannel message",
            "Sends a message to a sharded channel's subscribers at all balancers.")
        .keys(KeyPositions.ShardedChannels.ONE)
        .traits(PUBSUB, LOADING, STALE, FAST, MAY_WRITE, SessionAction.PUBLISH)
        .runs((context, arguments) -> publish(context, arguments, /* isSharded= */ true));
    api.define(
            "SSUBSCRIBE shardchannel [shardchannel ...]",
            "Receives the messages of sharded channels.")
        .keys(KeyPositions.ShardedChannels.ALL)
        .traits(PUBSUB, NOSCRIPT, LOADING, STALE, BARRIER, RUNS_WHILE_SUBSCRIBED)
        .runsInSession(SessionAction.SUBSCRIBE_TO_SHARDED);
    api.define(
            "SUNSUBSCRIBE [shardchannel [shardchannel ...]]",
            "Ends subscriptions to sharded channels.")
        .keys(KeyPositions.ShardedChannels.ALL)
        .traits(PUBSUB, NOSCRIPT, LOADING, STALE, BARRIER, RUNS_WHILE_SUBSCRIBED)
        .runsInSession(SessionAction.UNSUBSCRIBE_FROM_SHARDED);
    api.container("PUBSUB", "Describes subscriptions.");
    api.define(
            "PUBSUB|SHARDCHANNELS [pattern]",
            "Lists the sharded channels that have subscribers at any balancer.")
        .traits(PUBSUB, LOADING, STALE, SessionAction.COUNT_SUBSCRIBERS)
        .runs((context, arguments) ->
            channels(context, arguments, context.channels().shardedNames()));
    api.define(
            "PUBSUB|SHARDNUMSUB [shardchannel [shardchannel ...]]",
            "Counts the subscribers of sharded channels at all balancers.")
        .traits(PUBSUB, LOADING, STALE, SessionAction.COUNT_SUBSCRIBERS)
        .runs((context, arguments) -> numsub(context, arguments, /* isSharded= */ true));
    api.define(
            "PUBSUB|CHANNELS [pattern]",
            "Lists the channels that have subscribers at any balancer.")
        .traits(PUBSUB, LOADING, STALE, SessionAction.COUNT_SUBSCRIBERS)
        .runs((context, arguments) -> channels(context, arguments, context.channels().names()));
    api.define(
            "PUBSUB|NUMSUB [channel [channel ...]]",
            "Counts the subscribers of channels at all balancers.")
        .traits(PUBSUB, LOADING, STALE, SessionAction.COUNT_SUBSCRIBERS)
        .runs((context, arguments) -> numsub(context, arguments, /* isSharded= */ false));
    api.define("PUBSUB|NUMPAT", "Counts the different patterns at all balancers.")
        .traits(PUBSUB, LOADING, STALE, SessionAction.COUNT_SUBSCRIBERS)
        .runs((context, _) -> Reply.integer(context.channels().patterns()));
  }

  /**
   * Returns the reply that a subscribed RESP2 client gets instead of the command's usual reply,
   * which it could not distinguish from a message. Returns null if the command runs as usual.
   */
  public static @Nullable Reply replyWhileSubscribed(
      CommandSpec command, List<ByteString> arguments) {
    String name = command.name();
    if (command.has(RUNS_WHILE_SUBSCRIBED)) {
      return null;
    }
    if (command.sessionHandling() != SessionAction.PING) {
      return Reply.error(
          "ERR Can't execute '"
              + name
              + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this"
              + " context");
    }
    if (arguments.size() > 2) {
      return Errors.arity(name).reply();
    }
    return Reply.array(
        Reply.bulk("pong"),
        arguments.size() == 2 ? Reply.bulk(arguments.get(1)) : Reply.EMPTY_BULK);
  }

  private static Reply publish(
      CommandContext context, List<ByteString> arguments, boolean isSharded) {
    if (arguments.get(1).size() > Topic.MAX_NAME_BYTES) {
      throw new LimitExceeded("ERR a channel exceeds the limit of 4 KiB");
    }
    if (arguments.get(2).size() > context.valueSizes().maxBytes()) {
      throw new LimitExceeded(RedisLimit.VALUE_SIZE, context.valueSizes().tooLong("a message"));
    }
    return Reply.integer(context.publish(arguments.get(1), arguments.get(2), isSharded));
  }

  private static Reply channels(
      CommandContext context, List<ByteString> arguments, List<ByteString> names) {
    if (arguments.size() > 3) {
      throw Errors.subcommandSyntax(arguments);
    }
    Glob pattern =
        Glob.of(
            arguments.size() == 3
                ? Arguments.pattern(arguments.get(2))
                : ByteString.copyFromUtf8("*"));
    return Reply.bulks(
        names.stream()
            .filter(pattern::matches)
            .filter(channel -> isVisible(context, channel))
            .toList());
  }

  /** The name of a channel of keyspace notifications reveals that of a key. */
  private static boolean isVisible(CommandContext context, ByteString channel) {
    return context.mayRead(MessageLog.permissionKey(channel))
        && KeyEvents.keyNamedBy(channel).map(context::mayRead).orElse(true);
  }

  private static Reply numsub(
      CommandContext context, List<ByteString> arguments, boolean isSharded) {
    List<Reply> counts = new ArrayList<>();
    for (ByteString channel : arguments.subList(2, arguments.size())) {
      counts.add(Reply.bulk(channel));
      counts.add(
          Reply.integer(
              isVisible(context, channel)
                  ? context.channels().clusterSubscribers(channel, isSharded)
                  : 0));
    }
    return Reply.array(counts);
  }
}
