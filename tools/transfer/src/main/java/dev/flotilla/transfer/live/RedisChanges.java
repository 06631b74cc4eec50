package dev.flotilla.transfer.live;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisReplies;
import dev.flotilla.transfer.resp.RedisServerException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ChangeFeed} for a live import from a Redis server (the source). Subscribes to keyspace
 * notifications, and polls the command statistics to detect changes that send no notification.
 */
public final class RedisChanges implements ChangeFeed {
  private static final Pattern CHANNEL = Pattern.compile("__key(space|event)@(\\d{1,9})__:");
  private static final String NOTIFY_SETTING = "notify-keyspace-events";
  private static final String CONFIG_SET = "config|set";

  /** The events that leave a stream's existing entries unchanged, or only trim the oldest. */
  private static final Pattern KEEPS_ENTRIES =
      Pattern.compile("xadd|xtrim|xgroup-.*|expire|persist");

  /**
   * The commands that change keys without a notification, or hide such a command. This includes all
   * module commands, whose names contain a dot, except those of the search module, which change no
   * key.
   */
  private static final Pattern UNREPORTED_COMMANDS =
      Pattern.compile(
          "(?i)flush(db|all)|swapdb|sflush|trimslots|debug|replicaof|slaveof|failover|pfdebug|vadd"
              + "|config\\|resetstat|cluster\\|(reset|flushslot|setslot|failover|replicate)"
              + "|(?!_?ft\\.|search\\.).*\\..*");

  private final RedisEndpoint source;

  private final RedisScope scope;

  private final boolean assumeNotifications;
  private @Nullable ChangeSubscription subscription;
  private long maxBytes;

  /** How many failovers {@code source} had followed when the subscription began. */
  private long failovers;

  private boolean readsStatistics = true;

  /** The previous event's key if it was {@code hexpired}, whose {@code del} is no client's. */
  private volatile @Nullable ByteString expiringHash;

  // Until a notification arrives, only an unchanged write counter supports the operator's assertion
  // that notifications are enabled.
  private boolean mayHaveWrites;
  private volatile boolean hasReceivedWrites;
  private ServerSample sample =
      new ServerSample(null, new CommandCounters(Map.of()), new SourceState(Map.of(), 0));

  /**
   * The server's settings and counters at one moment. {@code flags} is the value of
   * notify-keyspace-events, or null if the server hides it.
   */
  private record ServerSample(
      @Nullable String flags, CommandCounters counters, SourceState state) {}

  /**
   * Creates a feed. With {@code assumeNotifications}, the operator asserts that notifications are
   * enabled, for a source that hides the setting.
   */
  public RedisChanges(RedisEndpoint source, RedisScope scope, boolean assumeNotifications) {
    this.source = source;
    this.scope = scope;
    this.assumeNotifications = assumeNotifications;
  }

  /** Returns whether this value of notify-keyspace-events reports the changes of every type. */
  public static boolean coversAllTypes(String flags) {
    return (flags.contains("K") || flags.contains("E"))
        && (flags.contains("A") || "g$lshzt".chars().allMatch(flag -> flags.indexOf(flag) >= 0));
  }

  @Override
  public void subscribe(long maxBytes) {
    this.maxBytes = maxBytes;
    sample = inspect(/* readsSetting= */ true);
    RedisLink link = source.connect();
    try {
      link.call("PSUBSCRIBE", "__key*@*__:*");
      subscription = new ChangeSubscription(link, maxBytes, this::parse);
      failovers = source.failovers();
    } catch (RedisServerException e) {
      link.close();
      throw e;
    }
  }

  private ServerSample inspect(boolean readsSetting) {
    // Wraps the fields of the INFO reply. The 0 is a connection number, which is unused here.
    SourceState state = new SourceState(source.info(), 0);
    CommandCounters counters = CommandCounters.of(source);
    return new ServerSample(readsSetting ? source.setting(NOTIFY_SETTING) : null, counters, state);
  }

