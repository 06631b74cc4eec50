package dev.flotilla.redis.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.redis.engine.MemoryGroups;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.RedisFixture.Balancer;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.LargeJobOptions;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Subscribers are at one balancer, and those who count them at another. */
class SubscriberCountsTest {
  private static final String PREFIX = "redis/subscribers/";

  private final RedisFixture redis = new RedisFixture();
  private final Balancer other = redis.addBalancer();

  private List<String> run(String... lines) {
    return ReplyText.of(redis.pipeline(lines));
  }

  private void setAllGroups(MemoryGroups.Trouble trouble) {
    IntStream.rangeClosed(1, MemoryGroups.COUNT).forEach(group -> redis.groups.set(group, trouble));
  }

  @Test
  void everyCommandCoversAllBalancersAsSoonAsASubscriptionIsConfirmed() {
    other.connect().pipeline("SUBSCRIBE a ab", "PSUBSCRIBE a* *b x?", "SSUBSCRIBE a s");
    redis.connect().pipeline("SUBSCRIBE a", "PSUBSCRIBE a*");

    assertThat(run("PUBLISH a 1", "PUBLISH ab 1", "PUBLISH x 1", "SPUBLISH s 1", "SPUBLISH ab 1"))
        .containsExactly(":4", ":4", ":0", ":1", ":0");
    assertThat(run("PUBSUB NUMSUB a ab s", "PUBSUB SHARDNUMSUB a ab", "PUBSUB NUMPAT"))
        .containsExactly("[a, :2, ab, :1, s, :0]", "[a, :1, ab, :0]", ":3");
    assertThat(run("PUBSUB CHANNELS", "PUBSUB CHANNELS *b", "PUBSUB SHARDCHANNELS"))
        .containsExactly("[a, ab]", "[ab]", "[a, s]");
    assertThat(run("MULTI", "PUBSUB NUMSUB a", "PUBSUB CHANNELS ab", "PUBLISH xy 1", "EXEC"))
        .endsWith("[[a, :2], [ab], :1]");
    assertThat(
            run(
                "EVAL \"return {redis.call('PUBLISH', 'ab', 1), redis.call('PUBSUB', 'NUMPAT')}\" 0"))
        .containsExactly("[:4, :3]");
  }

  @ParameterizedTest
  @CsvSource({"'', '', c", "P, '', c*", "S, S, c"})
  void publishReturnsHowManyGetTheMessageHoweverItRacesWithSubscriptions(
      String kind, String publish, String topic) {
    Random random = new Random(1);
    List<Balancer> balancers = List.of(redis.balancer(), other, redis.addBalancer());
    List<Client> subscribers = List.of(other.connect(), other.connect(), redis.connect());
    List<Client> publishers = balancers.stream().map(Balancer::connect).toList();
    long total = 0;
    for (int round = 0; round < 150; round++) {
      Client publisher = publishers.get(random.nextInt(3));
      int moment = random.nextInt(3);
      for (int i = 0; i < 3; i++) {
        subscribers.get(i).send(kind + (random.nextBoolean() ? "" : "UN") + "SUBSCRIBE " + topic);
        redis.loop.runSome(random.nextInt(15));
        if (i == moment) {
          publisher.send("MULTI", publish + "PUBLISH c " + round, "EXEC");
          redis.loop.runSome(random.nextInt(15));
        }
      }
      String reply = ReplyText.of(publisher.await().getLast());
      List<String> heard = new ArrayList<>();
      subscribers.forEach(each -> heard.addAll(ReplyText.of(each.await())));
      long receivers = heard.stream().filter(text -> text.contains("message")).count();

      assertThat(reply).as("round %d", round).isEqualTo("[:" + receivers + "]");
      total += receivers;
    }
    assertThat(total).isGreaterThan(100);
  }

