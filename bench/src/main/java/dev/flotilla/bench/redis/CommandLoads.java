package dev.flotilla.bench.redis;

import static dev.flotilla.bench.protocol.RespProtocol.ascii;
import static dev.flotilla.bench.redis.BulkCommands.text;

import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.load.LoadRun;
import dev.flotilla.bench.load.OperationSource;
import dev.flotilla.bench.protocol.FormProtocol;
import dev.flotilla.bench.protocol.Protocol;
import dev.flotilla.bench.protocol.RespConnection;
import dev.flotilla.bench.protocol.RespProtocol;
import dev.flotilla.bench.protocol.RespTransactions;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.bench.testbed.Scale;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/**
 * Creates the Redis benchmark's workloads that repeat a single command, and preloads the data that
 * they need. Each {@link RespProtocol} is given a pipeline depth, and whether to send {@code
 * WAITAOF}. A {@link Dataset} generates numbered keys and their values, and {@link Scale} has the
 * sizes that all benchmarks share.
 */
final class CommandLoads {
  private static final int PIPELINE_DEPTH = 16;
  private static final int ELEMENT_BYTES = 16;
  private static final int PROGRESS_ELEMENTS = 1_000_000;

  /** The collection types that can be benchmarked, with their write and length commands. */
  enum CollectionType {
    ZSET("ZADD", "ZCARD"),
    HASH("HSET", "HLEN");

    final String write;
    final String length;

    CollectionType(String write, String length) {
      this.write = write;
      this.length = length;
    }
  }

  private final Dataset strings;
  private final RunLog log;
  private final Set<Integer> preloadedPorts = new HashSet<>();

  CommandLoads(String prefix, int keys, RunLog log) {
    this.strings = new Dataset(prefix, keys, Scale.VALUE_BYTES);
    this.log = log;
  }

  CommandLoop set(int port, boolean waitAof) throws IOException, InterruptedException {
    fillStrings(port);
    return loop(port, new RespProtocol(1, waitAof), writes(strings));
  }

  CommandLoop get(int port) throws IOException, InterruptedException {
    fillStrings(port);
    return loop(port, new RespProtocol(1, /* waitsForDisks= */ false), reads(strings));
  }

  /**
   * Returns a load on the balancer's HTTP form API ({@code POST /request}), with the same keys that
   * SET and GET use. The keys of Redis database 0 are stored under the prefix {@code redis/0/}.
   */
  CommandLoop formPosts(String http, int port, boolean writes)
      throws IOException, InterruptedException {
    fillStrings(port);
    Dataset sameKeys = new Dataset("redis/0/bench-", strings.initialCount(), Scale.VALUE_BYTES);
    return loop(
        RedisServers.port(http),
        new FormProtocol(http),
        writes ? writes(sameKeys) : reads(sameKeys));
  }

  /**
   * Returns a GET load without preloading, for keys that were already loaded through another port.
   */
  CommandLoop getPreloaded(int port) {
    return loop(port, new RespProtocol(1, /* waitsForDisks= */ false), reads(strings));
  }

  CommandLoop pipelines(int port, boolean writes, boolean waitAof)
      throws IOException, InterruptedException {
    fillStrings(port);
    Function<SplittableRandom, LoadOperation> single = writes ? writes(strings) : reads(strings);
    return loop(
        port,
        new RespProtocol(PIPELINE_DEPTH, waitAof),
        random -> {
          List<LoadOperation> all = new ArrayList<>(PIPELINE_DEPTH);
          while (all.size() < PIPELINE_DEPTH) {
            all.add(single.apply(random));
          }
          return new LoadOperation.Pipeline(all);
        });
  }

  CommandLoop setWithExpiry(int port) {
    return loop(
        port,
        RespProtocol.withExpiry(),
        writes(new Dataset("bench-expiring-", strings.initialCount(), Scale.VALUE_BYTES)));
  }

  CommandLoop hset(int port, boolean waitAof) {
    byte[] name = ascii("HSET");
    byte[] field = ascii("field");
    return loop(
        port,
        new RespProtocol(set -> List.of(name, set.key(), field, set.value()), 1, waitAof),
        writes(hashes()));
  }

  CommandLoop multi(int port, boolean waitAof) {
    return loop(port, new RespTransactions(waitAof), writes(hashes()));
  }

  private Dataset hashes() {
    return new Dataset("bench-hash-", strings.initialCount(), Scale.VALUE_BYTES);
  }

  CommandLoop incr(List<Integer> ports) {
    List<byte[]> arguments = List.of(ascii("INCR"), ascii("bench-counter"));
    return new CommandLoop(
        ports,
        Scale.CLIENTS,
        new RespProtocol(_ -> arguments, 1, /* waitsForDisks= */ false),
        writes(strings),
        log);
  }

