package dev.flotilla.redis.waiting;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Workers that block on the same empty queues again and again, as Sidekiq's do. */
class IdleWorkersTest {
  private static final int QUEUES = 300;
  private static final String KEYS =
      IntStream.range(0, QUEUES).mapToObj(i -> "q" + i).collect(Collectors.joining(" "));

  private final RedisFixture redis = new RedisFixture();

  private List<Client> workers(int count, String command) {
    List<Client> workers = Stream.generate(redis::connect).limit(count).toList();
    workers.forEach(worker -> worker.send(command.formatted(KEYS, "$ ".repeat(QUEUES))));
    return workers;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "BRPOP %s 0",
        "BZPOPMIN %s 0",
        "BLMPOP 0 300 %s LEFT",
        "XREAD BLOCK 0 STREAMS %s %s"
      })
  void blockingOnKeysThatAreKnownToBeEmptyReadsAndLocksNothing(String command) {
    workers(1, command);
    redis.advance(Duration.ofMillis(100));
    workers(1, command);
    redis.advance(Duration.ofMillis(100));
    redis.groups.recording = true;
    List<Client> idle = workers(30, command);
    redis.advance(Duration.ofMillis(100));
    assertThat(idle).allMatch(worker -> worker.blocked);
    assertThat(redis.groups.commands.size()).as("commands").isZero();
    assertThat(redis.groups.queries.size()).as("queries").isZero();
    assertThat(redis.groups.rollCalls).allMatch(call -> call.getKeysCount() == 0);
  }

  @Test
  void aJobDoesNotWaitForWorkersThatAreAboutToBlock() {
    Client first = workers(1, "BRPOP %s 0").getFirst();
    redis.advance(Duration.ofMillis(100));
    redis.groups.roundTrip = Duration.ofNanos(500_000);
    workers(500, "BRPOP %s 0");
    long start = redis.now();
    redis.run("LPUSH q150 job");
    assertThat(redis.now() - start).as("round trips of the push").isLessThanOrEqualTo(4);
    assertThat(ReplyText.of(first.await())).containsExactly("[q150, job]");
    assertThat(redis.now() - start).as("round trips of the job").isLessThanOrEqualTo(12);
  }

  @Test
  void aNewWorkerSeesWhatTheWatchHasNotReportedYet() {
    workers(2, "BRPOP %s 0");
    redis.advance(Duration.ofMillis(100));
    redis.groups.holdEvents(true);
    redis.addBalancer().connect().pipeline("LPUSH q1 first second job", "SET q2 text");
    assertThat(ReplyText.of(redis.connect().run("BRPOP q0 q1 0.001"))).isEqualTo("[q1, job]");
    assertThat(ReplyText.of(redis.connect().run("BRPOP q2 0.001"))).startsWith("-WRONGTYPE");
  }

  @Test
  void workersShareReadsRegardlessOfTheOrderOfTheirKeys() {
    List<String> queues = new ArrayList<>(List.of(KEYS.split(" ")));
    Random random = new Random(1);
    List<Client> crowd = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      Collections.shuffle(queues, random);
      crowd.addAll(workers(1, "BRPOP " + String.join(" ", queues) + " 2"));
    }
    redis.advance(Duration.ofSeconds(2));
    assertThat(crowd).allMatch(worker -> worker.take().equals(List.of(Reply.NULL_ARRAY)));
    assertThat(redis.balancer().batches).isLessThanOrEqualTo(3);
    assertThat(redis.balancer().engine.blockingKeys()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"LPUSH q1 job, '[q1, job]'", "SET q1 text, -WRONGTYPE"})
  void aPopJoiningIdenticalWaitersSeesAWriteTheWatchHasNotReported(String write, String reply) {
    workers(1, "BRPOP %s 2");
    redis.advance(Duration.ofMillis(100));
    redis.groups.holdEvents(true);
    redis.addBalancer().connect().run(write);
    assertThat(ReplyText.of(redis.run("BRPOP " + KEYS + " 2"))).startsWith(reply);
  }

  @Test
  void movesInOppositeDirectionsWaitForDifferentKeys() {
    workers(1, "BRPOPLPUSH a b 0");
    redis.advance(Duration.ofMillis(100));
    Client back = workers(1, "BRPOPLPUSH b a 0").getFirst();
    redis.advance(Duration.ofMillis(100));
    redis.run("LPUSH b job");
    assertThat(ReplyText.of(back.await())).containsExactly("job");
  }

  @Test
  void aJobInEachOfManyQueuesCostsFewRuns() {
    List<Client> crowd = workers(200, "BRPOP %s 0");
    redis.advance(Duration.ofMillis(100));
    int batches = redis.balancer().batches;
    redis.pipeline(
        IntStream.range(0, 50).mapToObj(i -> "LPUSH q" + i + " job").toArray(String[]::new));
    redis.advance(Duration.ofMillis(100));
    assertThat(crowd.stream().filter(worker -> worker.blocked))
        .containsExactlyElementsOf(crowd.subList(50, 200));
    assertThat(redis.balancer().batches - batches).isLessThan(25);
  }

  @Test
  void busyWorkersWithOverlappingQueuesKeepUpWithoutConflicts() {
    Random random = new Random(1);
    redis.groups.roundTrip = Duration.ofNanos(500_000);
    List<Client> workers = Stream.generate(redis::connect).limit(200).toList();
    Client producer = redis.connect();
    int taken = 0;
    for (int millis = 0; millis < 200; millis++) {
      for (int i = 0; i < 20 && millis < 100; i++) {
        producer.send("LPUSH q" + random.nextInt(40) + " job");
      }
      for (Client worker : workers) {
        taken += worker.take().size();
        if (worker.session.pendingCount() == 0) {
          worker.send(
              "BRPOP "
                  + random.ints(5, 0, 40).mapToObj(i -> "q" + i + " ").collect(Collectors.joining())
                  + 0);
        }
      }
      redis.advance(Duration.ofMillis(1));
    }
    assertThat(taken).isEqualTo(2_000);
    assertThat(redis.balancer().conflicts).isZero();
  }
}
