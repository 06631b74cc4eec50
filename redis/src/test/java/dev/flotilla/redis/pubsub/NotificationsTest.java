package dev.flotilla.redis.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.redis.engine.MemoryGroups;
import dev.flotilla.redis.engine.PrefixRights;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests keyspace notifications with subscribers on one balancer and writers on another. */
class NotificationsTest {

  private final RedisFixture redis = new RedisFixture();
  private final RedisFixture.Balancer other = redis.addBalancer();

  private List<String> received(RedisFixture.Client client) {
    redis.advance(Duration.ofMillis(100));
    return ReplyText.of(client.take());
  }

  private static List<String> run(RedisFixture.Client client, String... lines) {
    return ReplyText.of(client.pipeline(lines));
  }

  private void set(String flags) {
    var done = redis.balancer().engine.notifications().change(EventFlags.parse(flags));
    redis.loop.runUntil(done::isDone);
    other.engine.notifications().refresh();
    redis.advance(Duration.ofMillis(100));
  }

  private RedisFixture.Client subscriber(String pattern) {
    RedisFixture.Client client = other.connect();
    client.run("PSUBSCRIBE " + pattern);
    return client;
  }

  /** Returns each received notification as its channel suffix followed by its payload. */
  private List<String> events(RedisFixture.Client client) {
    return received(client).stream()
        .map(text -> text.replaceAll(".*__:(.*), (.*)]", "$1 $2"))
        .toList();
  }

  @Test
  void aBatchNamesEachEventOfAKey() {
    set("KAn");
    RedisFixture.Client client = subscriber("__keyspace@0__:*");
    redis.pipeline(
        "SET k 1 EX 100", "INCR k", "PERSIST k", "SETNX k 2", "DEL k", "RPUSH k a", "LPOP k");
    assertThat(events(client))
        .containsExactly(
            "k new",
            "k set",
            "k expire",
            "k incrby",
            "k persist",
            "k del",
            "k new",
            "k rpush",
            "k lpop",
            "k del");
    for (String line : List.of("HSET h f v", "HSET h f v", "HSETNX h f w", "EXPIRE h 1")) {
      redis.run(line);
    }
    redis.advance(Duration.ofSeconds(3));
    assertThat(events(client))
        .containsExactly("h new", "h hset", "h hset", "h expire", "h expired");
  }

  @Test
  void theEventsOfLockedKeysComeOnceAndOnlyWithTheCommit() {
    set("KA");
    RedisFixture.Client client = subscriber("__keyspace@*");
    String a = redis.groups.keyIn(1, "a");
    String b = redis.groups.keyIn(2, "b");
    String c = redis.groups.keyIn(3, "c");
    redis.run("EVAL \"redis.call('SADD', 's', 1) local function f() f() end f()\" 0");
    redis.pipeline(
        "MULTI",
        "SADD " + a + " 1",
        "RENAME " + a + " " + b,
        "RPUSH " + c + " 1",
        "RPOP " + c,
        "EXEC");
    assertThat(events(client))
        .containsExactlyInAnyOrder(
            a + " sadd",
            a + " rename_from",
            b + " rename_to",
            c + " rpush",
            c + " rpop",
            c + " del");
  }

  @Test
  void aConsumerIsAnnouncedWhenItIsCreated() {
    set("Kt");
    RedisFixture.Client client = subscriber("__keyspace@*");
    String read = "XREADGROUP GROUP g c STREAMS s >";
    redis.pipeline(
        "XGROUP CREATE s g $ MKSTREAM",
        read,
        read,
        "XGROUP DELCONSUMER s g c",
        "XGROUP DELCONSUMER s g c");
    assertThat(events(client))
        .containsExactly("s xgroup-create", "s xgroup-createconsumer", "s xgroup-delconsumer");
  }

  @Test
  void otherProtocolsSendSetAndDel() {
    set("KA");
    RedisFixture.Client client = subscriber("__keyspace@*");
    String key = redis.groups.keyIn(1, "k");
    redis.groups.put(1, key, "v");
    redis.groups.delete("redis/0/" + key);
    assertThat(events(client)).containsExactly(key + " set", key + " del");
  }

  @Test
  void aSubscriberLivesThroughChangesOfTheSettingAndGetsOnlyWhatItNames() {
    RedisFixture.Client client = subscriber("__key*");
    redis.run("SET k 1");
    set("E$");
    redis.run("SET k 2");
    redis.run("DEL k");
    assertThat(events(client)).containsExactly("set k");

    set("");
    List.of("SET k 3", "DEL k", "SET k 4 PX 10").forEach(redis::run);
    redis.advance(Duration.ofSeconds(3));
    assertThat(events(client)).isEmpty();
    assertThat(client.disconnected).isNull();
  }

  @Test
  void removalsAreAlwaysSentUntilTheUpgradeIsFinalized() {
    redis.level = Levels.MINIMUM;
    RedisFixture.Balancer old = redis.addBalancer();
    RedisFixture.Client client = old.connect();
    client.run("PSUBSCRIBE __key*");
    RedisFixture.Client writer = old.connect();
    List<String> lines = List.of("SET {t}a 1 EX 100", "RENAME {t}a {t}b", "FLUSHDB");
    lines.forEach(writer::run);
    assertThat(events(client)).containsExactly("del {t}a", "del {t}b");

    old.router.learnLevel(Levels.V0_8);
    old.engine.notifications().refresh();
    received(client);
    lines.forEach(writer::run);
    assertThat(events(client)).containsExactly("expire {t}a", "rename_from {t}a", "rename_to {t}b");
  }

