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
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The pub/sub subscriptions of one connection. Before a subscription starts or ends, the {@link
 * Broker} catches up: it delivers all earlier messages, and from level 9 on stores the new counts.
 * Confined to the engine loop.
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

  /** The heads of the logs in which {@link #close} has ended subscriptions. */
  private Set<ByteString> closedHeads = Set.of();

  /** The sequence number of the running command. */
  private long runningNumber;

  private String runningName = "";

  /** The sequence number of the last command that the connection has received. */
  private long lastReceivedNumber;

  /**
   * The sequence number of the last command that shares the latest catch-up. Nonzero only during
   * the callback of a successful catch-up.
   */
  private long caughtUpThrough;

  /** The sequence number of the last command that shares the catch-up in progress. */
  private long sharedThrough;

  /** The error for the running command if its subscriptions can never be stored, or null. */
  private @Nullable Reply refusal;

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
    List<Topic> requested = topicsOf(spec, command);
    Reply commandName = Reply.bulk(spec.name());
    if (action.subscribes()) {
      Reply error = validate(requested);
      if (error == null) {
        subscribe(commandName, requested, broker.loop.nanoTime() + TIMEOUT_NANOS, onReply);
      } else {
        onReply.accept(error);
      }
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

  private static List<Topic> topicsOf(CommandSpec spec, List<ByteString> command) {
    Topic.Kind kind = Topic.Kind.of(spec.sessionHandling());
    return command.stream().skip(1).map(argument -> new Topic(argument, kind)).toList();
  }

  private void subscribe(
      Reply commandName, List<Topic> requested, long deadlineNanos, Consumer<Reply> onReply) {
    if (closed) {
      return;
    }
    List<Topic> step = firstStep(requested, _ -> true);
    List<Topic> rest = requested.subList(step.size(), requested.size());
    refusal = null;
    catchUp(
        step,
        /* subscribes= */ true,
        rest.isEmpty(),
        caughtUp -> {
          if (closed) {
            return;
          }
          // Other clients may have reached the memory limit for subscriptions meanwhile.
          Reply error = caughtUp ? validate(step) : refusal;
          if (error != null) {
            onReply.accept(error);
          } else if (caughtUp && rest.isEmpty()) {
            onReply.accept(confirm(commandName, step, this::add));
          } else if (caughtUp) {
            connection.push(confirm(commandName, step, this::add));
            subscribe(commandName, rest, broker.loop.nanoTime() + TIMEOUT_NANOS, onReply);
          } else if (broker.loop.nanoTime() - deadlineNanos < 0) {
            connection.onWaiting();
            broker.loop.after(
                RETRY_DELAY_NANOS, () -> subscribe(commandName, requested, deadlineNanos, onReply));
          } else {
            disconnect(DisconnectReason.SUBSCRIBE_TIMEOUT);
          }
        });
  }

  /** Returns the first topics, of which those that change fit one commit to one log. */
  private List<Topic> firstStep(List<Topic> requested, Predicate<Topic> isChanging) {
    if (!broker.storesCounts()) {
      return requested;
    }
    ByteString head = null;
    long bytes = 0;
    for (int i = 0; i < requested.size(); i++) {
      Topic topic = requested.get(i);
      if (isChanging.test(topic)) {
        bytes += topic.bytes();
        if (head != null && (bytes > CountWriter.ROUND_BYTES || !head.equals(topic.head()))) {
          return requested.subList(0, i);
        }
        head = topic.head();
      }
    }
    return requested;
  }

  /**
   * Waits for the broker to catch up, which costs a commit, or a read below level 9. Commands that
   * arrived together share it: Celery pipelines hundreds of them, and would miss a task result if
   * its SUBSCRIBE had to wait for one request per command.
   */
  private void catchUp(
      List<Topic> changing, boolean subscribes, boolean endsCommand, Consumer<Boolean> callback) {
    boolean withKeyEvents = subscribes && changing.stream().anyMatch(KeyEvents::canMatch);
    // Each slot stores its own sharded messages.
    boolean isShared = endsCommand && !changing.getFirst().isSharded();
    if (isShared && runningNumber <= caughtUpThrough && !withKeyEvents) {
      callback.accept(true);
      return;
    }
    Consumer<Boolean> onCaughtUp =
        caughtUp -> {
          caughtUpThrough = caughtUp && isShared ? sharedThrough : 0;
          callback.accept(caughtUp); // runs the next commands, until one has to wait
          caughtUpThrough = 0;
        };
    caughtUpThrough = 0;
    if (broker.storesCounts()) {
      Supplier<Map<Topic, Integer>> deltas = () -> deltas(changing, subscribes, isShared);
      broker.commit(changing, withKeyEvents, deltas, error -> refusal = error, onCaughtUp);
    } else {
      sharedThrough = lastReceivedNumber;
      broker.catchUp(changing, withKeyEvents, onCaughtUp);
    }
  }

  /** Returns how the running command, and the queued ones that share its commit, change counts. */
  private Map<Topic, Integer> deltas(List<Topic> changing, boolean subscribes, boolean isShared) {
    Map<Topic, Integer> deltas = new LinkedHashMap<>();
    BiConsumer<Topic, Boolean> change =
        (topic, adds) -> deltas.put(topic, (adds ? 1 : 0) - (topics.contains(topic) ? 1 : 0));
    changing.forEach(topic -> change.accept(topic, subscribes));
    sharedThrough = runningNumber;
    long bytes = changing.stream().mapToLong(Topic::bytes).sum();
    for (Change next : isShared ? changes : List.<Change>of()) {
      List<Topic> requested = topicsOf(next.spec, next.arguments);
      boolean adds = next.spec.sessionHandling().subscribes();
      bytes += requested.stream().mapToLong(Topic::bytes).sum();
      if (requested.isEmpty()
          || bytes > CountWriter.ROUND_BYTES
          || !requested.stream().allMatch(topic -> mayShare(topic, adds))) {
        break;
      }
      requested.forEach(topic -> change.accept(topic, adds));
      sharedThrough = next.number;
    }
    return closed ? Map.of() : deltas;
  }

  /** A new pattern may be refused for its key's size, which must not fail another command. */
  private boolean mayShare(Topic topic, boolean adds) {
    return !topic.isSharded()
        && !(adds && (topic.isPattern() || KeyEvents.canMatch(topic) || !isAllowed(topic)));
  }

  /** Permissions on a channel are checked as permissions on a key that is derived from its name. */
  private static ByteString permissionKey(Topic topic) {
    return MessageLog.permissionKey(
        topic.isPattern() ? Glob.of(topic.name()).literalPrefix() : topic.name());
  }

  private boolean isAllowed(Topic topic) {
    ByteString key = permissionKey(topic);
    return topic.name().size() <= Topic.MAX_NAME_BYTES
        && connection.mayRead(
            topic.isPattern() ? KeyInterval.ofPrefix(key) : KeyInterval.ofKey(key));
  }

  private @Nullable Reply validate(List<Topic> requested) {
    long addedBytes = 0;
    for (Topic topic : requested) {
      if (topic.name().size() > Topic.MAX_NAME_BYTES) {
        return refuse(RedisLimit.OTHER, "ERR a channel or pattern exceeds the limit of 4 KiB");
      }
      if (!isAllowed(topic)) {
        connection.onDenied(permissionKey(topic));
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
    List<Topic> step = firstStep(requested, topics::contains);
    List<Topic> rest = requested.subList(step.size(), requested.size());
    List<Topic> subscribed = step.stream().filter(topics::contains).toList();
    if (subscribed.isEmpty()) {
      onReply.accept(confirm(commandName, requested, _ -> {}));
      return;
    }
    catchUp(
        subscribed,
        /* subscribes= */ false,
        rest.isEmpty(),
        caughtUp -> {
          if (!caughtUp || closed || rest.isEmpty()) {
            onReply.accept(confirm(commandName, requested, this::remove));
          } else {
            connection.push(confirm(commandName, step, this::remove));
            unsubscribe(commandName, rest, onReply);
          }
        });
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
    if (!closed) {
      closed = true;
      closedHeads =
          topics.stream().map(Topic::head).collect(Collectors.toCollection(LinkedHashSet::new));
      List.copyOf(topics).forEach(this::remove);
    }
  }

  /** Returns a future for when the subscriptions that {@link #close} has ended no longer count. */
  public CompletableFuture<?> whenUncounted() {
    return broker.whenCountsAreStored(closedHeads);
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
