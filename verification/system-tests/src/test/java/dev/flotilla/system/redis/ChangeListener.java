package dev.flotilla.system.redis;

import static dev.flotilla.system.redis.RedisCallers.call;
import static dev.flotilla.system.redis.RedisCallers.isFault;
import static dev.flotilla.system.redis.RedisCallers.next;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * Creates a few keys through one balancer and waits for a notification of each from another. A
 * missed notification blocks the step, unless a full invalidation arrives or the connection closes.
 */
final class ChangeListener implements RedisCallers.Step, AutoCloseable {

  enum Way {
    TRACKING,
    BROADCAST,
    KEYSPACE,
    SHARDED
  }

  private static final int MAX_KEYS = 8;
  private static final String FORGET_ALL = ">2 $10 invalidate _";

  /**
   * An idempotent script that creates the keys. Each key's channel is in a different slot than the
   * key.
   */
  private static final String CREATE =
      """
      for i, key in ipairs(KEYS) do
        if redis.call('sadd', key, 1) == 1 and ARGV[1] ~= '' then
          redis.call('spublish', ARGV[1] .. 'channel' .. i, key)
        end
      end
      """;

  private final RedisCluster cluster;
  private final int writersBalancer;
  private final Way way;
  private final String prefix;
  private final Pattern number;
  private final Set<Long> unheard = new TreeSet<>();
  private @Nullable RespSocket listening;
  private @Nullable RespSocket writer;
  private long keys;
  private boolean hasForgotten;

  /** The number of the first key created since the current connection subscribed. */
  private long firstOwed;

  ChangeListener(RedisCluster cluster, int writersBalancer, Way way) {
    this.cluster = cluster;
    this.writersBalancer = writersBalancer;
    this.way = way;
    this.prefix = way + ":" + writersBalancer + ":";
    this.number = Pattern.compile(prefix + "(\\d+)");
  }

  @Override
  public boolean run(RespSocket socket) throws IOException {
    if (!socket.equals(listening)) {
      firstOwed = keys;
      listen(socket);
      listening = socket;
    }
    List<String> names = new ArrayList<>();
    unheard.clear();
    hasForgotten = false;
    for (int left = 1 + ThreadLocalRandom.current().nextInt(MAX_KEYS); left > 0; left--) {
      names.add(prefix + keys);
      unheard.add(keys++);
    }
    if (way == Way.TRACKING && !keepsCopies(socket, names)) {
      return false;
    }
    create(names);
    while (!unheard.isEmpty()) {
      hear(next(socket));
    }
    return !hasForgotten;
  }

  private void listen(RespSocket socket) throws IOException {
    ask(socket, "HELLO 3");
    List<String> commands =
        switch (way) {
          case TRACKING -> List.of("CLIENT TRACKING ON");
          case BROADCAST -> List.of("CLIENT TRACKING ON BCAST PREFIX " + prefix);
          case KEYSPACE -> List.of("PSUBSCRIBE __keyspace@0__:" + prefix + "*");
          case SHARDED ->
              IntStream.rangeClosed(1, MAX_KEYS)
                  .mapToObj(i -> "SSUBSCRIBE " + prefix + "channel" + i)
                  .toList();
        };
    for (String command : commands) {
      if (isFault(ask(socket, command))) {
        throw new SocketException("it connects again, as a library would");
      }
    }
  }

  /** Sends a command and returns its reply, processing any push messages that precede it. */
  private String ask(RespSocket socket, String command) throws IOException {
    String reply = call(socket, command.split(" ", -1));
    while (reply.startsWith(">") && !reply.contains("subscribe")) {
      hear(reply);
      reply = next(socket);
    }
    return reply;
  }

  /**
   * Reads the keys and returns whether they are still tracked. An invalidation that directly
   * follows the read arrives before the reply to PING.
   */
  private boolean keepsCopies(RespSocket socket, List<String> names) throws IOException {
    return !isFault(ask(socket, "EXISTS " + String.join(" ", names)))
        && ask(socket, "PING").equals("+PONG")
        && unheard.size() == names.size();
  }

  private void hear(String message) {
    if (message.equals(FORGET_ALL)) {
      hasForgotten = true;
      unheard.clear();
    }
    for (MatchResult name : number.matcher(message).results().toList()) {
      long key = Long.parseLong(name.group(1));
      boolean isNews = unheard.remove(key);
      if (way == Way.KEYSPACE || way == Way.SHARDED) {
        assertThat(isNews || key < firstOwed).as("%s comes once", message).isTrue();
      }
      if (way == Way.KEYSPACE) {
        assertThat(message).endsWith(" sadd");
      }
    }
  }

  /**
   * Creates the keys, retrying if the writer's balancer dies so that the listening connection stays
   * open.
   */
  private void create(List<String> names) {
    List<String> words = new ArrayList<>(List.of("EVAL", CREATE, "" + names.size()));
    words.addAll(names);
    words.add(way == Way.SHARDED ? prefix : "");
    List<String> command =
        names.size() == 1 && way != Way.SHARDED ? List.of("SADD", names.getFirst(), "1") : words;
    Awaitility.await("the write of " + names)
        .atMost(RedisCluster.PATIENCE.multipliedBy(3))
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .until(() -> write(command));
  }

  private boolean write(List<String> command) throws IOException {
    try {
      writer = writer == null ? cluster.connect(writersBalancer) : writer;
      writer.socket().setSoTimeout(0);
      return !isFault(call(writer, command.toArray(String[]::new)));
    } catch (SocketException killed) {
      close();
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    if (writer != null) {
      writer.close();
      writer = null;
    }
  }
}
