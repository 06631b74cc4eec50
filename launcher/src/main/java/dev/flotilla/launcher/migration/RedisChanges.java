package dev.flotilla.launcher.migration;

import static dev.flotilla.launcher.migration.RedisLink.command;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Batch;
import dev.flotilla.redis.resp.Reply;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Collects the keys that the source's notifications name. A thread reads them as they come, because
 * Redis disconnects a subscriber that falls behind.
 */
final class RedisChanges implements ChangeFeed {
  private static final Pattern CHANNEL = Pattern.compile("__key(space|event)@(\\d{1,9})__:");

  private final RedisEndpoint source;
  private final RedisScope scope;
  private @Nullable Subscription subscription;
  private Batch batch = new Batch();

  RedisChanges(RedisEndpoint source, RedisScope scope) {
    this.source = source;
    this.scope = scope;
  }

  /** Whether this value of notify-keyspace-events reports the changes of every type. */
  static boolean areReported(String flags) {
    return (flags.contains("K") || flags.contains("E"))
        && (flags.contains("A") || "g$lshzt".chars().allMatch(flag -> flags.indexOf(flag) >= 0));
  }

  @Override
  public void subscribe() throws IOException, CopyException {
    RedisLink link = source.connect();
    try {
      link.call("PSUBSCRIBE", "__key*@*__:*");
      link.waitWithoutTimeout();
    } catch (IOException | CopyException e) {
      link.close();
      throw e;
    }
    Subscription opened = new Subscription(link);
    subscription = opened;
    Thread.ofPlatform().daemon().name("redis-changes").start(opened::listen);
  }

  /** All changes that the source has made before this call, and has not reported earlier. */
  @Override
  public Batch take() throws IOException, CopyException, InterruptedException {
    boolean isLost = subscription == null || !subscription.catchUp();
    if (isLost) {
      close();
      subscribe();
    }
    synchronized (this) {
      Batch taken = batch;
      batch = new Batch();
      taken.isIncomplete |= isLost;
      return taken;
    }
  }

  private synchronized void note(ByteString channel, ByteString message) {
    Matcher start = CHANNEL.matcher(channel.toStringUtf8());
    if (!start.lookingAt()) {
      return;
    }
    boolean isByKey = start.group(1).equals("space");
    ByteString key = isByKey ? channel.substring(start.end()) : message;
    ByteString event = isByKey ? message : channel.substring(start.end());
    int database = Integer.parseInt(start.group(2));
    if (!scope.has(database, key) || event.toStringUtf8().equals("keymiss")) {
      return;
    }
    batch.add(database, key, event.toStringUtf8().equals("expired"));
  }

  @Override
  public void close() {
    if (subscription != null) {
      subscription.link.close();
      subscription = null;
    }
  }

  private final class Subscription {
    private final RedisLink link;
    private final Semaphore answers = new Semaphore(0);
    private volatile boolean hasEnded;

    Subscription(RedisLink link) {
      this.link = link;
    }

    /** The answer to a PING follows all earlier notifications. False if none comes. */
    boolean catchUp() throws InterruptedException {
      try {
        link.send(List.of(command("PING")));
      } catch (IOException e) {
        return false;
      }
      return answers.tryAcquire(RedisLink.CALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS) && !hasEnded;
    }

    void listen() {
      try {
        while (true) {
          if (link.receive() instanceof Reply.Array message && message.items().size() == 4) {
            List<ByteString> words = RedisReplies.strings(message);
            note(words.get(2), words.get(3));
          } else {
            answers.release();
          }
        }
      } catch (IOException | CopyException e) {
        hasEnded = true;
        answers.release();
      }
    }
  }
}
