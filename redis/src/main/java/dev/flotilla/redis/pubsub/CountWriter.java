package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this balancer's stored subscriber counts equal to its {@link Subscriptions}. Each {@link
 * MessageLog} has one commit in flight, a <i>round</i>, which all waiting changes share.
 *
 * <p>A round also writes a marker into the log, and its changes take effect when the {@link
 * MessageFeed} reaches that. So a subscriber gets exactly the messages whose PUBLISH has counted
 * it. What changes in any other way, as when a connection closes, is <i>outdated</i> until a later
 * round has stored it. Confined to the engine loop.
 */
public final class CountWriter {
  /**
   * The {@link Topic#bytes} at which a round takes no more, so that it stays an ordinary commit.
   */
  static final long ROUND_BYTES = 256 << 10;

  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Runs an internal command as a job. */
  public interface Runner {
    /** Calls back on the engine loop with the reply, or with null if it may succeed later. */
    void run(CommandSpec spec, List<ByteString> arguments, Consumer<@Nullable Reply> callback);
  }

  /**
   * One subscriber's changes to topics of one log.
   *
   * @param deltas supplies 1 for each topic that the subscriber is about to add, and -1 for each
   *     that it removes, when the round starts
   * @param done makes the changes if it gets true
   * @param onRefusal gets the error if they can never be stored, before {@code done} gets false
   */
  record Change(
      Supplier<Map<Topic, Integer>> deltas, OneShotCallback done, Consumer<Reply> onRefusal) {}

  private final Subscriptions subscriptions;
  private final TaskLoop loop;
  private final Runner runner;
  private final CommandSpec command;
  private final Function<Topic, MessageFeed> feeds;
  private final Map<ByteString, Log> logs = new LinkedHashMap<>();

  /** The lengths of the patterns' prefixes since this balancer last had no pattern. */
  private final BitSet prefixLengths = new BitSet();

  /** The round whose changes are being made. */
  private @Nullable Round applying;

  CountWriter(
      Subscriptions subscriptions,
      TaskLoop loop,
      Runner runner,
      Supplier<Roster> roster,
      Function<Topic, MessageFeed> feeds) {
    this.subscriptions = subscriptions;
    this.loop = loop;
    this.runner = runner;
    this.command = CountUpdate.define(roster);
    this.feeds = feeds;
  }

  /** Queues a change for the topic's log, whose feed must be live. */
  void submit(Topic topic, Change change) {
    Log log = logOf(topic);
    log.changes.add(change);
    log.startSoon();
  }

  /** Stores the topic's count, which has changed. Commands that count wait for that. */
  void onChanged(Topic topic) {
    if (applying == null || !applying.counts.containsKey(topic)) {
      Log log = logOf(topic);
      log.stored = log.stored == null ? new CompletableFuture<>() : log.stored;
      repair(topic);
    }
  }

  /** Stores the topic's count in the background, and drops those of ended balancers. */
  void repair(Topic topic) {
    Log log = logOf(topic);
    log.outdated.add(topic);
    log.startSoon();
  }

  boolean isIdle() {
    return logs.values().stream().allMatch(log -> log.outdated.isEmpty());
  }

  /**
   * Returns a future for when the changed counts of the logs with these heads are stored or have
   * failed, or null if they are stored.
   */
  @Nullable CompletableFuture<?> whenStoredIn(Predicate<ByteString> heads) {
    CompletableFuture<?>[] all =
        logs.values().stream()
            .filter(log -> heads.test(log.head))
            .map(Log::whenStored)
            .filter(Objects::nonNull)
            .toArray(CompletableFuture[]::new);
    return all.length == 0 ? null : CompletableFuture.allOf(all);
  }

  /** Like {@link #whenStoredIn}, but only for the counts that a message to the channel needs. */
  @Nullable CompletableFuture<?> whenStored(Topic channel) {
    Log log = logs.isEmpty() ? null : logs.get(channel.head());
    boolean isAffected =
        log != null
            && (log.hasOutdatedPatterns
                || log.outdated.contains(channel)
                || (log.round != null && log.round.counts.containsKey(channel)));
    return log != null && isAffected ? log.whenStored() : null;
  }

  private Log logOf(Topic topic) {
    Log log = logs.computeIfAbsent(topic.head(), head -> new Log(head, feeds.apply(topic)));
    log.hasOutdatedPatterns |= topic.isPattern();
    return log;
  }

  /** The work for the topics of one log. It exists only while there is some. */
  private final class Log {
    final ByteString head;
    final MessageFeed feed;
    final Deque<Change> changes = new ArrayDeque<>();
    final Set<Topic> outdated = new LinkedHashSet<>();
    boolean hasOutdatedPatterns;

    /** Completes when a round has taken the last of {@link #outdated}, and has ended. */
    @Nullable CompletableFuture<Boolean> stored;

    @Nullable Round round;

    /** How many of the next changes get their own round, because one of them was refused. */
    int isolated;

    private boolean isScheduled;

    Log(ByteString head, MessageFeed feed) {
      this.head = head;
      this.feed = feed;
    }

    @Nullable CompletableFuture<?> whenStored() {
      return stored != null || round == null ? stored : round.stored;
    }

