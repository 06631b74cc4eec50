package dev.flotilla.redis.tracking;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.redis.engine.MemoryGroups;
import dev.flotilla.redis.engine.PrefixRights;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.RespVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The tracking connections are at one balancer, and the writers at another. */
class TrackingTest {

  private final RedisFixture redis = new RedisFixture();
  private final RedisFixture.Balancer other = redis.addBalancer();

  private List<String> received(RedisFixture.Client client) {
    redis.advance(Duration.ofMillis(100));
    return ReplyText.of(client.take());
  }

  private static List<String> run(RedisFixture.Client client, String... lines) {
    return ReplyText.of(client.pipeline(lines));
  }

  private static final String FORGET_ALL = "[invalidate, nil]";

  private RedisFixture.Client track(
      RedisFixture.Client client, TrackingMode.Scope choice, boolean noLoop, String... prefixes) {
    NavigableSet<ByteString> sorted = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
    Stream.of(prefixes).map(ByteString::copyFromUtf8).forEach(sorted::add);
    client.version = RespVersion.RESP3;
    var begun = client.session.tracking().turnOn(new TrackingMode(choice, sorted, noLoop), null);
    redis.loop.runUntil(begun::isDone);
    return client;
  }

  private RedisFixture.Client tracker() {
    return track(other.connect(), TrackingMode.Scope.ALL_READS, false);
  }

  @Test
  void eachKindOfChangeInvalidatesOnceWhatWasRead() {
    RedisFixture.Client client = tracker();
    for (String change :
        List.of(
            "SET k 1", "PEXPIRE k 100000", "DEL k", "HSET k f v", "MSET a 1 b 2 k 3", "FLUSHALL")) {
      client.run("EXISTS k");
      redis.run(change);
      assertThat(received(client)).as(change).containsExactly("[invalidate, [k]]");
    }
    redis.run("SET k 1 PX 1000");
    assertThat(received(client)).isEmpty();
    client.run("GET k");
    redis.advance(Duration.ofSeconds(5));
    assertThat(received(client)).containsExactly("[invalidate, [k]]");
  }

  @Test
  void aFlushOfManyKeysInvalidatesEverythingBeforeTheyAreSwept() {
    redis.call("EVAL", "for i = 1, 600 do redis.call('SET', i, 1) end", "0");
    RedisFixture.Client client = tracker();
    client.run("GET 1");

    redis.run("FLUSHDB");

    assertThat(ReplyText.of(client.take())).contains(FORGET_ALL);
    assertThat(redis.groups.storedKeys("redis/0/")).isPositive();
    assertThat(other.engine.trackedKeys().watchStarts()).isGreaterThan(1);
  }

  @Test
  void theReadsOfAMultiAndOfAScriptCount() {
    RedisFixture.Client client = tracker();
    client.pipeline(
        "MULTI", "GET a", "INCR n", "EXEC", "EVAL \"return redis.call('LLEN', 'b')\" 0");
    redis.run("MSET a 1 b 1 n 1");
    assertThat(received(client))
        .containsExactlyInAnyOrder("[invalidate, [a]]", "[invalidate, [b]]");
  }

  @Test
  void aClientsOwnWriteSendsTheInvalidationWithItsReply() {
    RedisFixture.Client client = tracker();
    client.run("GET k");
    redis.groups.holdEvents(true);
    assertThat(run(client, "SET k 1")).containsExactly("+OK", "[invalidate, [k]]");
  }

