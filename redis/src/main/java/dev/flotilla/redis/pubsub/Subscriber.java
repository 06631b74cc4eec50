package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.resp.Broadcast;
import dev.flotilla.redis.resp.InputLimits;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Glob;
import dev.flotilla.redis.view.RedisLimit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The pub/sub subscriptions of one connection. Before a subscription starts or ends, the {@link
 * Broker} catches up: it delivers all earlier messages. Confined to the engine loop.
 */
public final class Subscriber {
  public static final long MAX_UNREAD_BYTES = 32 << 20;

  /** How long a new subscription waits for unavailable Raft groups. */
  private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The reason for disconnecting a subscriber. */
  public enum DisconnectReason {
    MISSED_MESSAGES,
    TOO_MUCH_UNREAD,
    PERMISSION_LOST,
    /**
     * A subscription could not be started in time. An error reply would not do: clients either
     * ignore it and keep listening without a subscription, or terminate.
     */
    SUBSCRIBE_TIMEOUT
  }

  /** The operations that a subscriber needs from its connection. */
  public interface Connection {
    /** Returns whether the client's current permissions allow reading the keys. */
    boolean mayRead(KeyInterval keys);

    /** Reports that a subscription was denied for lack of permission on this key or key prefix. */
    void onDenied(ByteString key);

    /** Sends an out-of-band push message. */
    void push(Reply reply);

    void push(Broadcast messages);

    /** Returns the user or anonymous address that the subscriptions are charged to. */
    String callerName();

    /** Reports that the oldest unfinished {@link Change} waits for a group, possibly for long. */
    void onWaiting();

    /** Closes the connection. Unfinished subscription changes get no reply. */
    void disconnect(DisconnectReason reason);
  }

  /**
   * A SUBSCRIBE, an UNSUBSCRIBE, or one of their variants.
   *
   * @param number the command's sequence number on its connection
   * @param lastReceived the sequence number of the last command that had arrived when this one
   *     started
   * @param onReply receives the last confirmation or an error; earlier confirmations are pushed
   */
  public record Change(
      CommandSpec spec,
      List<ByteString> arguments,
      long number,
      long lastReceived,
      Consumer<Reply> onReply) {}

  /** The number of subscriptions of each kind. */
  public record Counts(int channels, int patterns, int shardedChannels) {
    public static final Counts NONE = new Counts(0, 0, 0);

    public boolean hasAny() {
      return channels + patterns + shardedChannels > 0;
    }
  }

  /** Reports a command that a limit has refused. */
  public interface LimitListener {
    void limitExceeded(RedisLimit limit, String command, ByteString key, String error);
  }

  private final Broker broker;
  private final Connection connection;
  private final LimitListener limits;
  private final Set<Topic> topics = new LinkedHashSet<>();
  private final Deque<Change> changes = new ArrayDeque<>(1);
  private boolean changing;
  private boolean draining;
  private MemoryPool.@Nullable Reservation memory;
  private int patterns;
  private int sharded;
  private boolean closed;

  /** The sequence number of the running command. */
  private long runningNumber;

  private String runningName = "";

  /** The sequence number of the last command that the connection has received. */
  private long lastReceivedNumber;

  /**
   * The sequence number of the last command that had arrived before the latest catch-up started.
   * Nonzero only during the callback of a successful catch-up.
   */
  private long caughtUpThrough;

  /** Creates a subscriber, on any thread, because this does not modify the broker. */
  public Subscriber(Broker broker, Connection connection, LimitListener limits) {
    this.limits = limits;
    this.broker = broker;
    this.connection = connection;
  }

  public Counts counts() {
    return new Counts(topics.size() - patterns - sharded, patterns, sharded);
  }

  Set<Topic> topics() {
    return topics;
  }

  /** Queues a change, to be applied after all earlier ones. */
  public void submit(Change change) {
    lastReceivedNumber = change.lastReceived;
    changes.add(change);
    drain();
  }