  @Test
  void theDefaultSendsTheEventsThatItReports() {
    RedisFixture.Client client = subscriber("__key*");

    List.of(
            "SET {t}a 1",
            "EXPIRE {t}a 100",
            "PERSIST {t}a",
            "RENAME {t}a {t}b",
            "COPY {t}b {t}c",
            "SET {t}d 1 EX 100",
            "INCR {t}d",
            "DEL {t}d",
            "EVAL \"redis.call('FLUSHDB')\" 0",
            "SET {t}e 1",
            "FLUSHDB")
        .forEach(redis::run);

    assertThat(events(client))
        .containsExactly(
            "expire {t}a",
            "persist {t}a",
            "rename_from {t}a",
            "rename_to {t}b",
            "copy_to {t}c",
            "expire {t}d",
            "del {t}d");
  }

  /** The events of the setting {@code EA} are compared with those of Redis elsewhere. */
  @Test
  void theDefaultSendsTheGenericPartOfAllEvents() {
    List<String> commands =
        List.of(
            "SET A 1",
            "SET A 1 EX 100",
            "SET A 1 NX PX 100000",
            "SET A 1 KEEPTTL",
            "SET A 1 EXAT 1",
            "MSETEX 2 A 1 B 2 EX 100",
            "GETEX A PERSIST",
            "GETEX A EX 100",
            "GETDEL A",
            "INCR A",
            "DEL A B",
            "EXPIRE A 100",
            "EXPIRE A -1",
            "PERSIST A",
            "RENAME A B",
            "COPY A B REPLACE",
            "RPUSH A x",
            "LPOP A",
            "LMOVE A B LEFT LEFT",
            "SUNIONSTORE A B",
            "HSETEX A EXAT 1 FIELDS 1 f v",
            "EVAL \"redis.call('DEL', 'A') redis.call('SETEX', 'A', 100, 1)\" 0",
            "EVAL \"redis.call('DEL', 'A') return redis.call('NONE')\" 0",
            "MULTI;FLUSHDB;SET A 1;EXEC");
    List<List<String>> heard = new ArrayList<>();
    RedisFixture.Client client = subscriber("__keyevent@*");
    for (String flags : List.of("Egx", "EA")) {
      set(flags);
      Random random = new Random(1);
      List<String> all = new ArrayList<>();
      for (int round = 0; round < 150; round++) {
        List<String> lines = new ArrayList<>();
        for (int i = random.nextInt(4); i >= 0; i--) {
          boolean swaps = random.nextBoolean();
          String line =
              commands
                  .get(random.nextInt(commands.size()))
                  .replaceAll("\\bA\\b", swaps ? "b" : "a")
                  .replaceAll("\\bB\\b", swaps ? "a" : "b");
          lines.addAll(List.of(line.split(";")));
        }
        redis.pipeline(lines.toArray(String[]::new));
        events(client).stream()
            .filter(event -> event.matches("(del|expire|persist|rename_.*|copy_to) ."))
            .sorted(Comparator.comparing(event -> event.charAt(event.length() - 1)))
            .forEach(event -> all.add(event + " in " + lines));
      }
      heard.add(all);
      redis.run("FLUSHDB");
      received(client);
    }

    assertThat(heard.getFirst()).hasSizeGreaterThan(100).isEqualTo(heard.getLast());
  }

  @Test
  void aSubscriberGetsEveryEventOfAKeyOrIsDisconnected() {
    set("Kl");
    RedisFixture.Client client = subscriber("__keyspace@0__:inbox");
    RedisFixture.Client bystander = subscriber("__keyspace@0__:other");
    redis.run("RPUSH inbox 1");

    redis.run("EVAL \"for i = 1, 66000 do redis.call('LSET', 'inbox', 0, i) end\" 0");
    received(client);

    assertThat(client.disconnected).isEqualTo(Subscriber.DisconnectReason.MISSED_MESSAGES);
    assertThat(bystander.disconnected).isNull();
  }

  @Test
  void aKeyIsNamedOnlyToThoseWhoMayReadIt() {
    set("K$");
    RedisFixture.Client client = other.connect();
    client.rights = PrefixRights.of("redis/{pubsub}/", "redis/0/open");
    client.run("PSUBSCRIBE __keyspace@0__:*");
    redis.run("MSET secret 1 open 2");
    assertThat(events(client)).containsExactly("open set");
  }

  @Test
  void commitsCarryEventNotesOnlyWhenTheSettingEnablesThem() {
    redis.groups.recording = true;
    for (String flags : List.of("Ex", "Egx", "A", "KA")) {
      set(flags);
      redis.groups.commands.clear();
      redis.run("SET k 1");
      redis.run("HSET h f " + flags);
      assertThat(redis.groups.commands.toString().contains("note:"))
          .as(flags)
          .isEqualTo(flags.equals("KA"));
    }
  }

  @Test
  void aBalancerThatHasNotReadTheSettingYetStillEmitsEvents() {
    set("Kh");
    RedisFixture.Client client = subscriber("__keyspace@*");
    RedisFixture.Balancer fresh = redis.addBalancer();
    int group = 1 + Slots.of(NotificationSetting.KEY) * MemoryGroups.COUNT / Slots.COUNT;
    String key = redis.groups.keyIn(1 + group % MemoryGroups.COUNT, "h");
    redis.groups.set(group, MemoryGroups.Trouble.DOWN);
    fresh.engine.notifications().refresh();
    fresh.connect().run("HSET " + key + " f v");
    assertThat(events(client)).containsExactly(key + " hset");
  }

  @Test
  void aSubscriptionIsConfirmedOnlyOnceItsBalancerKnowsTheSetting() {
    set("Kh");
    RedisFixture.Client client = redis.addBalancer().connect();
    client.run("PSUBSCRIBE __keyspace@*");
    redis.run("HSET h f v");
    assertThat(events(client)).containsExactly("h hset");
  }
}