  @ParameterizedTest
  @CsvSource({"'', '', c", "P, '', c*", "S, S, c"})
  void aLargeCommandCountsThoseWhoGetItsMessageWhileSubscribersComeAndGo(
      String kind, String publish, String topic) {
    redis.largeJobs = new LargeJobOptions(2, 2);
    Balancer large = redis.addBalancer();
    Queue<Runnable> runs = new ArrayDeque<>();
    large.lengthy = runs::add;
    Client publisher = large.connect();
    Client subscriber = other.connect();
    for (int round = 0; round < 12; round++) {
      publisher.send("MULTI", "MSET a 1 b 1 d 1", publish + "PUBLISH c m", "EXEC");
      for (int run = 0; run <= round / 2 || publisher.session.pendingCount() > 0; run++) {
        redis.advance(Duration.ofMillis(20));
        if (run == round / 2) {
          subscriber.send(kind + (round % 2 == 0 ? "" : "UN") + "SUBSCRIBE " + topic);
          redis.advance(Duration.ofMillis(20));
        }
        Optional.ofNullable(runs.poll()).ifPresent(redis.loop::execute);
      }
      redis.advance(Duration.ofMillis(20));

      long receivers =
          ReplyText.of(subscriber.await()).stream()
              .filter(text -> text.contains("message"))
              .count();
      assertThat(ReplyText.of(publisher.take().getLast()))
          .as("round %d", round)
          .isEqualTo("[+OK, :" + receivers + "]");
    }
  }

  @Test
  void aLargeCommandEndsAlthoughSubscribersKeepComingAndDelaysNoOtherChannel() {
    redis.largeJobs = new LargeJobOptions(2, 2);
    Balancer large = redis.addBalancer();
    List<Client> subscribers = new ArrayList<>();
    List<Runnable> runs = new ArrayList<>();
    large.lengthy = runs::add;
    Client publisher = large.connect();
    publisher.send("MULTI", "MSET a 1 b 1 d 1", "PUBLISH c m", "EXEC");
    while (publisher.session.pendingCount() > 0) {
      assertThat(subscribers).hasSizeLessThan(100);
      subscribers.add(other.connect());
      subscribers.getLast().send("SUBSCRIBE c");
      redis.advance(Duration.ofMillis(20));
      assertThat(run("PUBLISH d m")).containsExactly(":0");
      runs.forEach(redis.loop::execute);
      runs.clear();
    }

    long receivers =
        subscribers.stream().filter(each -> ReplyText.of(each.await()).size() == 2).count();
    assertThat(ReplyText.of(publisher.take()).getLast()).isEqualTo("[+OK, :" + receivers + "]");
  }

  @Test
  void manyAndLongChannelsAreCountedAndLeaveNoKeyBehind() {
    String longest = "c".repeat(Topic.MAX_NAME_BYTES);
    String many = IntStream.range(0, 2_500).mapToObj(i -> "c" + i).collect(Collectors.joining(" "));
    Client client = other.connect();
    assertThat(client.pipeline("SUBSCRIBE " + many + " " + longest, "PSUBSCRIBE " + longest))
        .hasSize(2_502);
    assertThat(run("PUBLISH c2499 x", "PUBLISH " + longest + " x", "PUBSUB CHANNELS c24?0"))
        .startsWith(":1", ":2")
        .last()
        .asString()
        .contains("c2400", "c2490");

    client.session.close();
    redis.advance(Duration.ofSeconds(1));

    assertThat(run("PUBSUB CHANNELS", "PUBSUB NUMPAT")).containsExactly("[]", ":0");
    assertThat(redis.groups.storedKeys(PREFIX)).isZero();
  }