  private void drain() {
    if (draining) {
      return;
    }
    draining = true;
    while (!changing && !closed && !changes.isEmpty()) {
      Change next = changes.remove();
      changing = true;
      runningNumber = next.number;
      runningName = next.spec.name();
      run(
          next.spec,
          next.arguments,
          reply -> {
            next.onReply.accept(reply);
            changing = false;
            drain();
          });
    }
    draining = false;
  }

  private void run(CommandSpec spec, List<ByteString> command, Consumer<Reply> onReply) {
    SessionAction action = spec.sessionHandling();
    Topic.Kind topicKind = Topic.Kind.of(action);
    List<Topic> requested =
        command.stream().skip(1).map(argument -> new Topic(argument, topicKind)).toList();
    Reply commandName = Reply.bulk(spec.name());
    if (action.subscribes()) {
      subscribe(commandName, requested, broker.loop.nanoTime() + TIMEOUT_NANOS, onReply);
      return;
    }
    List<Topic> ended =
        requested.isEmpty()
            ? topics.stream().filter(topic -> topic.kind() == topicKind).toList()
            : requested;
    if (ended.isEmpty()) {
      onReply.accept(confirmation(commandName, null, topicKind));
    } else {
      unsubscribe(commandName, ended, onReply);
    }
  }

  private void subscribe(
      Reply commandName, List<Topic> requested, long deadlineNanos, Consumer<Reply> onReply) {
    if (closed) {
      return;
    }
    Reply error = validate(requested);
    if (error != null) {

      onReply.accept(error);
      return;
    }
    catchUp(
        requested,
        requested.stream().anyMatch(KeyEvents::canMatch),
        caughtUp -> {
          if (closed) {
            return;
          }
          if (caughtUp) {

            Reply lateError =
                // other clients may have reached the memory limit for subscriptions meanwhile
                validate(requested);
            onReply.accept(
                lateError != null ? lateError : confirm(commandName, requested, this::add));
          } else if (broker.loop.nanoTime() - deadlineNanos < 0) {
            connection.onWaiting();
            broker.loop.after(
                RETRY_DELAY_NANOS, () -> subscribe(commandName, requested, deadlineNanos, onReply));
          } else {
            disconnect(DisconnectReason.SUBSCRIBE_TIMEOUT);
          }
        });
  }

  /**
   * Waits for the broker to catch up, which costs a read from the cluster. Commands that arrived
   * together share one read: Celery pipelines hundreds of them, and would miss a task result if its
   * SUBSCRIBE had to wait for one read per command.
   */
  private void catchUp(List<Topic> changing, boolean withKeyEvents, Consumer<Boolean> callback) {
    if (changing.getFirst().isSharded()) {
      // no shared read: each slot stores its own messages
      broker.catchUp(changing, /* withKeyEvents= */ false, callback);
      return;
    }
    if (runningNumber <= caughtUpThrough && !withKeyEvents) {
      callback.accept(true);
      return;
    }
    long arrived = lastReceivedNumber;
    broker.catchUp(
        changing,
        withKeyEvents,
        caughtUp -> {
          caughtUpThrough = caughtUp ? arrived : 0;
          callback.accept(caughtUp); // runs the next commands, until one has to wait
          caughtUpThrough = 0;
        });
  }

  private @Nullable Reply validate(List<Topic> requested) {
    long addedBytes = 0;
    for (Topic topic : requested) {
      if (topic.name().size() > Topic.MAX_NAME_BYTES) {
        return refuse(RedisLimit.OTHER, "ERR a channel or pattern exceeds the limit of 4 KiB");
      }
      // Permissions on a channel are checked as permissions on a key that is derived from its name.
      ByteString key =
          MessageLog.permissionKey(
              topic.isPattern() ? Glob.of(topic.name()).literalPrefix() : topic.name());
      if (!connection.mayRead(
          topic.isPattern() ? KeyInterval.ofPrefix(key) : KeyInterval.ofKey(key))) {
        connection.onDenied(key);
        return Reply.error(PubSubCommands.NO_PERMISSION);
      }
      addedBytes += topics.contains(topic) ? 0 : topic.bytes();
    }
    long maxBytes = broker.memory.plan().limit(Account.SUBSCRIPTIONS);
    if (memory().bytes() + addedBytes > maxBytes / 4) {
      return limitError(maxBytes / 4, "connection");
    }
    return addedBytes > Math.max(0, memory().available()) ? limitError(maxBytes, "balancer") : null;
  }