    /** Starts a round in a later task, so that the changes that arrive together share it. */
    void startSoon() {
      if (!isScheduled && round == null) {
        isScheduled = true;
        loop.execute(this::start);
      }
    }

    private void start() {
      isScheduled = false;
      changes.removeIf(change -> change.done.isDone());
      if (changes.isEmpty() && outdated.isEmpty()) {
        logs.remove(head);
      } else {
        round = new Round(this);
        round.send();
      }
    }

    void onRoundEnded(boolean hasFailed) {
      round = null;
      hasOutdatedPatterns &= !outdated.isEmpty() || !changes.isEmpty();
      if (!hasFailed) {
        startSoon();
        return;
      }
      CompletableFuture<Boolean> awaited = stored;
      stored = null;
      if (awaited != null) {
        awaited.complete(false);
      }
      isScheduled = true;
      loop.after(changes.isEmpty() ? RETRY_NANOS : 0, this::start);
    }
  }

  private final class Round {
    final Log log;
    final List<Change> changes = new ArrayList<>();

    /** The counts after the changes. */
    final Map<Topic, Integer> counts = new LinkedHashMap<>();

    @Nullable CompletableFuture<Boolean> stored;
    private final OneShotCallback marker = new OneShotCallback(this::onMarker);
    private boolean hasReply;
    private boolean hasFailed;
    private boolean hasEnded;
    private long bytes;

    Round(Log log) {
      this.log = log;
      boolean isAlone = log.isolated > 0 && !log.changes.isEmpty();
      log.isolated = isAlone ? log.isolated - 1 : 0;
      do {
        Change change = log.changes.poll();
        if (change != null) {
          changes.add(change);
          change.deltas.get().forEach(this::add);
        }
      } while (!isAlone && !log.changes.isEmpty() && bytes < ROUND_BYTES);
      Iterator<Topic> outdated = log.outdated.iterator();
      while (!isAlone && outdated.hasNext() && bytes < 2 * ROUND_BYTES) {
        add(outdated.next(), 0);
        outdated.remove();
      }
      if (log.outdated.isEmpty()) {
        stored = log.stored;
        log.stored = null;
      }
    }

    private void add(Topic topic, int delta) {
      counts.put(topic, counts.getOrDefault(topic, subscriptions.count(topic)) + delta);
      bytes += topic.bytes();
    }

    void send() {
      ByteString token =
          changes.isEmpty()
              ? ByteString.EMPTY
              : Integers.format(loop.environment().random().nextLong());
      CountUpdate update = new CountUpdate(MessageLog.markerOf(log.head), token);
      counts.forEach((topic, count) -> update.set(CountRecords.keyOf(topic), topic.name(), count));
      addPrefixLengths(update);
      if (!changes.isEmpty()) {
        log.feed.awaitMarker(token, marker);
      }
      runner.run(command, update.arguments, this::onReply);
    }

    private void addPrefixLengths(CountUpdate update) {
      long patterns = subscriptions.patterns();
      BitSet written = new BitSet();
      for (Map.Entry<Topic, Integer> entry : counts.entrySet()) {
        Topic topic = entry.getKey();
        if (topic.isPattern()) {
          int length = CountRecords.prefixOf(topic).size();
          written.set(length);
          prefixLengths.set(length, prefixLengths.get(length) || entry.getValue() > 0);
          patterns += Integer.signum(entry.getValue()) - Integer.signum(subscriptions.count(topic));
        }
      }
      if (!written.isEmpty() && patterns == 0) {
        written.or(prefixLengths);
        prefixLengths.clear();
      }
      written.stream()
          .forEach(length ->
              update.set(
                  CountRecords.PREFIX_LENGTHS,
                  Integers.format(length),
                  prefixLengths.get(length) ? 1 : 0));
    }

    private void onReply(@Nullable Reply reply) {
      hasReply = true;
      hasFailed = reply == null;
      if (reply instanceof Reply.Failure) {
        refuse(reply);
      }
      if (Reply.OK.equals(reply) && !changes.isEmpty()) {
        loop.after(Broker.TIMEOUT_NANOS, () -> marker.complete(/* success= */ false));
      } else {
        marker.complete(/* success= */ false);
      }
      endIfDone();
    }

    private void refuse(Reply error) {
      if (changes.size() > 1) {
        log.isolated = changes.size();
        changes.reversed().forEach(log.changes::addFirst);
        changes.clear();
      }
      changes.forEach(change -> change.onRefusal.accept(error));
      // The outdated topics get another round, unless they were refused on their own.
      if (!changes.isEmpty() || log.isolated > 0) {
        log.outdated.addAll(counts.keySet());
      }
      counts.clear();
    }

    private void onMarker(boolean isReached) {
      applying = this;
      changes.forEach(change -> change.done.complete(isReached));
      applying = null;
      endIfDone();
    }

    private void endIfDone() {
      if (hasEnded || !hasReply || !marker.isDone()) {
        return;
      }
      hasEnded = true;
      counts.forEach((topic, count) -> {
        if (hasFailed || count != subscriptions.count(topic)) {
          log.outdated.add(topic);
        }
      });
      log.onRoundEnded(hasFailed);
      if (stored != null) {
        stored.complete(!hasFailed);
      }
    }
  }
}
