package dev.flotilla.system.redis;

import static dev.flotilla.system.redis.RedisCallers.call;
import static dev.flotilla.system.redis.RedisCallers.isFault;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * Runs producers and one consumer group on each of several streams, and records their replies to
 * check delivery.
 */
final class StreamQueues {

  /** Enough streams that each Raft group owns some, including a group that is added later. */
  static final List<String> STREAMS = IntStream.range(0, 8).mapToObj(i -> "jobs:" + i).toList();

  /**
   * Matches an entry's id and its value, which is the stream's name. XAUTOCLAIM's cursor does not
   * match, because no fields follow it.
   */
  private static final Pattern ENTRY = Pattern.compile("(\\d+-\\d+) \\*2 \\$2 of \\$\\d+ (\\S+)");

  private record Entry(String stream, String id) {}

  private final Set<Entry> added = ConcurrentHashMap.newKeySet();
  private final Set<Entry> deliveredAsNew = ConcurrentHashMap.newKeySet();
  private final Set<Entry> claimed = ConcurrentHashMap.newKeySet();
  private final Map<Entry, Long> acknowledgedAtNanos = new ConcurrentHashMap<>();

  StreamQueues(RespSocket socket) {
    for (String stream : STREAMS) {
      Awaitility.await("the group")
          .atMost(RedisCluster.PATIENCE)
          .until(
              () -> call(socket, "XGROUP", "CREATE", stream, "workers", "0", "MKSTREAM"),
              reply -> reply.equals("+OK") || reply.startsWith("-BUSYGROUP"));
    }
  }

  void startCallers(RedisCallers callers, int balancer) {
    callers.start("XADD", balancer, this::add);
    callers.start("XREADGROUP", balancer, socket -> read(socket, "reader" + balancer));
    callers.start(
        "XAUTOCLAIM", balancer, socket -> claim(socket, any(), "claimer" + balancer, 300));
  }

  private static String any() {
    return STREAMS.get(ThreadLocalRandom.current().nextInt(STREAMS.size()));
  }

  private boolean add(RespSocket socket) throws IOException {
    String stream = any();
    String reply = call(socket, "XADD", stream, "*", "of", stream);
    if (isFault(reply)) {
      return false;
    }
    assertThat(added.add(new Entry(stream, reply.split(" ", 2)[1]))).as("a new id").isTrue();
    return true;
  }

  /** Reads new entries, and sometimes leaves them unacknowledged, like a consumer that crashes. */
  private boolean read(RespSocket socket, String name) throws IOException {
    String streams = String.join(" ", STREAMS) + " >".repeat(STREAMS.size());
    List<Entry> entries =
        take(
            socket,
            "XREADGROUP GROUP workers " + name + " COUNT 100 BLOCK 5000 STREAMS " + streams);
    entries.forEach(it -> assertThat(deliveredAsNew.add(it)).as("%s is new", it).isTrue());
    return ThreadLocalRandom.current().nextInt(4) > 0 && acknowledge(socket, entries);
  }

  private boolean claim(RespSocket socket, String stream, String name, int idleMillis)
      throws IOException {
    List<Entry> entries =
        take(socket, "XAUTOCLAIM %s workers %s %d 0".formatted(stream, name, idleMillis));
    claimed.addAll(entries);
    return acknowledge(socket, entries);
  }

  private List<Entry> take(RespSocket socket, String command) throws IOException {
    long sentAtNanos = System.nanoTime();
    String reply = call(socket, command.split(" ", -1));
    List<Entry> entries =
        isFault(reply)
            ? List.of()
            : ENTRY
                .matcher(reply)
                .results()
                .map(it -> new Entry(it.group(2), it.group(1)))
                .toList();
    for (Entry entry : entries) {
      assertThat(acknowledgedAtNanos.getOrDefault(entry, sentAtNanos) - sentAtNanos)
          .as("%s has come again after its XACK was answered", entry)
          .isNotNegative();
    }
    return entries;
  }

  /** Acknowledges the entries. Returns false if there are none or an XACK fails. */
  private boolean acknowledge(RespSocket socket, List<Entry> entries) throws IOException {
    for (String stream : STREAMS) {
      List<Entry> own = entries.stream().filter(entry -> entry.stream.equals(stream)).toList();
      if (own.isEmpty()) {
        continue;
      }
      Stream<String> words =
          Stream.concat(Stream.of("XACK", stream, "workers"), own.stream().map(Entry::id));
      if (isFault(call(socket, words.toArray(String[]::new)))) {
        return false;
      }
      own.forEach(entry -> acknowledgedAtNanos.putIfAbsent(entry, System.nanoTime()));
    }
    return !entries.isEmpty();
  }

  /**
   * Consumes the remaining entries after the callers have stopped, checks that none was lost, and
   * returns the counts.
   */
  String drainAndCheck(RespSocket socket) {
    for (String stream : STREAMS) {
      Awaitility.await(stream + " is empty")
          .atMost(RedisCluster.PATIENCE)
          .until(() -> {
            deliveredAsNew.addAll(
                take(socket, "XREADGROUP GROUP workers last STREAMS " + stream + " >"));
            while (claim(socket, stream, "last", 0)) {
              // Each call takes a hundred entries off the list of pending ones.
            }
            return call(socket, "XINFO", "GROUPS", stream).matches(".* pending :0 .* lag :0");
          });
    }
    assertThat(added)
        .as("entries that have reached no consumer")
        .filteredOn(entry -> !deliveredAsNew.contains(entry) && !claimed.contains(entry))
        .isEmpty();
    return "%d added, %d of them claimed".formatted(added.size(), claimed.size());
  }
}