  private MemoryPool.Reservation memory() {
    if (memory == null) {
      memory = broker.memory.open(Account.SUBSCRIPTIONS, connection.callerName());
    }
    return memory;
  }

  private void unsubscribe(Reply commandName, List<Topic> requested, Consumer<Reply> onReply) {
    List<Topic> subscribed = requested.stream().filter(topics::contains).toList();
    if (subscribed.isEmpty()) {
      onReply.accept(confirm(commandName, requested, _ -> {}));
    } else {
      catchUp(
          subscribed,
          /* withKeyEvents= */ false,
          _ -> onReply.accept(confirm(commandName, requested, this::remove)));
    }
  }

  /** Applies a change to each topic. Pushes all confirmations but the last, which it returns. */
  private Reply confirm(Reply commandName, List<Topic> requested, Consumer<Topic> change) {
    List<Reply> confirmations = new ArrayList<>(requested.size());
    for (Topic topic : requested) {
      change.accept(topic);
      confirmations.add(confirmation(commandName, topic.name(), topic.kind()));
    }
    Reply last = confirmations.removeLast();
    if (!closed) {
      confirmations.forEach(connection::push);
    }
    return last;
  }

  private Reply confirmation(Reply commandName, @Nullable ByteString name, Topic.Kind topicKind) {
    int count = topicKind == Topic.Kind.SHARDED_CHANNEL ? sharded : topics.size() - sharded;
    return new Reply.Push(List.of(commandName, Reply.bulk(name), Reply.integer(count)));
  }

  private void add(Topic topic) {
    if (topics.add(topic)) {
      broker.subscriptions.add(topic, this);
      memory().adjust(topic.bytes());
      patterns += topic.isPattern() ? 1 : 0;
      sharded += topic.isSharded() ? 1 : 0;
    }
  }

  private void remove(Topic topic) {
    if (topics.remove(topic)) {
      broker.subscriptions.remove(topic, this);
      memory().adjust(-topic.bytes());
      patterns -= topic.isPattern() ? 1 : 0;
      sharded -= topic.isSharded() ? 1 : 0;
    }
  }

  /**
   * Delivers a message, or disconnects the client if it has lost permission for the channel. A
   * client that may not read a keyspace notification's {@code revealedKey} does not get it.
   */
  void receive(
      Reply message,
      ByteString permissionKey,
      @Nullable ByteString revealedKey,
      MessageBatch batch) {
    if (closed) {
      return;
    }
    if (!mayRead(permissionKey)) {
      batch.flush();
      disconnect(DisconnectReason.PERMISSION_LOST);
    } else if (revealedKey == null || mayRead(revealedKey)) {
      batch.add(connection, message);
    }
  }

  boolean mayRead(ByteString key) {
    return connection.mayRead(KeyInterval.ofKey(key));
  }

  void disconnectForMissedMessages() {
    disconnect(DisconnectReason.MISSED_MESSAGES);
  }

  private void disconnect(DisconnectReason reason) {
    if (!closed) {
      close();
      connection.disconnect(reason);
    }
  }

  /** Ends all subscriptions without notifying the client. */
  public void close() {
    closed = true;

    List.copyOf(topics).forEach(this::remove);
  }

  private Reply limitError(long maxBytes, String owner) {
    String limit = (maxBytes >> 20) + " MiB for one " + owner;
    return refuse(
        RedisLimit.MEMORY,
        "ERR the subscriptions exceed the limit of " + limit + InputLimits.RAISE_LIMIT_HINT);
  }

  private Reply refuse(RedisLimit limit, String error) {
    limits.limitExceeded(limit, runningName, ByteString.EMPTY, error);
    return Reply.error(error);
  }
}
