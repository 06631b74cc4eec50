package dev.flotilla.redis.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.redis.engine.MemoryGroups;
import dev.flotilla.redis.engine.PrefixRights;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShardedChannelsTest {

  private final RedisFixture redis = new RedisFixture();
  private final RedisFixture.Balancer other = redis.addBalancer();

  private List<String> received(RedisFixture.Client client) {
    redis.advance(Duration.ofMillis(100));
    return ReplyText.of(client.take());
  }

  private static List<String> run(RedisFixture.Client client, String... lines) {
    return ReplyText.of(client.pipeline(lines));
  }

  @Test
  void atLevel8SubscribersAreCountedAtAllBalancersWhileThoseLive() {
    redis.level = Levels.MINIMUM;
    RedisFixture.Balancer first = redis.addBalancer();
    RedisFixture.Balancer second = redis.addBalancer();
    RedisFixture.Client there = second.connect();
    run(there, "SSUBSCRIBE a b", "SUBSCRIBE b");
    run(first.connect(), "SSUBSCRIBE a");
    Runnable shareBoth =
        () -> {
          first.engine.broker().maintainCounts(true);
          second.engine.broker().maintainCounts(true);
          redis.advance(Duration.ofSeconds(1));
        };
    for (int i = 0; i < 15; i++) {
      shareBoth.run();
    }
    assertThat(run(first.connect(), "PUBSUB SHARDNUMSUB a b c", "PUBSUB NUMSUB a b"))
        .containsExactly("[a, :2, b, :1, c, :0]", "[a, :0, b, :1]");

    run(there, "SUNSUBSCRIBE b");
    shareBoth.run();
    assertThat(run(first.connect(), "PUBSUB SHARDNUMSUB a b")).containsExactly("[a, :2, b, :0]");

    redis.advance(Duration.ofSeconds(11));
    assertThat(run(first.connect(), "PUBSUB SHARDNUMSUB a")).containsExactly("[a, :1]");
  }

  @Test
  void atLevel8ABalancerThatIsAloneStoresNoCounts() {
    redis.level = Levels.MINIMUM;
    RedisFixture.Balancer alone = redis.addBalancer();
    run(alone.connect(), "SSUBSCRIBE a");
    alone.engine.broker().maintainCounts(false);
    redis.advance(Duration.ofSeconds(1));
    assertThat(redis.groups.storedKeys("redis/{subscribers}/")).isZero();
  }

  @Test
  void shardedChannelsAreSeparateFromOrdinaryChannels() {
    RedisFixture.Client client = other.connect();
    assertThat(run(client, "SUNSUBSCRIBE", "PSUBSCRIBE *", "SSUBSCRIBE a b"))
        .containsExactly(
            "[sunsubscribe, nil, :0]",
            "[psubscribe, *, :1]",
            "[ssubscribe, a, :1]",
            "[ssubscribe, b, :2]");
    assertThat(
            run(
                other.connect(),
                "SPUBLISH a 1",
                "PUBSUB SHARDCHANNELS b*",
                "PUBSUB SHARDNUMSUB a c",
                "PUBSUB NUMSUB a"))
        .containsExactly(":1", "[b]", "[a, :1, c, :0]", "[a, :0]");
    assertThat(received(client)).containsExactly("[smessage, a, 1]");
    redis.run("PUBLISH a 2");
    assertThat(run(client, "PUNSUBSCRIBE"))
        .containsExactly("[pmessage, *, a, 2]", "[punsubscribe, *, :0]");
    assertThat(run(client, "GET k")).singleElement().asString().contains("Can't execute");
  }

  @Test
  void channelsAreSpreadOverGroupsAndEachKeepsItsOrder() {
    List<String> channels = IntStream.range(0, 12).mapToObj(i -> "c" + i).toList();
    RedisFixture.Client client = other.connect();
    redis.run("SPUBLISH c0 early");
    client.run("SSUBSCRIBE " + String.join(" ", channels));
    for (int round = 0; round < 3; round++) {
      String text = " " + round;
      redis.pipeline(
          channels.stream().map(name -> "SPUBLISH " + name + text).toArray(String[]::new));
    }
    List<String> heard = received(client);
    for (String name : channels) {
      assertThat(
              heard.stream()
                  .filter(text -> text.contains(name + ","))
                  .map(text -> text.charAt(text.length() - 2)))
          .containsExactly('0', '1', '2');
    }
    redis.groups.set(2, MemoryGroups.Trouble.DOWN);
    assertThat(channels.stream().map(name -> redis.connect().run("SPUBLISH " + name + " x")))
        .contains(Reply.ONE)
        .anyMatch(Reply.Failure.class::isInstance);
  }

  @Test
  void subscribeAndUnsubscribeStayOrderedWithDelayedMessages() {
    RedisFixture.Client leaving = other.connect();
    RedisFixture.Client joining = other.connect();
    leaving.run("SSUBSCRIBE c");
    redis.groups.holdEvents(true);
    redis.run("SPUBLISH c between");
    leaving.send("SUNSUBSCRIBE");
    joining.send("SSUBSCRIBE c");
    assertThat(received(joining)).isEmpty();
    redis.groups.holdEvents(false);
    assertThat(received(leaving))
        .containsExactly("[smessage, c, between]", "[sunsubscribe, c, :0]");
    assertThat(received(joining)).containsExactly("[ssubscribe, c, :1]");
  }

  @Test
  void largeMessagesOfSeveralSlotsArriveWhole() {
    RedisFixture.Client client = other.connect();
    client.run("SSUBSCRIBE a b");
    String largest = "x".repeat(RedisFixture.MAX_VALUE_BYTES);
    redis.run("MULTI");
    redis.call("SPUBLISH", "a", largest);
    redis.call("SPUBLISH", "b", largest);
    redis.run("EXEC");
    assertThat(received(client).stream().map(text -> text.replace(largest, "large")))
        .containsExactlyInAnyOrder("[smessage, a, large]", "[smessage, b, large]");
  }

  @Test
  void channelPermissionsApplyToShardedChannels() {
    RedisFixture.Client client = other.connect();
    client.rights = PrefixRights.of("redis/{pubsub}/news.");
    assertThat(run(client, "SSUBSCRIBE secret", "SPUBLISH secret x"))
        .allMatch(reply -> reply.contains("NOPERM"));
    assertThat(run(client, "SPUBLISH news.a x", "SSUBSCRIBE news.a"))
        .containsExactly(":0", "[ssubscribe, news.a, :1]");
  }
}
