package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.pubsub.PubSubCommands;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A connection's part in publishing and subscribing. */
final class SessionSubscriptions {
  private final SessionContext context;
  private final SessionPeer peer;
  private @Nullable Subscriber subscriber;
  private @Nullable CompletableFuture<?> beforePublish;
  private boolean isKnownToBroker;
  private int awaitedChanges;

  SessionSubscriptions(SessionContext context, SessionPeer peer) {
    this.context = context;
    this.peer = peer;
  }

  /** After a subscription it stays so, because the broker may call a subscriber that has ended. */
  boolean isKnownToBroker() {
    return isKnownToBroker || awaitedChanges > 0;
  }

  int channels() {
    return subscriber == null ? 0 : subscriber.channels();
  }

  int shardedChannels() {
    return subscriber == null ? 0 : subscriber.shardedChannels();
  }

  boolean isSubscriber() {
    return subscriber != null && channels() + patterns() + shardedChannels() > 0;
  }

  int patterns() {
    return subscriber == null ? 0 : subscriber.patterns();
  }

  /** What the command gets instead of running, because the connection is a subscriber; or null. */
  @Nullable Reply replacement(CommandSpec spec, List<ByteString> command) {
    return isSubscriber() && peer.version() == RespVersion.RESP2
        ? PubSubCommands.whileSubscribed(spec, command)
        : null;
  }

  /** See {@link Subscriber#run}. */
  void change(
      CommandSpec spec, List<ByteString> command, long number, int behind, Consumer<Reply> answer) {
    if (subscriber == null) {
      subscriber = context.broker().newSubscriber(peer);
      isKnownToBroker = true;
    }
    subscriber.run(spec, command, number, behind, answer);
  }

  /**
   * Holds a PUBLISH back until this balancer's earlier changes of its subscribers are done, and a
   * count of subscribers until those of the other balancers are read.
   *
   * @param askAgain runs on the loop when they are
   */
  boolean holdsBack(CommandSpec spec, List<ByteString> command, Runnable askAgain) {
    boolean publishes = spec.action() == SessionAction.PUBLISH;
    if (!publishes && spec.action() != SessionAction.COUNT_SUBSCRIBERS) {
      return false;
    }
    CompletableFuture<?> changes = beforePublish;
    if (changes == null) {
      changes =
          publishes
              ? context.broker().changesOf(command.get(1))
              : context.broker().census().refresh();
      if (changes != null) {
        awaitedChanges++;
        Runnable onLoop =
            () -> {
              awaitedChanges--;
              askAgain.run();
            };
        var unused = changes.thenRun(() -> context.environment().loop().execute(onLoop));
      }
    }
    beforePublish = changes == null || changes.isDone() ? null : changes;
    return beforePublish != null;
  }

  /** Ends all subscriptions without a word. */
  void close() {
    if (subscriber != null) {
      subscriber.close();
      subscriber = null;
    }
  }
}