  @Test
  void aFullDiskOrQuotaRefusesNoSubscriptionAndAFlushEndsNone() {
    setAllGroups(MemoryGroups.Trouble.DISK_FULL);
    other.connect().pipeline("SUBSCRIBE a", "PSUBSCRIBE a*", "SSUBSCRIBE a");
    setAllGroups(MemoryGroups.Trouble.NONE);
    redis.groups.setQuota("redis/", 100_000);
    other.connect().pipeline("SUBSCRIBE b");

    assertThat(run("DBSIZE", "KEYS *", "FLUSHALL", "PUBSUB NUMSUB a b", "PUBSUB SHARDNUMSUB a"))
        .containsExactly(":0", "[]", "+OK", "[a, :1, b, :1]", "[a, :1]");
  }

  @Test
  void anUnsubscriptionDuringAnOutageIsStoredAfterwards() {
    Client client = other.connect();
    client.run("SUBSCRIBE a b");
    setAllGroups(MemoryGroups.Trouble.DOWN);
    client.run("UNSUBSCRIBE a");
    assertThat(run("PUBSUB CHANNELS")).singleElement().asString().contains("does not answer");

    setAllGroups(MemoryGroups.Trouble.NONE);
    redis.advance(Duration.ofSeconds(5));

    assertThat(run("PUBSUB NUMSUB a b")).containsExactly("[a, :0, b, :1]");
  }

  @ParameterizedTest
  @CsvSource({
    "NUMSUB a, '[a, :1]'",
    "CHANNELS, [a]",
    "NUMPAT, :0",
    "SHARDNUMSUB NEAR, '[NEAR, :0]'"
  })
  void aCountDoesNotWaitForADeadGroupOfOtherShardedChannels(String subcommand, String expected) {
    int healthy = groupOf(MessageLog.HEAD);
    String near = shardedChannelIn(healthy);
    int dead = healthy % MemoryGroups.COUNT + 1;
    redis.connect().run("SUBSCRIBE a");
    Client leaving = redis.connect();
    leaving.run("SSUBSCRIBE " + shardedChannelIn(dead));
    redis.groups.set(dead, MemoryGroups.Trouble.DOWN);
    leaving.session.close();
    redis.advance(Duration.ofMillis(10));
    long start = redis.now();

    assertThat(run("PUBSUB " + subcommand.replace("NEAR", near)))
        .containsExactly(expected.replace("NEAR", near));
    assertThat(redis.now() - start).isLessThan(100);
  }

  @Test
  void aResetWaitsOnlyForTheLogsOfItsOwnSubscriptions() {
    int dead = groupOf(MessageLog.HEAD) % MemoryGroups.COUNT + 1;
    Client client = other.connect();
    client.run("SUBSCRIBE a");
    Client leaving = other.connect();
    leaving.run("SSUBSCRIBE " + shardedChannelIn(dead));
    redis.groups.set(dead, MemoryGroups.Trouble.DOWN);
    leaving.session.close();
    long start = redis.now();

    client.session.reset();
    redis.loop.runUntil(client.session.whenSubscribersAreCounted()::isDone);

    assertThat(redis.now() - start).isLessThan(100);
    assertThat(redis.groups.storedKeys(PREFIX + "{pubsub}")).isZero();
  }

  private int groupOf(ByteString key) {
    return other.router.slots().groupOf(Slots.of(key));
  }

  private String shardedChannelIn(int group) {
    return IntStream.range(0, 1_000)
        .mapToObj(i -> "s" + i)
        .filter(name -> groupOf(MessageLog.shardedHead(ByteString.copyFromUtf8(name))) == group)
        .findFirst()
        .orElseThrow();
  }

  private static void setRoster(
      Balancer balancer, long self, long since, long revision, Long... alive) {
    Roster roster = new Roster(self, since, revision, Set.of(alive));
    balancer.engine.broker().setRoster(() -> roster);
  }

  private void maintain(Balancer... balancers) {
    for (int second = 0; second < 3; second++) {
      Stream.of(balancers).forEach(each -> each.engine.broker().maintainCounts(true));
      redis.advance(Duration.ofSeconds(1));
    }
  }

