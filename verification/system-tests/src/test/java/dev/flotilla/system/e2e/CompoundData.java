package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.StoredValue;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * Data that spans several records: accounts that transactions change together, and sorted sets that
 * exceed one page of a slot migration. There is a single writer, so the expected content is known
 * exactly.
 */
final class CompoundData {
  /** Enough accounts that most slot migrations include one. */
  private static final int ACCOUNTS = 256;

  private static final int SETS = 4;
  private static final int FIRST_MEMBERS = 8_000;
  private static final int MEMBERS_PER_CALL = 500;

  private final FlotillaClient client;
  private final int redisPort;
  private final SplittableRandom random = new SplittableRandom(1);
  private final long[] balances = new long[ACCOUNTS];

  /** The size of each sorted set, whose members are numbered from 0. */
  private int members;

  CompoundData(FlotillaClient client, int redisPort) throws IOException {
    this.client = client;
    this.redisPort = redisPort;
    try (RespSocket redis = connect()) {
      while (members < FIRST_MEMBERS) {
        grow(redis, MEMBERS_PER_CALL);
      }
    }
  }

  /** Changes the data until it is closed, and then checks all of it. */
  final class Writer implements AutoCloseable {
    private final int membersBefore = members;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile boolean running = true;

    private void run() {
      try (RespSocket redis = connect()) {
        while (running) {
          transfer();
          grow(redis, 1);
        }
        ended.complete(null);
      } catch (Throwable e) {
        ended.completeExceptionally(e);
      }
    }

    @Override
    public void close() throws IOException {
      running = false;
      ended.join();
      assertThat(members).as("members after the writes").isGreaterThan(membersBefore);
      check();
    }
  }

  Writer write() {
    Writer writer = new Writer();
    Thread.ofPlatform().daemon().name("compound-writer").start(writer::run);
    return writer;
  }

  private RespSocket connect() throws IOException {
    RespSocket redis = new RespSocket(SuiteSecurity.socket(SuiteSecurity.Party.CLIENT), redisPort);
    redis.socket().setSoTimeout(60_000);
    return redis;
  }

  private void transfer() {
    int from = random.nextInt(ACCOUNTS);
    int to = (from + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
    List<Long> found =
        client.transact(tx -> {
          List<Long> read = balances(tx.getAll(account(from), account(to)));
          tx.add(account(from), -1);
          tx.add(account(to), 1);
          return read;
        });
    assertThat(found)
        .as("accounts %d and %d", from, to)
        .containsExactly(balances[from], balances[to]);
    balances[from]--;
    balances[to]++;
  }

  private void grow(RespSocket redis, int count) {
    for (int set = 0; set < SETS; set++) {
      List<String> words = new ArrayList<>(List.of("ZADD", "set/" + set));
      for (int number = members; number < members + count; number++) {
        words.addAll(List.of(Integer.toString(number), member(number)));
      }
      assertThat(call(redis, words.toArray(String[]::new))).startsWith(":");
    }
    members += count;
  }

  void check() throws IOException {
    List<String> accounts = IntStream.range(0, ACCOUNTS).mapToObj(CompoundData::account).toList();
    List<Long> found = client.transact(tx -> balances(tx.getAll(accounts)));
    assertThat(found).as("the accounts").isEqualTo(Arrays.stream(balances).boxed().toList());
    try (RespSocket redis = connect()) {
      for (int set = 0; set < SETS; set++) {
        assertThat(call(redis, "ZCARD", "set/" + set)).isEqualTo(":" + members);
        for (int first = 0; first < members; first += MEMBERS_PER_CALL) {
          int end = Math.min(members, first + MEMBERS_PER_CALL);
          assertThat(call(redis, "ZRANGE", "set/" + set, "" + first, "" + (end - 1)))
              .isEqualTo(
                  IntStream.range(first, end)
                      .mapToObj(CompoundData::member)
                      .map(member -> " $" + member.length() + " " + member)
                      .collect(Collectors.joining("", "*" + (end - first), "")));
        }
      }
    }
  }

  /**
   * Sends a command, retrying if a stalled slot migration or a failover delays it. All commands
   * used here are idempotent.
   */
  private static String call(RespSocket redis, String... words) {
    return Awaitility.await(words[0])
        .atMost(Duration.ofMinutes(2))
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .until(
            () -> redis.write(RespSocket.command(words)).read(),
            reply -> !reply.matches("(?s)-(TRYAGAIN|LOADING|TIMEOUT) .*"));
  }

  private static List<Long> balances(List<Optional<StoredValue>> values) {
    return values.stream()
        .map(value -> value.map(it -> Long.parseLong(it.text())).orElse(0L))
        .toList();
  }

  private static String account(int number) {
    return "account/" + number;
  }

  private static String member(int number) {
    return (number + "-").repeat(10);
  }
}
