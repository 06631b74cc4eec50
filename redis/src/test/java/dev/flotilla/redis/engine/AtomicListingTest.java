package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Pin;
import dev.flotilla.proto.kv.v1.RangeStep;
import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Listings and flushes beside the clients of another balancer. */
class AtomicListingTest {
  private static final String TAKE_SEAT =
      "EVAL \"if %s then redis.call('SET', KEYS[1], 1) return 1 end return 0\" 1 seat:%d";
  private static final Reply ONE = Reply.integer(1);

  private final RedisFixture redis = new RedisFixture();
  private final MemoryGroups groups = redis.groups;
  private final RedisFixture.Balancer second = redis.addBalancer();
  private final Client other = second.connect();

  /** Worker tasks that have not run yet, so that a script stays in the middle of its attempt. */
  private final List<Runnable> paused = new ArrayList<>();

  private long rangeSteps(RangeStep.Kind kind) {
    return groups.commands.stream().filter(step -> step.getRangeStep().getKind() == kind).count();
  }

  private Client startAndPause(String command) {
    redis.balancer().lengthy = paused::add;
    Client client = redis.connect();
    client.send(command);
    redis.advance(Duration.ofMillis(10));
    assertThat(paused).hasSize(1);
    return client;
  }

  private void resume() {
    redis.balancer().lengthy = redis.loop;
    paused.forEach(redis.loop::execute);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "#redis.call('KEYS', 'seat:*') < 3",
        "#redis.call('KEYS', '*eat*') < 3",
        "#redis.call('SCAN', 0, 'MATCH', 'seat:*')[2] < 3",
        "#redis.call('SCAN', 0, 'TYPE', 'string')[2] < 3",
        "redis.call('DBSIZE') < 3",
        "#redis.call('KEYS', 'a' .. #redis.call('KEYS', 'b*')) + #redis.call('KEYS', 's*') < 3"
      })
  void aScriptAdmitsThreeOfTwelveClients(String hasRoom) {
    assertThat(admitted(hasRoom)).isEqualTo(3);
  }

  @Test
  void onlyOneScriptFindsNoRandomKey() {
    assertThat(admitted("not redis.call('RANDOMKEY')")).isEqualTo(1);
  }

  private long admitted(String hasRoom) {
    // Scripts that are not stored yet would conflict over that.
    redis.pipeline(TAKE_SEAT.formatted(hasRoom, 0), "DEL seat:0");
    groups.roundTrip = Duration.ofMillis(1);
    List<Client> clients =
        IntStream.range(0, 12)
            .mapToObj(i -> i % 2 == 0 ? redis.connect() : second.connect())
            .toList();
    for (int i = 0; i < clients.size(); i++) {
      clients.get(i).send(TAKE_SEAT.formatted(hasRoom, i));
    }
    List<Reply> replies = clients.stream().map(client -> client.await().getFirst()).toList();
    assertThat(replies).isSubsetOf(ONE, Reply.integer(0));
    return replies.stream().filter(ONE::equals).count();
  }

  /** The key exists at every instant, under one of two names in different groups. */
  @ParameterizedTest
  @ValueSource(strings = {"KEYS *", "DBSIZE", "RANDOMKEY"})
  void aPlainListingSeesAKeyThatIsRenamedBetweenTheAnswersOfTwoGroups(String listing) {
    String first = groups.keyIn(1, "k");
    String last = groups.keyIn(3, "k");
    redis.run("SET " + last + " 1");
    groups.beforeQuery =
        (group, query) -> {
          if (group != 2 && (query.hasList() || query.hasCount())) {
            // Both steps are refused under a lock.
            groups.put(4 - group, group == 1 ? last : first, "1");
            groups.delete("redis/0/" + (group == 1 ? first : last));
          }
        };

    assertThat(redis.run(listing))
        .isIn(
            ONE,
            Reply.bulk(first),
            Reply.array(Reply.bulk(first)),
            Reply.bulk(last),
            Reply.array(Reply.bulk(last)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "MULTI,FLUSHDB,EXEC",
        "MULTI,FLUSHALL,GET x,EXEC",
        "EVAL \"return redis.call('FLUSHDB')\" 0"
      })
  void aFlushInATransactionHalvesNoWrite(String commands) {
    String one = groups.keyIn(1, "k");
    String another = groups.keyIn(2, "k");
    groups.roundTrip = Duration.ofMillis(1);
    for (int delay = 0; delay < 16; delay++) {
      redis.run("DEL " + another);
      redis.run("SET " + one + " old");
      Client flusher = redis.connect();
      List.of(commands.split(",", -1)).forEach(flusher::send);
      redis.advance(Duration.ofMillis(delay));
      assertThat(other.run("MSET %s 1 %s 1".formatted(one, another))).isEqualTo(Reply.OK);
      assertThat(flusher.await().getLast()).isNotInstanceOf(Reply.Failure.class);

      assertThat(redis.run("EXISTS " + one + " " + another)).isNotEqualTo(ONE);
    }
  }

  @Test
  void aMultiWithOnlyAFlushListsNothingAndKeepsItsPlaceInThePipeline() {
    groups.recording = true;
    assertThat(redis.pipeline("SET a 1", "MULTI", "FLUSHDB", "EXEC", "SET b 1", "KEYS *"))
        .endsWith(Reply.array(Reply.OK), Reply.OK, Reply.array(Reply.bulk("b")));
    assertThat(groups.commands).anyMatch(Command::hasPrepareFlush);
    assertThat(redis.pipeline("MULTI", "FLUSHDB WRONG", "EXEC").getLast())
        .isEqualTo(Reply.array(Reply.error("ERR syntax error")));
  }

  @Test
  void onlyTheWritersOfTheListedKeysWaitForAScript() {
    redis.run("SET seat:0 1");
    Client script = startAndPause(TAKE_SEAT.formatted("#redis.call('KEYS', 'seat:*') == 1", 1));
    Client writer = second.connect();
    writer.send("SET seat:2 1");
    Client monitor = second.connect();
    monitor.send("DBSIZE");
    redis.advance(Duration.ofSeconds(3));

    long before = redis.now();
    assertThat(other.run("SET other 1")).isEqualTo(Reply.OK);
    assertThat(other.run("GET seat:0")).isEqualTo(Reply.bulk("1"));
    assertThat(other.run("KEYS o*")).isEqualTo(Reply.array(Reply.bulk("other")));
    assertThat(redis.now()).isEqualTo(before);
    assertThat(writer.take()).isEmpty();
    resume();
    assertThat(script.await()).containsExactly(ONE);
    assertThat(writer.await()).containsExactly(Reply.OK);
    assertThat(monitor.await().getFirst()).isIn(Reply.integer(3), Reply.integer(4));
  }

  @Test
  void aDeadGroupEndsTheLocksOfTheOthersAndTheScriptStartsAgain() {
    Client script = startAndPause(TAKE_SEAT.formatted("#redis.call('KEYS', 'seat:*') == 0", 1));
    groups.set(2, Trouble.ANSWERS_LOST);
    long before = redis.now();
    assertThat(other.run("SET " + groups.keyIn(1, "seat:x") + " 1")).isEqualTo(Reply.OK);
    assertThat(redis.now() - before).isLessThan(1_200);

    groups.set(2, Trouble.NONE);
    resume();
    assertThat(script.await()).containsExactly(Reply.integer(0));
  }

  @Test
  void aGroupThatIsDownFailsAListingBeforeAnyLockUnlessAHashTagSparesIt() {
    String tag = "{" + groups.keyIn(1, "t") + "}";
    int down = redis.balancer().router.slots().groupOf(slotOf(tag)) % MemoryGroups.COUNT + 1;
    groups.set(down, Trouble.DOWN);
    groups.recording = true;

    assertThat(redis.run("KEYS *")).matches(EngineErrors::isTransient);
    assertThat(redis.run(TAKE_SEAT.formatted("redis.call('DBSIZE') == 0", 1)))
        .matches(EngineErrors::isTransient);
    assertThat(groups.commands).noneMatch(Command::hasRangeStep);
    assertThat(redis.run("KEYS " + tag + "*")).isEqualTo(Reply.array());
  }

  @ParameterizedTest
  @CsvSource({"1, ANSWERS_LOST", "2, ANSWERS_LOST", "1, DOWN", "2, COMMANDS_DELAYED"})
  void aDeadGroupEndsTheLockOfAScriptThatNeedsItOnlyForOtherKeys(int dead, Trouble trouble) {
    assertThat(redis.balancer().router.slots().groupOf(slotOf("{t}"))).isNotEqualTo(dead);
    String text =
        "EVAL \"if #redis.call('KEYS', '{t}*') > 0 then return redis.call('INCR', '%s') end\" 0"
            .formatted(groups.keyIn(dead, "k"));
    redis.pipeline("SET {t}a 1", text);
    Client script = startAndPause(text);
    groups.set(dead, trouble);
    resume();
    long before = redis.now();
    assertThat(other.run("SET {t}b 1")).isEqualTo(Reply.OK);
    assertThat(redis.now() - before).isLessThan(1_200);

    groups.set(dead, Trouble.NONE);
    assertThat(script.await()).containsExactly(Reply.integer(2));
  }

  private static int slotOf(String key) {
    return Slots.of(ByteString.copyFromUtf8(key));
  }

  @Test
  void aKeyThatIsDueUnderAScriptIsNotSeenExpiredAndThenKept() {
    redis.run("SET seat:0 1 PX 100");
    Client script =
        startAndPause("EVAL \"return redis.call('PERSIST', redis.call('KEYS', 'seat:*')[1])\" 0");
    redis.advance(Duration.ofMillis(200));
    other.send("GET seat:0");
    redis.advance(Duration.ofMillis(200));
    resume();

    assertThat(script.await()).containsExactly(ONE);
    assertThat(other.await()).containsExactly(Reply.bulk("1"));
  }

  /** A flush of another database ends the snapshots, so that the listing starts again. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLongListingIsOneInstantAndLetsWritersGoOn(boolean losesSnapshot) {
    redis.call("EVAL", "for i = 1001, 5000 do redis.call('SET', 'k' .. i, 1) end", "0");
    other.run("SELECT 1");
    Client writer = second.connect();
    groups.roundTrip = Duration.ofMillis(1);
    groups.recording = true;
    Client lister = redis.connect();
    lister.send("KEYS *");
    redis.loop.runUntil(() -> groups.queries.stream().anyMatch(it -> it.getList().getAsOf() != 0));
    groups.roundTrip = Duration.ZERO;
    assertThat(writer.run("RENAME k5000 k1000")).isEqualTo(Reply.OK);
    if (losesSnapshot) {
      other.run("FLUSHDB");
    }
    assertThat(lister.take()).isEmpty();

    assertThat(((Reply.Array) lister.await().getFirst()).items())
        .hasSize(4_000)
        .anyMatch(Reply.bulk(losesSnapshot ? "k1000" : "k5000")::equals);
  }

  @Test
  void callsThatWaitShareOneLockAndAScanTakesNone() {
    groups.roundTrip = Duration.ofMillis(1);
    groups.recording = true;
    List<Client> monitors = IntStream.range(0, 20).mapToObj(_ -> redis.connect()).toList();
    monitors.forEach(monitor -> monitor.send("DBSIZE"));
    monitors.forEach(monitor -> assertThat(monitor.await()).containsExactly(Reply.integer(0)));
    redis.pipeline("SET a 1", "SCAN 0", "RANDOMKEY");

    assertThat(rangeSteps(RangeStep.Kind.KIND_LOCK)).isEqualTo(MemoryGroups.COUNT);
  }

  @Test
  void aScriptThatListsIsStoredAndPublishesUnderItsLock() {
    groups.recording = true;
    String script = "return redis.call('PUBLISH', 'c', redis.call('DBSIZE'))";
    assertThat(redis.call("EVAL", script, "0")).isEqualTo(Reply.integer(0));
    assertThat(rangeSteps(RangeStep.Kind.KIND_PREPARE)).isEqualTo(MemoryGroups.COUNT);
    assertThat(groups.lockedKeys()).isZero();

    String sha =
        ((Reply.Bulk) redis.call("EVAL", "return redis.sha1hex(ARGV[1])", "0", script))
            .value()
            .toStringUtf8();
    assertThat(other.call("EVALSHA", sha, "0")).isEqualTo(Reply.integer(0));
  }

  @Test
  void aScriptMayListMorePatternsThanALockHas() {
    redis.run("MSET p1 1 p50 1 q 1");
    String script =
        "local n = 0 for i = 1, 50 do n = n + #redis.call('KEYS', 'p' .. i) end "
            + "redis.call('SELECT', 1) return n + redis.call('DBSIZE')";
    assertThat(redis.call("EVAL", script, "0")).isEqualTo(Reply.integer(2));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "for i = 1, 20 do redis.call('KEYS', 'a:' .. i) redis.call('KEYS', 'z:' .. i) end",
        "for i, p in ipairs({'a:1', 'z:1', 'a:2', 'z:2', 'a:3'}) do "
            + "if #redis.call('KEYS', p) == 0 then break end end"
      })
  void aScriptLocksNoKeyThatItsUserMayNotList(String script) {
    redis.run("MSET a:1 1 z:1 1 a:2 1 z:2 1");
    Client client = redis.connect();
    client.rights = PrefixRights.of("redis/0/a:", "redis/0/z:");
    groups.recording = true;

    assertThat(client.call("EVAL", script, "0")).isEqualTo(Reply.NULL);
    assertThat(groups.commands)
        .flatMap(step -> step.getRangeStep().getPatternsList())
        .isNotEmpty()
        .allMatch(pattern -> client.rights.mayRead(KeyInterval.ofPrefix(pattern.getPrefix())));
  }

  @Test
  void aScriptMayNotListMorePermittedPrefixesThanALockHasPatterns() {
    Client client = redis.connect();
    client.rights =
        PrefixRights.of(
            IntStream.rangeClosed(1, 33).mapToObj("redis/0/%d:"::formatted).toArray(String[]::new));
    String script = "for i = 1, ARGV[1] + 0 do redis.call('KEYS', i .. ':*') end";

    assertThat(client.call("EVAL", script, "0", "32")).isEqualTo(Reply.NULL);
    assertThat(client.call("EVAL", script, "0", "33"))
        .isEqualTo(
            Reply.error("ERR a MULTI or script may list at most 32 separately permitted prefixes"));
  }

  @Test
  void anExportMayHaveALongerPrefixThanALock() {
    Pin.Builder pin =
        Pin.newBuilder()
            .setKind(Pin.Kind.KIND_TAKE)
            .setPrefix(ByteString.copyFromUtf8("p".repeat(KeyPatterns.MAX_BYTES + 1)));
    var answer = second.router.execute(new KvRequest.Pinning(0, pin.build()), CallOptions.DEFAULT);
    redis.advance(Duration.ofMillis(10));

    assertThat(answer.resultNow()).isInstanceOf(KvAnswer.Committed.class);
  }

  @Test
  void aFullDiskIsListedAndEmptied() {
    redis.run("MSET a 1 b 1 c 1");
    IntStream.rangeClosed(1, MemoryGroups.COUNT).forEach(id -> groups.set(id, Trouble.DISK_FULL));

    assertThat(redis.run("DBSIZE")).isEqualTo(Reply.integer(3));
    assertThat(redis.run("EVAL \"return redis.call('DEL', unpack(redis.call('KEYS', '*')))\" 0"))
        .isEqualTo(Reply.integer(3));
  }

  @Test
  void noLockIsWrittenBeforeTheUpgradeIsFinalized() {
    redis.level = Levels.MINIMUM;
    Client client = redis.addBalancer().connect();
    groups.recording = true;

    assertThat(
            client.pipeline(
                "RANDOMKEY", TAKE_SEAT.formatted("redis.call('DBSIZE') == 0", 1), "DBSIZE"))
        .containsExactly(Reply.NULL, ONE, ONE);
    assertThat(groups.commands).noneMatch(Command::hasRangeStep);
  }

  @Test
  void aListingHoldsNoLockWhileItWaitsForAThread() {
    redis.balancer().lengthy = paused::add;
    redis.balancer().locking =
        _ -> {
          throw new RejectedExecutionException();
        };
    Client lister = redis.connect();
    lister.send(TAKE_SEAT.formatted("#redis.call('KEYS', 'seat:*') < 3", 1));
    redis.advance(Duration.ofSeconds(1));

    other.send("SET seat:2 1");
    redis.advance(Duration.ofMillis(200));
    assertThat(other.take()).containsExactly(Reply.OK);

    redis.balancer().locking = redis.loop;
    assertThat(lister.await()).containsExactly(ONE);
  }
}
