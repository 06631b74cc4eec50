package dev.flotilla.redis.hash;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.expiry.FieldExpiry;
import dev.flotilla.redis.engine.MemoryGroups;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.pubsub.EventFlags;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.tracking.TrackingMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FieldExpiryTest {
  private final RedisFixture redis = new RedisFixture();

  private List<String> run(String... lines) {
    return ReplyText.of(redis.pipeline(lines));
  }

  private void pass(long millis) {
    redis.advance(Duration.ofMillis(millis));
  }

  private void reclaimFor(int seconds) {
    for (int i = 0; i < seconds; i++) {
      redis.balancer().engine.removeExpiredHashFields();
      pass(1_000);
    }
  }

  private void fill(String key, String expiry, String prefix, int count) {
    String pairs =
        IntStream.range(0, count)
            .mapToObj(i -> prefix + i + " value")
            .collect(Collectors.joining(" "));
    assertThat(run("HSETEX %s %s FIELDS %d %s".formatted(key, expiry, count, pairs)))
        .containsExactly(":1");
  }

  private long bytesOf(String key) {
    return ((Reply.Int) redis.run("MEMORY USAGE " + key)).value();
  }

  @Test
  void aKeyEndsWithItsLastFieldAndKeepsItsOwnExpiryApart() {
    run("HSETEX h EX 5 FIELDS 1 a 1", "HSETEX h EX 9 FIELDS 1 b 2");
    for (String step :
        List.of(
            "TTL h=:-1",
            "EXPIRE h 100=:1",
            "TTL h=:100",
            "HINCRBY h b 1=:3",
            "TTL h=:100",
            "PERSIST h=:1",
            "TTL h=:-1",
            "HTTL h FIELDS 2 a b=[:5, :9]")) {
      assertThat(run(step.split("=", 2)[0])).as(step).containsExactly(step.split("=", 2)[1]);
    }
    pass(8_999);
    assertThat(run("EXISTS h")).containsExactly(":1");
    pass(1);
    assertThat(run("EXISTS h", "DBSIZE", "KEYS *")).containsExactly(":0", ":0", "[]");
    assertThat(redis.groups.storedKeys("redis/0/")).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 600})
  void copiesKeepTheDeadlines(int fields) {
    fill("h", "EX 1", "early", fields);
    fill("h", "EX 9", "late", fields);
    run("HSET h stays 1");
    pass(1_000);
    ByteString payload = ((Reply.Bulk) redis.run("DUMP h")).value();
    assertThat(restore(redis.connect(), payload)).isEqualTo("+OK");
    run("COPY h copied", "RENAME h renamed");
    for (String key : List.of("restored", "copied", "renamed")) {
      assertThat(run("HLEN " + key, "HTTL " + key + " FIELDS 3 early0 late0 stays", "TTL " + key))
          .containsExactly(":" + (fields + 1), "[:-2, :8, :-1]", ":-1");
    }
  }

  private static String restore(RedisFixture.Client client, ByteString payload) {
    List<ByteString> words =
        new ArrayList<>(
            Stream.of("RESTORE", "restored", "0", "REPLACE")
                .map(ByteString::copyFromUtf8)
                .toList());
    words.add(3, payload);
    return ReplyText.of(client.run(words));
  }

  @Test
  void restoringOnlyExpiredFieldsLeavesNoKey() {
    run("HSETEX h EX 1 FIELDS 1 a 1", "SET restored old");
    ByteString payload = ((Reply.Bulk) redis.run("DUMP h")).value();
    pass(1_000);
    assertThat(restore(redis.connect(), payload)).isEqualTo("+OK");
    assertThat(run("EXISTS restored")).containsExactly(":0");
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 2_000})
  void expiryNeedsNoRightsAndNoRoom(int fields) {
    fill("h", "EX 1", "f", fields);
    run("HSET h stays 1");
    redis.groups.setQuota("redis/0/", 60_000);
    assertThat(run("MULTI", "HSET h new 1", "HEXPIRE h 9 FIELDS 1 new", "EXEC").getLast())
        .contains("OOM");
    IntStream.rangeClosed(1, MemoryGroups.COUNT)
        .forEach(group -> redis.groups.set(group, MemoryGroups.Trouble.DISK_FULL));
    RedisFixture.Client reader = redis.connect();
    reader.rights = RedisFixture.reader("ann");
    pass(1_000);
    assertThat(ReplyText.of(reader.run("HGETALL h"))).isEqualTo("[stays, 1]");
    reclaimFor(1);
    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void onlyAReadThatMeetsADueFieldCommits() {
    run("HSETEX h EX 1 FIELDS 1 a 1", "HSETEX h EX 9 FIELDS 1 b 2");
    pass(1_000);
    redis.groups.recording = true;
    assertThat(run("HMGET h b c")).containsExactly("[2, nil]");
    assertThat(redis.groups.commands).isEmpty();
    assertThat(run("HGET h a", "HLEN h")).containsExactly("nil", ":1");
    assertThat(redis.groups.commands).hasSize(1);
  }

  @Test
  void aReadThatExpiresFieldsOverwritesNoWriteOfAnotherBalancer() {
    RedisFixture.Client reader = redis.addBalancer().connect();
    RedisFixture.Client writer = redis.connect();
    for (int steps = 0; steps < 30; steps++) {
      run("DEL h", "HSET h stays 1", "HSETEX h EX 2 FIELDS 1 due 1");
      pass(2_000);
      reader.send("HLEN h");
      redis.loop.runSome(steps);
      redis.groups.delete("redis/0/h");
      writer.run("HSET h new 1");
      reader.await();
      assertThat(run("HKEYS h")).as("after %d steps", steps).containsExactly("[new]");
    }
  }

  @Test
  void aCommitWithAClientWriteIsNotMarkedAsExpiryOnly() {
    run("HSET h stays 1", "HSETEX h EX 1 FIELDS 1 due 1");
    pass(1_000);
    redis.groups.recording = true;
    run("HDEL h none", "HSET h new 1");
    assertThat(redis.groups.commands).singleElement().asString().doesNotContain("note:");
  }

  @Test
  void aLockedHashDoesNotHoldUpTheOthersOfItsGroup() {
    String locked = redis.groups.keyIn(1, "locked");
    String free = redis.groups.keyIn(1, "free");
    run(
        "HSET " + locked + " a 1 b 2",
        "HPEXPIRE " + locked + " 1 FIELDS 1 a",
        "HSET " + free + " a 1 b 2",
        "HPEXPIRE " + free + " 500 FIELDS 1 a");
    var _ = redis.groups.lock(1, locked);
    reclaimFor(2);
    assertThat(bytesOf(free)).isLessThan(FieldExpiry.BYTES);
  }

  @Test
  void anotherGroupsClockExpiresNoField() {
    String hash = redis.groups.keyIn(1, "h");
    redis.groups.aheadMillis[2] = 3_600_000;
    run("HSETEX " + hash + " EX 9 FIELDS 1 a 1");
    assertThat(
            run(
                    "MULTI",
                    "GET " + redis.groups.keyIn(2, "s"),
                    "HTTL " + hash + " FIELDS 1 a",
                    "EXEC")
                .getLast())
        .isEqualTo("[nil, [:9]]");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void subscribersAndTrackersHearOfEachExpiry(boolean isFoundByARead) {
    var set = redis.balancer().engine.notifications().change(EventFlags.parse("KA"));
    redis.loop.runUntil(set::isDone);
    reclaimFor(1);
    fill("h", "PX 500", "f", 1_200);
    fill("h", "EX 3", "g", 1_200);
    RedisFixture.Client subscriber = redis.connect();
    subscriber.run("SUBSCRIBE __keyspace@0__:h");
    RedisFixture.Client tracker = redis.connect();
    tracker.version = RespVersion.RESP3;
    var on =
        tracker
            .session
            .tracking()
            .turnOn(
                new TrackingMode(
                    TrackingMode.Scope.ALL_READS,
                    new TreeSet<>(ByteString.unsignedLexicographicalComparator()),
                    true),
                null);
    redis.loop.runUntil(on::isDone);
    pass(
        ((Reply.Int) ((Reply.Array) tracker.run("HPTTL h FIELDS 1 f0")).items().getFirst())
            .value());
    if (isFoundByARead) {
      tracker.send("HLEN h");
    }
    reclaimFor(1);
    assertThat(ReplyText.of(tracker.take())).contains("[invalidate, [h]]");
    reclaimFor(3);
    assertThat(ReplyText.of(subscriber.take()))
        .map(message -> message.replaceAll(".* |]", ""))
        .containsExactly("hexpired", "hexpired", "del");
  }

  @Test
  void unreadHashesShrinkAndAnIdleClusterIsRarelyAsked() {
    fill("large", "", "stays", 3_000);
    long bytes = bytesOf("large");
    fill("large", "EX 1", "f", 2_500);
    for (int i = 0; i < 250; i++) {
      run("HSET small" + i + " stays 1", "HSETEX small" + i + " EX 1 FIELDS 1 a 1");
    }
    reclaimFor(3);
    assertThat(bytesOf("large")).isLessThan(bytes + 100);
    assertThat(IntStream.range(0, 250)).allMatch(i -> bytesOf("small" + i) < FieldExpiry.BYTES);
    redis.groups.recording = true;
    reclaimFor(30);
    assertThat(redis.groups.queries).hasSize(3 * MemoryGroups.COUNT);
    assertThat(redis.groups.commands).isEmpty();
  }

  @Test
  void writesPurgeExpiredFieldsSoTheHashStaysBounded() {
    run("HSET h stays 1");
    fill("h", "EX 1", "first", 2_000);
    long bytes = bytesOf("h");
    for (int round = 0; round < 10; round++) {
      pass(1_000);
      fill("h", "EX 1", round + "-", 500);
    }
    assertThat(bytesOf("h")).isLessThan(bytes * 5 / 4);
  }

  @Test
  void readsSkipExpiredFieldsWithoutFetchingThem() {
    fill("h", "EX 1", "f", 10_000);
    run("HSET h stays 1", "HSETEX h EX 9 FIELDS 1 late 2");
    pass(1_000);
    long before = redis.groups.answeredBytes;
    assertThat(ReplyText.of(redis.addBalancer().connect().pipeline("HGETALL h", "HRANDFIELD h -3")))
        .first()
        .isEqualTo("[late, 2, stays, 1]");
    assertThat(redis.groups.answeredBytes - before).isLessThan(bytesOf("h") / 10);
  }

  @Test
  void aScanReturnsEachFieldOnceWhileDeadlinesComeAndGo() {
    fill("h", "", "f", 1_500);
    Random random = new Random(1);
    List<Reply> seen = new ArrayList<>();
    String cursor = "0";
    do {
      String fields =
          random.ints(300, 0, 1_500).mapToObj(i -> " f" + i).collect(Collectors.joining());
      run((random.nextInt(3) == 0 ? "HPERSIST h" : "HEXPIRE h 99") + " FIELDS 300" + fields);
      Reply.Array step = (Reply.Array) redis.run("HSCAN h " + cursor + " NOVALUES");
      cursor = ReplyText.of(step.items().getFirst());
      seen.addAll(((Reply.Array) step.items().getLast()).items());
    } while (!cursor.equals("0"));
    assertThat(ReplyText.of(seen)).hasSize(1_500).doesNotHaveDuplicates();
  }

  /** Each command goes to one of two balancers, so it often lacks pages or has stale ones. */
  @Test
  void randomCommandsAgreeWithAMap() {
    Random random = new Random(2);
    List<RedisFixture.Client> clients = List.of(redis.connect(), redis.addBalancer().connect());
    Map<String, Long> deadlines = new TreeMap<>();
    for (int step = 0; step < 150; step++) {
      List<String> names =
          random
              .ints(random.nextInt(1, 60), 0, 500)
              .distinct()
              .mapToObj(i -> i + "x".repeat(i % 200))
              .toList();
      long at = redis.now() / 1_000 * 1_000 + 1_000L * random.nextInt(1, 20);
      String fields = " FIELDS " + names.size() + " " + String.join(" ", names);
      String pairs = " FIELDS " + names.size() + " " + String.join(" v ", names) + " v";
      RedisFixture.Client client = clients.get(random.nextInt(2));
      switch (random.nextInt(8)) {
        case 0 -> {
          client.run("HGETDEL h" + fields);
          names.forEach(deadlines::remove);
        }
        case 1 -> {
          client.run("HPERSIST h" + fields);
          names.forEach(name -> deadlines.replace(name, -1L));
        }
        case 2 -> {
          client.run("HPEXPIREAT h " + at + fields);
          names.forEach(name -> deadlines.replace(name, at));
        }
        case 3 -> {
          client.run("HSETEX h KEEPTTL" + pairs);
          names.forEach(name -> deadlines.putIfAbsent(name, -1L));
        }
        default -> {
          client.run("HSETEX h PXAT " + at + pairs);
          names.forEach(name -> deadlines.put(name, at));
        }
      }
      if (step > 100) {
        redis.balancer().engine.removeExpiredHashFields();
      }
      pass(1_000 - redis.now() % 1_000);
      deadlines.values().removeIf(deadline -> deadline > 0 && deadline <= redis.now());
      assertThat(run("HPEXPIRETIME h" + fields))
          .containsExactly(
              names.stream()
                  .map(name -> ":" + deadlines.getOrDefault(name, -2L))
                  .toList()
                  .toString());
      if (random.nextInt(3) == 0) {
        assertThat(
                ((Reply.Array) client.run("HKEYS h"))
                    .items().stream().map(ReplyText::of).sorted().toList())
            .isEqualTo(List.copyOf(deadlines.keySet()));
        assertThat(run("HLEN h")).containsExactly(":" + deadlines.size());
      }
    }
  }
}
