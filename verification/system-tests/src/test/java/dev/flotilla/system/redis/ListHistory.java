package dev.flotilla.system.redis;

import static dev.flotilla.system.redis.RedisCallers.call;
import static dev.flotilla.system.redis.RedisCallers.isFault;
import static dev.flotilla.system.redis.RedisCallers.next;
import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.history.RecordedTransaction;
import dev.flotilla.history.RecordedTransaction.Access;
import dev.flotilla.history.RecordedTransaction.Append;
import dev.flotilla.history.RecordedTransaction.Read;
import dev.flotilla.history.SerializabilityChecker;
import dev.flotilla.history.TransactionRecorder;
import dev.flotilla.history.TransactionRecorder.PendingTransaction;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A list-append workload: callers append unique elements to a few strings, and read them far more
 * often, over the Redis protocol and HTTP. A read on the stale-read port has its start time moved
 * back by the staleness bound, and is then checked like any other read.
 */
final class ListHistory implements AutoCloseable {
  static final Duration BOUND = Duration.ofMillis(100);

  private static final int LISTS = 6;
  private static final int ELEMENTS_PER_GENERATION = 150;

  /** A TTL that is shorter than an injected clock jump, but longer than the test. */
  private static final String TTL_SECONDS = "3000";

  private final TransactionRecorder recorder = new TransactionRecorder(System::nanoTime);
  private final TransactionRecorder staleReads = new TransactionRecorder(System::nanoTime);
  private final AtomicInteger elements = new AtomicInteger();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /**
   * Deduplicates parsed values. Most reads return the same lists, and copies would exhaust the
   * heap.
   */
  private final Map<String, List<String>> parsed = new ConcurrentHashMap<>();

  /**
   * Starts the callers. The read-only caller keeps running while the writers wait for a new leader.
   */
  void startCallers(RedisCallers callers, RedisCluster cluster, int balancer) {
    String address = cluster.balancerAddresses().get(balancer);
    callers.start("reader", balancer, this::readInEachWay);
    callers.start(
        "writer",
        balancer,
        socket ->
            append(socket, pick(1).getFirst()) && readInEachWay(socket) && appendToTwo(socket));
    callers.start("HTTP", balancer, _ -> readAndAppendOverHttp(address));
  }

  /**
   * Starts a caller on the stale-read port. The caller must keep its connection, because it checks
   * that its reads are monotonic.
   */
  void startStaleCaller(RedisCallers callers, int port) {
    Map<String, Integer> lengths = new HashMap<>();
    callers.startAt(port, "stale at " + port, socket -> readStaleAndAppend(socket, lengths));
  }

  private static List<String> lists(int generation) {
    return IntStream.range(0, LISTS).mapToObj(i -> "list:" + generation + ":" + i).toList();
  }

  private int generation() {
    return elements.get() / ELEMENTS_PER_GENERATION;
  }

  private List<String> pick(int count) {
    List<String> keys = new ArrayList<>(lists(generation()));
    Collections.shuffle(keys);
    return keys.subList(0, count);
  }

  private String newElement() {
    return Integer.toString(elements.incrementAndGet());
  }

  private Read read(String key, String value) {
    return new Read(
        key,
        parsed.computeIfAbsent(
            value, _ -> value.isEmpty() ? List.of() : List.of(value.split(","))));
  }

  /** The values in a reply, with an empty one for each absent key. */
  private static List<String> values(String reply) {
    return Stream.of(reply.split(" "))
        .filter(word -> word.equals("$-1") || word.endsWith(","))
        .map(word -> word.equals("$-1") ? "" : word)
        .toList();
  }

  /** Records the outcome of a read and returns the lists read, or an empty list after a fault. */
  private List<Read> end(PendingTransaction begun, List<String> keys, String reply) {
    if (isFault(reply)) {
      begun.refused();
      return List.of();
    }
    List<String> values = values(reply);
    assertThat(values).as(reply).hasSameSizeAs(keys);
    List<Read> reads =
        IntStream.range(0, keys.size()).mapToObj(i -> read(keys.get(i), values.get(i))).toList();
    begun.committed(reads);
    return reads;
  }

  private List<Read> get(TransactionRecorder history, RespSocket socket, String key)
      throws IOException {
    return end(history.begin(List.of()), List.of(key), call(socket, "GET", key));
  }

  private boolean getAll(RespSocket socket, List<String> keys) throws IOException {
    String[] words = Stream.concat(Stream.of("MGET"), keys.stream()).toArray(String[]::new);
    return !end(recorder.begin(List.of()), keys, call(socket, words)).isEmpty();
  }

  private boolean readInEachWay(RespSocket socket) throws IOException {
    boolean succeeded = true;
    for (String key : pick(3)) {
      succeeded &= !get(recorder, socket, key).isEmpty();
    }
    List<String> keys = pick(3);
    List<PendingTransaction> pipeline = keys.stream().map(_ -> recorder.begin(List.of())).toList();
    socket.write(String.join("", keys.stream().map(key -> command("GET", key)).toList()));
    for (int i = 0; i < keys.size(); i++) {
      succeeded &= !end(pipeline.get(i), List.of(keys.get(i)), next(socket)).isEmpty();
    }
    return getAll(socket, pick(3)) && succeeded;
  }

