package dev.flotilla.redis.pubsub;

import static dev.flotilla.redis.command.CommandFlag.BARRIER;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.MAY_WRITE;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.PUBSUB;
import static dev.flotilla.redis.command.CommandFlag.RUNS_WHILE_SUBSCRIBED;
import static dev.flotilla.redis.command.CommandFlag.STALE;
import static dev.flotilla.redis.command.KeyPositions.NONE;

import com.google.protobuf.ByteString;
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

  public static void register(CommandTable.Builder table) {
    table
        .group(CommandGroup.PUBSUB)
        .add(
            "PUBLISH channel message",
            3,
            NONE,
            "Sends a message to a channel's subscribers at all balancers.",
            (context, arguments) -> publish(context, arguments, /* isSharded= */ false),
            PUBSUB,
            LOADING,
            STALE,
            FAST,
            MAY_WRITE,
            SessionAction.PUBLISH)
        .add(
            "SUBSCRIBE channel [channel ...]",
            -2,
            NONE,
            "Receives the messages of channels.",
            null,
            PUBSUB,
            NOSCRIPT,
            LOADING,
            STALE,
            BARRIER,
            RUNS_WHILE_SUBSCRIBED,
            SessionAction.SUBSCRIBE)
        .add(
            "PSUBSCRIBE pattern [pattern ...]",
            -2,
            NONE,
            "Receives the messages of the channels that match patterns.",
            null,
            PUBSUB,
            NOSCRIPT,
            LOADING,
            STALE,
            BARRIER,
            RUNS_WHILE_SUBSCRIBED,
            SessionAction.SUBSCRIBE_TO_PATTERNS)
        .add(
            "UNSUBSCRIBE [channel [channel ...]]",
            -1,
            NONE,
            "Ends subscriptions to channels.",
            null,
            PUBSUB,
            NOSCRIPT,
            LOADING,
            STALE,
            BARRIER,
            RUNS_WHILE_SUBSCRIBED,
            SessionAction.UNSUBSCRIBE)
        .add(
            "PUNSUBSCRIBE [pattern [pattern ...]]",
            -1,
            NONE,
            "Ends subscriptions to patterns.",
            null,
            PUBSUB,
            NOSCRIPT,
            LOADING,
            STALE,
            BARRIER,
            RUNS_WHILE_SUBSCRIBED,
            SessionAction.UNSUBSCRIBE_FROM_PATTERNS)
        .add(
            "SPUBLISH shardchannel message",
            3,
            new KeyPositions.ShardedChannels(
                new KeyPositions.Range(/* first= */ 1, /* last= */ 1, /* step= */ 1)),
            "Sends a message to a sharded channel's subscribers at all balancers.",
            (context, arguments) -> publish(context, arguments, /* isSharded= */ true),
            PUBSUB,
            LOADING,
            STALE,
            FAST,
            MAY_WRITE,
            SessionAction.PUBLISH)
        .add(
            "SSUBSCRIBE shardchannel [shardchannel ...]",
            -2,
            new KeyPositions.ShardedChannels(
                new KeyPositions.Range(/* first= */ 1, /* last= */ -1, /* step= */ 1)),
            "Receives the messages of sharded channels.",
            null,
            PUBSUB,
            NOSCRIPT,
            LOADING,
            STALE,
            BARRIER,
            RUNS_WHILE_SUBSCRIBED,
            SessionAction.SUBSCRIBE_TO_SHARDED)
        .add(
            "SUNSUBSCRIBE [shardchannel [shardchannel ...]]",
            -1,
            new KeyPositions.ShardedChannels(
                new KeyPositions.Range(/* first= */ 1, /* last= */ -1, /* step= */ 1)),
            "Ends subscriptions to sharded channels.",
            null,
            PUBSUB,
            NOSCRIPT,
            LOADING,
            STALE,
            BARRIER,
            RUNS_WHILE_SUBSCRIBED,
            SessionAction.UNSUBSCRIBE_FROM_SHARDED)
        .container("PUBSUB", "Describes subscriptions.")
        .add(
            "PUBSUB|SHARDCHANNELS [pattern]",
            -2,
            NONE,
            "Lists the sharded channels that have subscribers at this balancer.",
            (context, arguments) -> channels(context, arguments, context.channels().shardedNames()),
            PUBSUB,
            LOADING,
            STALE)
        .add(
            "PUBSUB|SHARDNUMSUB [shardchannel [shardchannel ...]]",
            -2,
            NONE,
            "Counts the subscribers of sharded channels at all balancers.",
            (context, arguments) -> numsub(context, arguments, /* isSharded= */ true),
            SessionAction.COUNT_SUBSCRIBERS,
            PUBSUB,
            LOADING,
            STALE)
        .add(
            "PUBSUB|CHANNELS [pattern]",
            -2,
            NONE,
            "Lists the channels that have subscribers at this balancer.",
            (context, arguments) -> channels(context, arguments, context.channels().names()),
            PUBSUB,
            LOADING,
            STALE)
        .add(
            "PUBSUB|NUMSUB [channel [channel ...]]",
            -2,
            NONE,
            "Counts the subscribers of channels at all balancers.",
            (context, arguments) -> numsub(context, arguments, /* isSharded= */ false),
            SessionAction.COUNT_SUBSCRIBERS,
            PUBSUB,
            LOADING,
            STALE)
        .add(
            "PUBSUB|NUMPAT",
            2,
            NONE,
            "Counts the different patterns at this balancer.",
            (context, _) -> Reply.integer(context.channels().patterns()),
            PUBSUB,
            LOADING,
            STALE);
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
    Glob pattern = Glob.of(arguments.size() == 3 ? arguments.get(2) : ByteString.copyFromUtf8("*"));
    return Reply.bulks(
        names.stream().filter(pattern::matches).filter(context::maySubscribe).toList());
  }

  private static Reply numsub(
      CommandContext context, List<ByteString> arguments, boolean isSharded) {
    List<Reply> counts = new ArrayList<>();
    for (ByteString channel : arguments.subList(2, arguments.size())) {
      counts.add(Reply.bulk(channel));
      counts.add(
          Reply.integer(
              context.maySubscribe(channel)
                  ? context.channels().clusterSubscribers(channel, isSharded)
                  : 0));
    }
    return Reply.array(counts);
  }
}
