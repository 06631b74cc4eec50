package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.resp.InputLimits;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Glob;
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
 * Broker} catches up: it delivers all previously published messages. A subscriber is confined to
 * the engine loop (the one event loop that owns the state shared by all Redis connections).
 */
public final class Subscriber {
  public static final long MAX_UNREAD_BYTES = 32 << 20;

  /** How long a new subscription waits for unavailable Raft groups. */
  private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The reason for disconnecting a subscriber. */
  public enum Fault {
    MISSED_MESSAGES,
    TOO_MUCH_UNREAD,
    RIGHT_LOST,
    /**
     * A subscription could not be started in time. After an error reply, the client would either
     * keep listening without a subscription or terminate.
     */
    NOT_BEGUN
  }

  /** The operations that a subscriber needs from its connection. */
  public interface Connection {
    /** Returns whether the client's current permissions allow reading the keys. */
    boolean mayRead(KeyInterval keys);

    /** Reports that a subscription was denied for lack of permission on this key or key prefix. */
    void denied(ByteString key);

    /** Sends an out-of-band push message. */
    void push(Reply reply);

    /**
     * Reports that the oldest pending change is waiting for a Raft group, possibly for a long time.
     */
    void waiting();

    /** Closes the connection. Pending changes get no reply. */
    void disconnect(Fault fault);
  }

  /**
   * A SUBSCRIBE, an UNSUBSCRIBE, or one of their variants.
   *
   * @param number the command's sequence number on its connection
   * @param lastReceived the sequence number of the last command that had arrived when this one
   *     started
   * @param answer receives the last confirmation or an error; earlier confirmations are pushed
   */
  public record Change(
      CommandSpec spec,
      List<ByteString> words,
      long number,
      long lastReceived,
      Consumer<Reply> answer) {}

  /** The number of subscriptions of each kind. */
  public record Counts(int channels, int patterns, int shardedChannels) {
    public static final Counts NONE = new Counts(0, 0, 0);

    public boolean hasAny() {
      return channels + patterns + shardedChannels > 0;
    }
  }

  private final Broker broker;
  private final Connection connection;
  private final Set<Topic> topics = new LinkedHashSet<>();
  private final Deque<Change> changes = new ArrayDeque<>(1);
  private boolean changing;
  private boolean draining;
  private long bytes;
  private int patterns;
  private int sharded;
  private boolean closed;

  /** The sequence number of the running command. */
  private long running;

  /** The sequence number of the last command that the connection has received. */
  private long received;

  /**
   * The sequence number of the last command that had arrived before the latest catch-up started.
   * Nonzero only during the callback of a successful catch-up.
   */
  private long caughtUpFor;