  private static boolean endWrite(PendingTransaction begun, String reply) {
    if (!isFault(reply)) {
      begun.committed();
    } else if (!reply.startsWith("-TIMEOUT")) {
      begun.refused();
    }
    return !isFault(reply);
  }

  private boolean append(RespSocket socket, String key) throws IOException {
    return append(socket, key, newElement());
  }

  private boolean append(RespSocket socket, String key, String element) throws IOException {
    PendingTransaction begun = recorder.begin(List.of(new Append(key, element)));
    return endWrite(begun, call(socket, "APPEND", key, element + ","));
  }

  private boolean appendToTwo(RespSocket socket) throws IOException {
    List<String> keys = pick(2);
    String element = newElement();
    socket.write(
        command("MULTI")
            + command("APPEND", keys.getFirst(), element + ",")
            + command("APPEND", keys.getLast(), element + ",")
            + command("EXPIRE", keys.getLast(), TTL_SECONDS));
    assertThat(List.of(next(socket), next(socket), next(socket), next(socket)))
        .containsExactly("+OK", "+QUEUED", "+QUEUED", "+QUEUED");
    PendingTransaction begun =
        recorder.begin(keys.stream().map(key -> new Append(key, element)).toList());
    return endWrite(begun, call(socket, "EXEC"));
  }

  private boolean readStaleAndAppend(RespSocket socket, Map<String, Integer> lengths)
      throws IOException {
    for (int i = 0; i < 5; i++) {
      for (String key : pick(LISTS)) {
        for (Read read : get(staleReads, socket, key)) {
          Integer before = lengths.put(key, read.elements().size());
          assertThat(read.elements()).hasSizeGreaterThanOrEqualTo(before == null ? 0 : before);
        }
      }
    }
    String key = pick(1).getFirst();
    String element = newElement();
    if (!append(socket, key, element)) {
      return false;
    }
    List<Read> own = get(staleReads, socket, key);
    own.forEach(read -> assertThat(read.elements()).as("its own write").contains(element));
    return !own.isEmpty();
  }

  private boolean readAndAppendOverHttp(String balancer) {
    boolean appended = false;
    List<String> keys = pick(4);
    for (String key : keys) {
      URI uri = URI.create("http://" + balancer + "/v1/kv/redis/0/" + key);
      PendingTransaction reading = recorder.begin(List.of());
      Optional<HttpResponse<String>> answer = send(HttpRequest.newBuilder(uri), 200, 404);
      if (answer.isEmpty()) {
        reading.refused();
        return false;
      }
      String value = answer.get().statusCode() == 404 ? "" : answer.get().body();
      reading.committed(List.of(read(key, value)));
      if (key.equals(keys.getLast())) {
        appended = put(uri, key, value, answer.get().headers().firstValue("ETag"));
      }
    }
    return appended;
  }

  /** Appends with a conditional PUT and returns whether the outcome is known. */
  private boolean put(URI uri, String key, String before, Optional<String> revision) {
    String element = newElement();
    List<Access> steps = List.of(read(key, before), new Append(key, element));
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri)
            .PUT(HttpRequest.BodyPublishers.ofString(before + element + ","))
            .header(before.isEmpty() ? "If-None-Match" : "If-Match", revision.orElse("*"));
    PendingTransaction begun = recorder.begin(steps);
    Optional<HttpResponse<String>> answer = send(request, 200, 201, 204, 412);
    if (answer.isPresent() && answer.get().statusCode() == 412) {
      begun.refused();
    } else if (answer.isPresent()) {
      begun.committed();
    }
    return answer.isPresent();
  }

  /** Returns the response, or empty after a fault. */
  private Optional<HttpResponse<String>> send(HttpRequest.Builder request, Integer... expected) {
    try {
      HttpResponse<String> answer =
          http.send(
              request.timeout(RedisCluster.PATIENCE).build(), HttpResponse.BodyHandlers.ofString());
      if (answer.statusCode() == 503 || answer.statusCode() == 504) {
        return Optional.empty();
      }
      assertThat(answer.statusCode()).as(answer.body()).isIn((Object[]) expected);
      return Optional.of(answer);
    } catch (IOException _) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Returns the number of key reads, excluding stale reads. */
  long reads() {
    return recorder.history().stream()
        .flatMap(transaction -> transaction.steps().stream())
        .filter(Read.class::isInstance)
        .count();
  }

  /** Reads all lists, since only a read shows a lost append, and judges the history. */
  String check(RespSocket socket) throws IOException {
    for (int generation = 0; generation <= generation(); generation++) {
      assertThat(getAll(socket, lists(generation))).isTrue();
    }
    List<RecordedTransaction> all = new ArrayList<>(recorder.history());
    for (RecordedTransaction read : staleReads.history()) {
      all.add(
          new RecordedTransaction(
              all.size() + 1,
              read.steps(),
              read.callNanos() - BOUND.toNanos(),
              read.returnNanos(),
              read.outcome()));
    }
    SerializabilityChecker.Report report = SerializabilityChecker.check(all);
    assertThat(report.passed()).as(report.toString()).isTrue();
    return report + ", with " + elements + " appends";
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