  CommandLoop lpush(List<Integer> ports) {
    byte[] name = ascii("LPUSH");
    byte[] key = ascii("bench-list");
    RespProtocol protocol =
        new RespProtocol(set -> List.of(name, key, set.value()), 1, /* waitsForDisks= */ false);
    return new CommandLoop(ports, Scale.CLIENTS, protocol, writes(strings), log);
  }

  /**
   * Returns a load that updates the score or value of random elements of one collection, whose size
   * stays constant.
   */
  CommandLoop collection(int port, CollectionType type, int size, boolean waitAof)
      throws IOException, InterruptedException {
    // The hash tag puts the collections of all sizes in the same group.
    String key = "{bench}" + RunLog.label(type) + "-" + size;
    Dataset elements = new Dataset("member-", size, ELEMENT_BYTES);
    fill(port, key, type, elements);
    byte[] name = ascii(type.write);
    byte[] keyBytes = ascii(key);
    Function<LoadOperation.Set, List<byte[]>> arguments =
        type == CollectionType.ZSET
            ? set -> List.of(name, keyBytes, ascii(score(size)), set.key())
            : set -> List.of(name, keyBytes, set.key(), set.value());
    return loop(port, new RespProtocol(arguments, 1, waitAof), writes(elements));
  }

  private static String score(int size) {
    return Integer.toString(ThreadLocalRandom.current().nextInt(size));
  }

  /**
   * Fills the collection, unless an earlier run has done so. The scores are ascending, which is
   * cheaper to load than random scores.
   */
  private void fill(int port, String key, CollectionType type, Dataset elements)
      throws IOException, InterruptedException {
    int size = elements.initialCount();
    SplittableRandom random = new SplittableRandom(1);
    try (BulkCommands bulk = new BulkCommands(port)) {
      if (bulk.call(type.length, key).equals("" + size)) {
        return;
      }
      for (int done = 0; done < size; done += PROGRESS_ELEMENTS) {
        log.print("filling %s, from element %,d", key, done);
        int first = done;
        bulk.sendChunked(
            List.of(type.write, key),
            Math.min(PROGRESS_ELEMENTS, size - done),
            i -> {
              LoadOperation.Set element = elements.set(first + i, random);
              return type == CollectionType.ZSET
                  ? List.of("" + (first + i), text(element.key()))
                  : List.of(text(element.key()), text(element.value()));
            });
      }
      String length = bulk.call(type.length, key);
      if (!length.equals("" + size)) {
        throw new IOException(key + " has " + length + " elements");
      }
    }
  }

  private void fillStrings(int port) throws IOException, InterruptedException {
    if (preloadedPorts.contains(port)) {
      return;
    }
    SplittableRandom random = new SplittableRandom(1);
    try (BulkCommands bulk = new BulkCommands(port)) {
      bulk.sendChunked(
          List.of("MSET"),
          strings.initialCount(),
          number -> {
            LoadOperation.Set set = strings.set(number, random);
            return List.of(text(set.key()), text(set.value()));
          });
    }
    preloadedPorts.add(port);
  }

  /** Preloads with single SETs. A large MSET over dozens of groups may time out on cold JVMs. */
  void fillStringsOneByOne(int port) throws IOException, InterruptedException {
    InetSocketAddress server = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    new LoadRun(_ -> {}, System::nanoTime)
        .load(
            new RespProtocol(1, /* waitsForDisks= */ false).drivers(server, SystemDrivers.TIMEOUT),
            /* threads= */ 1,
            OperationSource.everyKey(strings, /* seed= */ 1));
    preloadedPorts.add(port);
  }

  /** Reads every string through each port, so that the balancers cache them. */
  void fillCaches(List<Integer> ports) throws IOException {
    List<List<List<String>>> pipelines =
        IntStream.range(0, strings.initialCount())
            .mapToObj(number -> List.of("GET", text(strings.key(number))))
            .gather(Gatherers.windowFixed(BulkCommands.ELEMENTS_PER_COMMAND))
            .toList();
    for (int port : ports) {
      try (RespConnection connection = new RespConnection(port, Duration.ofMinutes(1))) {
        for (List<List<String>> pipeline : pipelines) {
          connection.sendAll(pipeline);
          for (int i = 0; i < pipeline.size(); i++) {
            connection.readReply();
          }
        }
      }
    }
  }

  private CommandLoop loop(
      int port, Protocol<?> protocol, Function<SplittableRandom, LoadOperation> operations) {
    return new CommandLoop(List.of(port), Scale.CLIENTS, protocol, operations, log);
  }

  static Function<SplittableRandom, LoadOperation> writes(Dataset data) {
    return random -> data.set(random.nextInt(data.initialCount()), random);
  }

  private static Function<SplittableRandom, LoadOperation> reads(Dataset data) {
    return random -> data.get(random.nextInt(data.initialCount()));
  }
}