  @Override
  public Optional<String> unreliableReason() {
    String flags = sample.flags();
    if (flags == null && !assumeNotifications) {
      return Optional.of(
          "the source refuses CONFIG GET "
              + NOTIFY_SETTING
              + ". If that setting has the letters EA, say so with --redis-notifies");
    }
    if (flags == null
        && !hasReceivedWrites
        && (mayHaveWrites || !sample.state().hasWriteCounter())) {
      return Optional.of("the source has sent no notification, although it may have been written");
    }
    if (flags != null && (!coversAllTypes(flags) || !flags.contains("A"))) {
      return Optional.of("the source's " + NOTIFY_SETTING + " lacks the letters EA");
    }
    if (sample.state().isReplica()) {
      return Optional.of("the source is a replica, which reloads its keys without notifications");
    }
    return sample.counters().calls().isEmpty()
        ? Optional.of("the source has no INFO COMMANDSTATS, which would show a flush")
        : Optional.empty();
  }

  @Override
  public ChangeBatch take(boolean upToNow) throws InterruptedException {
    // active.take() removes the collected keys from the subscription, so it comes last: if a
    // request to the source throws, the keys remain for the retry.
    ChangeSubscription active = Objects.requireNonNull(subscription);
    String lossReason;
    if (failovers == source.failovers() && active.catchUp()) {
      lossReason =
          readsStatistics && (unreliableReason().isEmpty() || hasNewSetting())
              ? unreportedChange()
              : null;
    } else {
      active.close();
      subscribe(maxBytes);
      lossReason = ChangeBatch.NOTIFICATIONS_LOST;
    }
    ChangeBatch batch = active.take();
    batch.lossReason = lossReason == null ? batch.lossReason : lossReason;
    return batch;
  }

  @Override
  public void ignoreStatistics() {
    readsStatistics = false;
  }

  /**
   * Returns whether the notification setting has changed. CONFIG SET is not replicated, so an
   * operator may have to repeat it on a promoted replica.
   */
  private boolean hasNewSetting() {
    return sample.flags() != null
        && !Objects.equals(sample.flags(), source.setting(NOTIFY_SETTING));
  }

  private @Nullable String unreportedChange() {
    ServerSample before = sample;
    sample = inspect(before.flags() != null);
    mayHaveWrites |= sample.state().wasWrittenSince(before.state());
    if (!Objects.equals(before.flags(), sample.flags()) || sample.state().isReplica()) {
      return "The source's settings have changed";
    }

    return sample
        .counters()
        .findCommandSince(before.counters(), UNREPORTED_COMMANDS)
        .or(() -> Optional.of("CONFIG SET").filter(_ -> mayHavePausedNotifications(before)))
        .map(command -> "The source has run " + command)
        .orElse(null);
  }

  /**
   * Returns whether CONFIG SET may have hidden a write since the earlier sample. Both samples have
   * the same setting, so that takes two calls and a write. They are counted anew, because a sample
   * reads its counters before the setting.
   */
  private boolean mayHavePausedNotifications(ServerSample before) {
    if (sample.counters().callsSince(before.counters(), CONFIG_SET) == 0) {
      return false;
    }
    ServerSample after = inspect(/* readsSetting= */ false);
    return before.flags() == null
        || (after.counters().callsSince(before.counters(), CONFIG_SET) != 1
            && (!after.state().hasWriteCounter() || after.state().wasWrittenSince(before.state())));
  }

  private void parse(List<? extends Reply> message, ChangeBatch batch) {
    ByteString channel = RedisReplies.bytes(message.get(message.size() - 2));
    ByteString text = RedisReplies.bytes(message.getLast());
    Matcher start = CHANNEL.matcher(channel.toStringUtf8());
    if (!start.lookingAt()) {
      return;
    }
    boolean isKeyspaceChannel = start.group(1).equals("space");
    ByteString key = isKeyspaceChannel ? channel.substring(start.end()) : text;
    String event = (isKeyspaceChannel ? text : channel.substring(start.end())).toStringUtf8();
    int database = Integer.parseInt(start.group(2));
    boolean isExpiry =
        event.endsWith("expired") || (event.equals("del") && key.equals(expiringHash));
    expiringHash = isExpiry && !event.equals("expired") ? key : null;
    if (!hasReceivedWrites && !isExpiry && !event.matches("evicted|keymiss")) {
      hasReceivedWrites = true;
    }
    if (scope.includes(database, key) && !event.equals("keymiss")) {
      batch.add(new DatabaseKey(database, key), isExpiry, KEEPS_ENTRIES.matcher(event).matches());
    }
  }

  @Override
  public void close() {
    if (subscription != null) {
      subscription.close();
    }
  }
}