  /**
   * Creates a subscriber. Any thread may call this constructor, because it does not modify the
   * broker.
   */
  public Subscriber(Broker broker, Connection connection) {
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
    received = change.lastReceived;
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
      running = next.number;
      run(
          next.spec,
          next.words,
          reply -> {
            next.answer.accept(reply);
            changing = false;
            drain();
          });
    }
    draining = false;
  }

  private void run(CommandSpec spec, List<ByteString> command, Consumer<Reply> answer) {
    SessionAction action = spec.action();
    Topic.Kind of = Topic.Kind.of(action);
    List<Topic> named = command.stream().skip(1).map(argument -> new Topic(argument, of)).toList();
    Reply kind = Reply.bulk(spec.name());
    if (action.subscribes()) {
      subscribe(kind, named, broker.loop.nanoTime() + TIMEOUT_NANOS, answer);
      return;
    }
    List<Topic> ended =
        named.isEmpty() ? topics.stream().filter(topic -> topic.kind() == of).toList() : named;
    if (ended.isEmpty()) {
      answer.accept(confirmation(kind, null, of));
    } else {
      unsubscribe(kind, ended, answer);
    }
  }

  private void subscribe(
      Reply kind, List<Topic> named, long deadlineNanos, Consumer<Reply> answer) {
    if (closed) {
      return;
    }
    Reply refusal = refusal(named);
    if (refusal != null) {

      answer.accept(refusal);
      return;
    }
    catchUp(
        named,
        named.stream().anyMatch(KeyEvents::concerns),
        caughtUp -> {
          if (closed) {
            return;
          }
          if (caughtUp) {

            Reply late = refusal(named); // other clients may have used up the memory meanwhile
            answer.accept(late != null ? late : confirm(kind, named, this::add));
          } else if (broker.loop.nanoTime() - deadlineNanos < 0) {
            connection.waiting();
            broker.loop.after(PAUSE_NANOS, () -> subscribe(kind, named, deadlineNanos, answer));
          } else {
            disconnect(Fault.NOT_BEGUN);
          }
        });
  }

  /**
   * Waits for the broker to catch up, which costs a read from the cluster. Commands that arrived
   * together share one read: Celery pipelines hundreds of them, and would miss a task result if its
   * SUBSCRIBE had to wait for one read per command.
   */
  private void catchUp(List<Topic> changing, boolean withKeyEvents, Consumer<Boolean> then) {
    if (changing.getFirst().isSharded()) {
      broker.catchUp(changing, false, then); // not shared: each slot has a separate message log
      return;
    }
    if (running <= caughtUpFor && !withKeyEvents) {
      then.accept(true);
      return;
    }
    long arrived = received;
    broker.catchUp(
        changing,
        withKeyEvents,
        caughtUp -> {
          caughtUpFor = caughtUp ? arrived : 0;
          then.accept(caughtUp); // runs the next commands, until one has to wait
          caughtUpFor = 0;
        });
  }

  private @Nullable Reply refusal(List<Topic> named) {
    long more = 0;
    for (Topic topic : named) {
      if (topic.name().size() > Topic.MAX_NAME_BYTES) {
        return Reply.error("ERR a channel or pattern exceeds the limit of 4 KiB");
      }
      ByteString key =
          MessageLog.rightsKey(
              topic.isPattern() ? Glob.of(topic.name()).literalPrefix() : topic.name());
      if (!connection.mayRead(
          topic.isPattern() ? KeyInterval.ofPrefix(key) : KeyInterval.ofKey(key))) {
        connection.denied(key);
        return Reply.error(PubSubCommands.NO_PERMISSION);
      }
      more += topics.contains(topic) ? 0 : topic.bytes();
    }
    if (bytes + more > broker.maxSubscriptionBytes / 4) {
      return tooMany(broker.maxSubscriptionBytes / 4, "connection");
    }
    if (broker.subscriptions.bytes() + more > broker.maxSubscriptionBytes) {
      return tooMany(broker.maxSubscriptionBytes, "balancer");
    }
    return null;
  }

  private void unsubscribe(Reply kind, List<Topic> named, Consumer<Reply> answer) {
    List<Topic> held = named.stream().filter(topics::contains).toList();
    if (held.isEmpty()) {
      answer.accept(confirm(kind, named, _ -> {}));
    } else {
      catchUp(held, false, _ -> answer.accept(confirm(kind, named, this::remove)));
    }
  }

  /**
   * Applies a change to each topic. Pushes all confirmations except the last, which is returned.
   */
  private Reply confirm(Reply kind, List<Topic> named, Consumer<Topic> change) {
    List<Reply> confirmations = new ArrayList<>(named.size());
    for (Topic topic : named) {
      change.accept(topic);
      confirmations.add(confirmation(kind, topic.name(), topic.kind()));
    }
    Reply last = confirmations.removeLast();
    if (!closed) {
      confirmations.forEach(connection::push);
    }
    return last;
  }

  private Reply confirmation(Reply kind, @Nullable ByteString name, Topic.Kind of) {
    int count = of == Topic.Kind.SHARDED_CHANNEL ? sharded : topics.size() - sharded;
    return new Reply.Push(List.of(kind, Reply.bulk(name), Reply.integer(count)));
  }

  private void add(Topic topic) {
    if (topics.add(topic)) {
      broker.subscriptions.add(topic, this);
      bytes += topic.bytes();
      patterns += topic.isPattern() ? 1 : 0;
      sharded += topic.isSharded() ? 1 : 0;
    }
  }

  private void remove(Topic topic) {
    if (topics.remove(topic)) {
      broker.subscriptions.remove(topic, this);
      bytes -= topic.bytes();
      patterns -= topic.isPattern() ? 1 : 0;
      sharded -= topic.isSharded() ? 1 : 0;
    }
  }

  /**
   * Delivers a message, or disconnects the client if it has lost permission for the channel.
   *
   * @param about the key that the message reveals, if any; a client that may not read this key does
   *     not get the message
   */
  void receive(Reply message, ByteString rightsKey, @Nullable ByteString about) {
    if (closed) {
      return;
    }
    if (!connection.mayRead(KeyInterval.ofKey(rightsKey))) {
      disconnect(Fault.RIGHT_LOST);
    } else if (about == null || connection.mayRead(KeyInterval.ofKey(about))) {
      connection.push(message);
    }
  }

  void disconnectForGap() {
    disconnect(Fault.MISSED_MESSAGES);
  }

  private void disconnect(Fault fault) {
    if (!closed) {
      close();
      connection.disconnect(fault);
    }
  }

  /** Ends all subscriptions without notifying the client. */
  public void close() {
    closed = true;

    List.copyOf(topics).forEach(this::remove);
  }

  private static Reply tooMany(long maxBytes, String owner) {
    String limit = (maxBytes >> 20) + " MiB for one " + owner;
    return Reply.error("ERR the subscriptions exceed the limit of " + limit + InputLimits.REMEDY);
  }
}