  /** After a restore, the balancers of the backup are unknown, and the revision is above theirs. */
  @Test
  void aBalancersSubscribersCountUntilItsLeaseEndsAndAgainWhenItReturns() {
    String[] counts = {"PUBLISH a x", "SPUBLISH a x", "PUBSUB CHANNELS", "PUBSUB NUMPAT"};
    setRoster(redis.balancer(), 1, 10, 10, 1L);
    setRoster(other, 2, 11, 11, 1L, 2L);
    other.connect().pipeline("SUBSCRIBE a", "PSUBSCRIBE a*", "SSUBSCRIBE a");
    maintain(redis.balancer());
    assertThat(run(counts)).as("before it is known").containsExactly(":2", ":1", "[a]", ":1");
    setRoster(redis.balancer(), 1, 10, 11, 1L, 2L);
    maintain(redis.balancer());

    setRoster(redis.balancer(), 1, 10, 12, 1L);
    assertThat(run(counts)).containsExactly(":0", ":0", "[]", ":0");
    maintain(redis.balancer());
    assertThat(redis.groups.storedKeys(PREFIX)).isZero();

    setRoster(other, 2, 13, 13, 1L, 2L);
    maintain(other, redis.balancer());
    assertThat(run(counts)).containsExactly(":2", ":1", "[a]", ":1");
  }

  @Test
  void existingSubscriptionsAreStoredOnlyWhenTheUpgradeIsFinalized() {
    redis.level = Levels.MINIMUM;
    Balancer old = redis.addBalancer();
    Client client = old.connect();
    client.pipeline("SUBSCRIBE a b", "PSUBSCRIBE a*", "SSUBSCRIBE a", "UNSUBSCRIBE b");
    maintain(old);
    assertThat(ReplyText.of(old.connect().run("PUBLISH a 1"))).isEqualTo(":2");
    assertThat(redis.groups.storedKeys(PREFIX)).isZero();
    assertThat(redis.groups.storedKeys("redis/{pubsub}#marker")).isZero();

    old.router.learnLevel(Levels.V0_8);

    assertThat(ReplyText.of(old.connect().run("PUBLISH a 2"))).isEqualTo(":2");
    maintain(old);
    assertThat(run("PUBLISH a 3", "SPUBLISH a 3", "PUBLISH b 3")).containsExactly(":2", ":1", ":0");
    assertThat(client.take()).hasSize(7);
  }

  @Test
  void aPipelineOfChangesSharesOneCommit() {
    Client client = other.connect();
    client.run("SUBSCRIBE first");
    int batchesBefore = other.batches;

    client.pipeline(
        IntStream.range(0, 200)
            .mapToObj(i -> (i % 4 == 3 ? "UN" : "") + "SUBSCRIBE t" + i / 2)
            .toArray(String[]::new));

    redis.advance(Duration.ofSeconds(5));
    assertThat(other.batches - batchesBefore).isEqualTo(1);
    assertThat(run("PUBSUB NUMSUB t0 t1")).containsExactly("[t0, :1, t1, :0]");
  }

  @Test
  void tooManyPatternsWithOnePrefixAreRefusedWithoutHarmToOthers() {
    Client greedy = other.connect();
    Reply reply = Reply.OK;
    for (int i = 0; !(reply instanceof Reply.Failure); i += 50) {
      assertThat(i).isLessThan(1_000);
      Client modest = other.connect();
      modest.send("SUBSCRIBE c");
      reply =
          greedy.run(
              IntStream.range(i, i + 50)
                  .mapToObj(n -> " *" + n + "x".repeat(4_000))
                  .collect(Collectors.joining("", "PSUBSCRIBE", "")));
      assertThat(ReplyText.of(modest.await())).containsExactly("[subscribe, c, :1]");
    }

    assertThat(ReplyText.of(reply)).contains("patterns");
    assertThat(run("PUBSUB NUMPAT", "PUBLISH 7" + "x".repeat(4_000) + " m"))
        .containsExactly(":250", ":1");
  }
}