  @Test
  void theInvalidationForAnOwnWriteFollowsItsReplyEvenIfTheWatchIsFaster() {
    RedisFixture.Client client = tracker();
    String key = redis.groups.keyIn(1, "k");
    String unrelated = redis.groups.keyIn(2, "k");
    client.run("MGET " + key + " " + unrelated);
    redis.groups.set(1, MemoryGroups.Trouble.LEADERSHIP_LOST);

    client.send("SET " + key + " 1");
    redis.run("SET " + unrelated + " 1");

    assertThat(received(client)).containsExactly("[invalidate, [" + unrelated + "]]");
    redis.groups.set(1, MemoryGroups.Trouble.NONE);
    assertThat(ReplyText.of(client.await())).hasSize(2).endsWith("[invalidate, [" + key + "]]");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "MULTI;SET %s 1;EXEC",
        "SET %s 1;SET %s 1",
        "BLPOP %s 0",
        "EVAL \"redis.call('DEL', '%s')\" 0"
      })
  void anInvalidationFollowsTheReplyOfAnyKindOfOwnWrite(String commands) {
    String key = redis.groups.keyIn(1, "k");
    String[] lines = commands.formatted(key, redis.groups.keyIn(1, "other")).split(";");
    // The first EVAL stores its script, which involves further groups.
    redis.run("RPUSH " + key + " a");
    other.connect().pipeline(lines);
    for (TrackingMode.Scope scope :
        List.of(TrackingMode.Scope.ALL_READS, TrackingMode.Scope.BROADCAST)) {
      redis.pipeline("DEL " + key, "RPUSH " + key + " a");
      RedisFixture.Client client = track(other.connect(), scope, false, key);
      client.run("EXISTS " + key);
      received(client);
      redis.groups.set(1, MemoryGroups.Trouble.ANSWERS_LOST);

      client.send(lines);

      assertThat(received(client)).noneMatch(reply -> reply.contains("invalidate"));
      redis.groups.set(1, MemoryGroups.Trouble.NONE);
      assertThat(Stream.concat(ReplyText.of(client.await()).stream(), received(client).stream()))
          .contains("[invalidate, [" + key + "]]");
    }
  }

  @Test
  void aBlockedWriteDelaysTheInvalidationOfAnotherClientsWriteByASecondAtMost() {
    RedisFixture.Client client = tracker();
    client.run("LLEN to");
    client.send("BLMOVE from to LEFT LEFT 0");

    redis.run("RPUSH to a");

    redis.advance(Duration.ofSeconds(1));
    assertThat(received(client)).containsExactly("[invalidate, [to]]");
  }

  /** Otherwise a lock that is renewed on each invalidation, as in rueidis, would spin. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET k 2",
        "SET k 2 PX 90000",
        "INCR k",
        "PEXPIRE k 90000",
        "DEL k",
        "MSET a 1 b 1 k 2"
      })
  void aReadAfterAnOwnWriteIsNotInvalidatedByIt(String write) {
    String script = "EVAL \"redis.call(unpack(ARGV)) return redis.call('GET', KEYS[1])\" 1 k %s";
    for (String form : List.of(script, "MULTI;%s;GET k;EXEC", "%s;GET k")) {
      redis.run("SET k 1");
      RedisFixture.Client client = tracker();
      assertThat(run(client, form.formatted(write).split(";")))
          .as(form)
          .noneMatch(reply -> reply.contains("invalidate"));
      assertThat(received(client)).as(form).isEmpty();
      redis.run("SET k 3");
      assertThat(received(client)).as(form).containsExactly("[invalidate, [k]]");
    }
  }

  @Test
  void aReadBeforeAnOwnWriteIsInvalidatedWithTheReply() {
    RedisFixture.Client client = tracker();
    redis.groups.holdEvents(true);
    assertThat(run(client, "MULTI", "SET k 1", "GET k", "SET k 2", "EXEC"))
        .endsWith("[+OK, 1, +OK]", "[invalidate, [k]]");
  }

  /** A client that obeys invalidations never keeps a stale value, under any interleaving. */
  @Test
  void aReadRacingWithAWriteIsCurrentOrInvalidated() {
    Random random = new Random(1);
    for (TrackingMode.Scope choice :
        List.of(TrackingMode.Scope.ALL_READS, TrackingMode.Scope.BROADCAST)) {
      RedisFixture.Client client = track(other.connectForStaleReads(), choice, false, "");
      RedisFixture.Client writer = redis.connect();
      for (int i = 0; i < 150; i++) {
        List<Runnable> steps =
            new ArrayList<>(
                List.of(
                    () ->
                        writer.send(
                            random.nextBoolean()
                                ? "INCR k"
                                : "EVAL \"redis.call('INCR', 'j') redis.call('INCR', 'k')\" 0"),
                    () ->
                        client.send(
                            random.nextBoolean()
                                ? "GET k"
                                : "EVAL_RO \"return redis.call('GET', 'k')\" 0")));
        Collections.shuffle(steps, random);
        for (Runnable step : steps) {
          step.run();
          redis.loop.runSome(random.nextInt(20));
        }
        writer.await();
        List<String> heard = new ArrayList<>(ReplyText.of(client.await()));
        heard.addAll(received(client));
        heard.removeIf("[invalidate, [j]]"::equals);
        assertThat(heard.getLast())
            .isIn(
                "[invalidate, [j, k]]",
                "[invalidate, [k, j]]",
                "[invalidate, [k]]",
                ReplyText.of(redis.run("GET k")));
      }
    }
  }

  @Test
  void aCachingOverrideCoversOnlyTheNextCommandOrMulti() {
    RedisFixture.Client in = track(other.connect(), TrackingMode.Scope.OPT_IN, false);
    RedisFixture.Client out = track(other.connect(), TrackingMode.Scope.OPT_OUT, false);
    for (RedisFixture.Client client : List.of(in, out)) {
      client.session.tracking().setCachingOverride();
      client.pipeline("MULTI", "GET chosen", "EXEC", "GET usual");
    }
    redis.run("MSET chosen 1 usual 1");
    assertThat(received(in)).containsExactly("[invalidate, [chosen]]");
    assertThat(received(out)).containsExactly("[invalidate, [usual]]");
  }

  @Test
  void noLoopSuppressesOnlyTheClientsOwnChanges() {
    RedisFixture.Client client = track(other.connect(), TrackingMode.Scope.BROADCAST, true, "a:");
    assertThat(run(client, "MSET a:1 1 a:2 2 b 3")).containsExactly("+OK");
    assertThat(received(client)).isEmpty();
    redis.run("MSET a:1 2 b 4");
    assertThat(received(client)).containsExactly("[invalidate, [a:1]]");
    client.send("INCR a:1", "INCR a:1");
    other.connect().send("INCR a:1");
    client.send("INCR a:1");
    assertThat(received(client)).contains("[invalidate, [a:1]]");
  }

  @Test
  void invalidationsNameOnlyKeysTheClientMayRead() {
    RedisFixture.Client all = track(other.connect(), TrackingMode.Scope.BROADCAST, false, "");
    RedisFixture.Client reader = tracker();
    reader.run("GET secret");
    all.rights = PrefixRights.of("redis/0/open");
    reader.rights = all.rights;
    redis.run("MSET secret 1 open 1");
    assertThat(received(all)).containsExactly("[invalidate, [open]]");
    assertThat(received(reader)).containsExactly(FORGET_ALL);
  }

  @Test
  void lostChangesInvalidateAllKeys() {
    RedisFixture.Client client = tracker();
    client.run("GET {t}k");
    redis.groups.holdEvents(true);
    redis.run("SET {t}k 1");
    redis.overflowHistory("{t}large");
    redis.groups.holdEvents(false);
    assertThat(received(client)).contains(FORGET_ALL);
  }

  @Test
  void aLateWatchIsToldApartFromOneThatHasLostChanges() {
    track(other.connect(), TrackingMode.Scope.BROADCAST, false, "");
    TrackedKeys tracked = other.engine.trackedKeys();
    redis.groups.holdEvents(true);
    redis.run("SET k 1");
    redis.advance(Duration.ofSeconds(4));
    assertThat(tracked.isCurrent()).isFalse();
    redis.groups.holdEvents(false);
    redis.advance(Duration.ofSeconds(4));
    assertThat(tracked.isCurrent()).isTrue();
    assertThat(tracked.watchStarts()).isEqualTo(1);

    redis.groups.holdEvents(true);
    redis.run("SET {t}k 1");
    redis.overflowHistory("{t}large");
    redis.groups.holdEvents(false);
    redis.advance(Duration.ofSeconds(4));
    assertThat(tracked.watchStarts()).isEqualTo(2);
  }

  @Test
  void aStalledWatchInvalidatesAllKeys() {
    RedisFixture.Client client = tracker();
    client.run("GET k");
    redis.advance(Duration.ofSeconds(10));
    assertThat(received(client)).isEmpty();
    redis.groups.holdEvents(true);
    redis.run("SET k 1");
    redis.advance(Duration.ofSeconds(4));
    assertThat(received(client)).containsExactly("[invalidate, [k]]", FORGET_ALL);
    assertThat(run(client, "GET k")).containsExactly("1", "[invalidate, [k]]");
    redis.groups.holdEvents(false);
    redis.advance(Duration.ofSeconds(4));
    assertThat(received(client)).containsOnly("[invalidate, [k]]", FORGET_ALL).endsWith(FORGET_ALL);
    assertThat(run(client, "GET k")).containsExactly("1");
  }

  @Test
  void aWatchThatStartsAfterTrackingWasConfirmedInvalidatesAllKeys() {
    redis.groups.set(1, MemoryGroups.Trouble.DOWN);
    RedisFixture.Client client = track(other.connect(), TrackingMode.Scope.BROADCAST, false, "");
    redis.groups.set(1, MemoryGroups.Trouble.NONE);
    redis.groups.put(1, redis.groups.keyIn(1, "k"), "unheard");
    redis.advance(Duration.ofSeconds(10));

    assertThat(received(client)).containsOnly(FORGET_ALL);
    redis.advance(Duration.ofSeconds(10));
    assertThat(received(client)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET k", "EVAL_RO \"return redis.call('GET', 'k')\" 0"})
  void aChangeAlreadySeenByTheReadSendsNoInvalidation(String read) {
    RedisFixture.Client client = tracker();
    RedisFixture.Client marking = track(redis.connect(), TrackingMode.Scope.ALL_READS, true);
    for (RedisFixture.Client writer : List.of(redis.connect(), marking)) {
      for (boolean arrivesDuringTheRead : List.of(false, true)) {
        redis.groups.holdEvents(true);
        List.of("SET k 1", "DEL k", "SET k 2", "PEXPIRE k 100000").forEach(writer::run);
        client.send(read);
        redis.groups.holdEvents(!arrivesDuringTheRead);
        assertThat(ReplyText.of(client.await())).containsExactly("2");
        redis.groups.holdEvents(false);
        assertThat(received(client)).isEmpty();
        writer.run("PERSIST k");
        assertThat(received(client)).containsExactly("[invalidate, [k]]");
      }
    }
  }

  @Test
  void anExpiryInvalidatesOnlyReadsThatPrecededIt() {
    RedisFixture.Client before = tracker();
    RedisFixture.Client after = tracker();
    List.of("SET k 1", "PEXPIRE k 5000", "PEXPIRE k 500").forEach(redis::run);
    before.run("GET k");
    assertThat(received(before)).isEmpty();
    redis.groups.holdEvents(true);
    redis.advance(Duration.ofMillis(600));
    redis.groups.holdEvents(false);
    assertThat(received(before)).containsExactly("[invalidate, [k]]");

    List.of("SET k 1", "PEXPIRE k 500").forEach(redis::run);
    redis.groups.holdEvents(true);
    redis.advance(Duration.ofMillis(600));
    redis.run("SET k 2");
    after.run("GET k");
    redis.groups.holdEvents(false);
    assertThat(received(after)).isEmpty();
  }

  @Test
  void anImportInvalidatesAKeyEvenWithAnOlderRevision() {
    RedisFixture.Client client = tracker();
    List.of("SET {t}k 1", "SET {t}other 1", "PEXPIRE {t}k 100000").forEach(redis::run);
    Put.Builder put = Put.newBuilder().setKey(ByteString.copyFromUtf8("redis/0/{t}k"));
    KvRequest write = new KvRequest.Write(Command.newBuilder().setPut(put.setRestoredRevision(2)));
    client.run("GET {t}k");
    assertThat(received(client)).isEmpty();
    var written = other.router.execute(write, CallOptions.DEFAULT);
    assertThat(received(client)).containsExactly("[invalidate, [{t}k]]");
    assertThat(((KvAnswer.Written) written.join()).revision()).isEqualTo(2);
  }

  @Test
  void aFullTableInvalidatesItsOldestKeys() {
    RedisFixture.Client client = tracker();
    client.run("GET oldest");
    String name = "k".repeat(4_000);
    long maxBytes = MemoryPlan.SMALLEST.limit(Account.TRACKING_CACHE);
    for (int i = 0; i <= maxBytes / (name.length() + TrackedKeys.ENTRY_BYTES); i++) {
      client.send("EXISTS " + name + i);
    }
    assertThat(received(client))
        .filteredOn(reply -> !reply.equals(":0"))
        .startsWith("[invalidate, [oldest]]")
        .hasSizeLessThan(100);
  }

  @Test
  void highLatencyAloneDoesNotInvalidateAllKeys() {
    redis.groups.roundTrip = Duration.ofMillis(150);
    RedisFixture.Client client = tracker();
    client.run("GET k");
    redis.advance(Duration.ofSeconds(20));
    redis.run("SET k 1");
    redis.advance(Duration.ofSeconds(5));

    assertThat(received(client)).containsExactly("[invalidate, [k]]");
  }

  /** Lettuce caches a reply after it has processed what follows, and ignores {@code FORGET_ALL}. */
  @ParameterizedTest
  @ValueSource(strings = {"ALL_READS", "BROADCAST"})
  void aValueThatIsCachedDuringAnOutageIsInvalidatedByName(TrackingMode.Scope scope) {
    RedisFixture.Client client = track(other.connect(), scope, false, "");
    redis.groups.holdEvents(true);
    redis.run("SET k 1");
    redis.advance(Duration.ofSeconds(4));
    client.run("GET k");
    client.take();

    redis.run("SET k 2");
    redis.advance(Duration.ofSeconds(1));

    assertThat(ReplyText.of(client.take())).contains("[invalidate, [k]]");
    redis.advance(Duration.ofSeconds(2));
    assertThat(other.engine.trackedKeys().counts().keys()).isZero();
  }

  @Test
  void lostChangesAreInvalidatedByNameInBroadcastModeToo() {
    RedisFixture.Client client = track(other.connect(), TrackingMode.Scope.BROADCAST, false, "");
    client.run("GET {t}k");

    redis.groups.holdEvents(true);
    redis.run("SET {t}k 1");
    redis.overflowHistory("{t}large");
    redis.groups.holdEvents(false);

    assertThat(received(client)).contains("[invalidate, [{t}k]]");
  }

  @Test
  void theLimitOfTheTableAppliesToAllBalancers() {
    RedisFixture.Client client = tracker();
    client.pipeline("GET a", "GET b");

    var changed = redis.balancer().engine.trackingLimit().change("1");
    redis.loop.runUntil(changed::isDone);
    other.engine.trackingLimit().refresh();

    assertThat(received(client)).containsExactly("[invalidate, [a]]");
  }
}
