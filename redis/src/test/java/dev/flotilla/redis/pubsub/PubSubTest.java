package dev.flotilla.redis.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.engine.MemoryGroups;
import dev.flotilla.redis.engine.PrefixRights;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.RedisFixture.Balancer;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Subscribers are at one balancer, and publishers at another unless a test says otherwise. */
class PubSubTest {
  private final RedisFixture redis = new RedisFixture();
  private final Balancer other = redis.addBalancer();

  private Client subscriber(String line) {
    Client client = other.connect();
    assertThat(client.run(line)).isInstanceOf(Reply.Push.class);
    return client;
  }

  private List<String> received(Client client) {
    redis.advance(Duration.ofMillis(100));
    return ReplyText.of(client.take());
  }

  private static List<String> run(Client client, String... lines) {
    return ReplyText.of(client.pipeline(lines));
  }

  @Test
  void eachSubscriptionIsConfirmedAndCounted() {
    Client client = other.connect();

    assertThat(run(client, "UNSUBSCRIBE", "SUBSCRIBE a b a", "PSUBSCRIBE a*"))
        .containsExactly(
            "[unsubscribe, nil, :0]",
            "[subscribe, a, :1]",
            "[subscribe, b, :2]",
            "[subscribe, a, :2]",
            "[psubscribe, a*, :3]");
    assertThat(
            run(
                other.connect(),
                "PUBLISH a hello",
                "PUBSUB CHANNELS b*",
                "PUBSUB NUMSUB a c",
                "PUBSUB NUMPAT"))
        .containsExactly(":2", "[b]", "[a, :1, c, :0]", ":1");
    assertThat(run(client, "UNSUBSCRIBE", "PUNSUBSCRIBE x a*", "EXISTS k"))
        .containsExactly(
            "[message, a, hello]",
            "[pmessage, a*, a, hello]",
            "[unsubscribe, a, :2]",
            "[unsubscribe, b, :1]",
            "[punsubscribe, x, :1]",
            "[punsubscribe, a*, :0]",
            ":0");
  }

  @Test
  void onlyResp2RestrictsASubscriber() {
    Client client = subscriber("SUBSCRIBE a");

    assertThat(run(client, "GET k"))
        .containsExactly(
            "-ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
    client.version = RespVersion.RESP3;
    assertThat(run(client, "GET k")).containsExactly("nil");
    client.session.reset();
    assertThat(run(other.connect(), "PUBLISH a x")).containsExactly(":0");
  }

  @Test
  void allBalancersSeeOneOrder() {
    Client far = subscriber("SUBSCRIBE a b");
    Client near = redis.connect();
    near.run("SUBSCRIBE a b");
    List<Client> publishers = List.of(redis.connect(), other.connect());

    for (int i = 0; i < 40; i++) {
      String key = redis.groups.keyIn(1 + i % 3, "k");
      publishers.get(i % 2).send("INCR " + key, "PUBLISH " + (i % 4 < 2 ? "a " : "b ") + i);
      redis.loop.runSome(i % 7);
    }

    redis.advance(Duration.ofSeconds(1));
    List<String> messages = received(far);
    assertThat(received(near)).hasSize(40).isEqualTo(messages);
    assertThat(
            messages.stream()
                .map(text -> Integer.valueOf(text.replaceAll("\\D", "")))
                .filter(i -> i % 2 == 0))
        .containsExactlyElementsOf(IntStream.range(0, 20).mapToObj(i -> 2 * i).toList());
  }

  @Test
  void aMessageIsSentOnceAndOnlyIfItsMultiOrScriptTakesEffect() {
    Client client = subscriber("SUBSCRIBE c");
    Client publisher = redis.connect();
    publisher.run("WATCH k");
    redis.run("SET k changed");

    publisher.pipeline("MULTI", "PUBLISH c aborted", "EXEC");
    publisher.run(
        "EVAL \"redis.call('PUBLISH', 'c', 'stopped') local function f() f() end f()\" 0");
    publisher.run("EVAL \"redis.call('PUBLISH', 'c', redis.call('GET', 'k') or 'unread')\" 0");
    publisher.pipeline("MULTI", "PUBLISH c one", "SET k 1", "PUBLISH c two", "EXEC");

    assertThat(received(client))
        .containsExactly("[message, c, changed]", "[message, c, one]", "[message, c, two]");
  }

  @Test
  void messagesMayBeLargerTogetherThanAValue() {
    Client client = subscriber("SUBSCRIBE c");
    String largest = "x".repeat(RedisFixture.MAX_VALUE_BYTES);

    redis.run("MULTI");
    redis.call("PUBLISH", "c", largest);
    redis.call("PUBLISH", "c", largest);
    redis.run("EXEC");
    Reply refused = redis.call("PUBLISH", "c", largest + "x");
    redis.run("PUBLISH c small");

    assertThat(ReplyText.of(refused)).contains("limits.value-bytes");
    assertThat(received(client).stream().map(text -> text.replace(largest, "large")))
        .containsExactly("[message, c, large]", "[message, c, large]", "[message, c, small]");
  }

  @Test
  void subscribeAndUnsubscribeStayOrderedWithDelayedMessages() {
    Client leaving = subscriber("SUBSCRIBE c");
    redis.groups.holdEvents(true);
    redis.run("PUBLISH c between");
    Client joining = other.connect();

    leaving.send("UNSUBSCRIBE c");
    joining.send("SUBSCRIBE c");
    assertThat(received(joining)).isEmpty();
    redis.groups.holdEvents(false);

    assertThat(received(leaving)).containsExactly("[message, c, between]", "[unsubscribe, c, :0]");
    assertThat(received(joining)).containsExactly("[subscribe, c, :1]");
  }

  @Test
  void aPublishDoesNotOvertakeWhatALibraryHasSentWithoutWaiting() {
    Client client = other.connect();
    Client publisher = other.connect();

    client.send("PSUBSCRIBE c*");
    assertThat(run(publisher, "PUBLISH c first")).containsExactly(":1");
    assertThat(received(client))
        .containsExactly("[psubscribe, c*, :1]", "[pmessage, c*, c, first]");
    client.send("PUNSUBSCRIBE");
    assertThat(run(publisher, "PUBLISH c second")).containsExactly(":0");
    client.send("SUBSCRIBE c");
    assertThat(run(publisher, "PUBLISH c third")).containsExactly(":1");
  }

  @Test
  void theFirstSubscriberDoesNotWaitForMessagesFromBeforeTheWatch() {
    redis.run("PUBLISH c early");
    Client client = subscriber("SUBSCRIBE c");

    redis.run("PUBLISH c late");

    assertThat(received(client)).containsExactly("[message, c, late]");
  }

  @Test
  void aSubscribeAtTheEndOfALongPipelineGetsTheNextMessage() {
    Client client = subscriber("SUBSCRIBE first");
    Stream<String> others =
        IntStream.range(0, 200).mapToObj(i -> (i % 2 == 0 ? "" : "UN") + "SUBSCRIBE t" + i / 2);

    client.send(Stream.concat(others, Stream.of("SUBSCRIBE result")).toArray(String[]::new));
    redis.run("SET job done");
    redis.run("PUBLISH result 42");

    assertThat(received(client)).endsWith("[subscribe, result, :2]", "[message, result, 42]");
  }

  @Test
  void aLaterCommandDoesNotShareAnEarlierRead() {
    Client client = subscriber("SUBSCRIBE c");
    redis.groups.holdEvents(true);
    redis.run("PUBLISH c 1");
    client.send("SUBSCRIBE a");
    assertThat(received(client)).isEmpty();
    redis.run("PUBLISH c 2");
    client.send("UNSUBSCRIBE c");
    redis.groups.holdEvents(false);
    assertThat(received(client)).contains("[message, c, 2]").endsWith("[unsubscribe, c, :1]");

    client.version = RespVersion.RESP3;
    assertThat(run(client, "SUBSCRIBE d", "PUBLISH d own", "UNSUBSCRIBE d"))
        .contains("[message, d, own]");
  }

  @Test
  void aSubscriberThatMayHaveMissedAMessageIsDisconnected() {
    Client client = subscriber("SUBSCRIBE c");
    redis.groups.holdEvents(true);
    redis.run("PUBLISH c lost");
    redis.overflowHistory("{pubsub}large");
    redis.groups.holdEvents(false);

    assertThat(received(client)).isEmpty();
    assertThat(client.disconnected).isEqualTo(Subscriber.DisconnectReason.MISSED_MESSAGES);

    Client again = subscriber("SUBSCRIBE c");
    redis.run("PUBLISH c found");
    assertThat(received(again)).containsExactly("[message, c, found]");
  }

  @Test
  void aSubscriberThatDoesNotReadIsDisconnectedAlone() {
    Client slow = subscriber("SUBSCRIBE c");
    Client quick = subscriber("SUBSCRIBE c");
    slow.unreadBytes = Subscriber.MAX_UNREAD_BYTES + 1;

    redis.pipeline("PUBLISH c 1", "PUBLISH c 2");

    assertThat(received(quick)).hasSize(2);
    assertThat(slow.disconnected).isEqualTo(Subscriber.DisconnectReason.TOO_MUCH_UNREAD);
    assertThat(run(other.connect(), "PUBSUB NUMSUB c")).containsExactly("[c, :1]");
  }

  private void setAllGroups(MemoryGroups.Trouble trouble) {
    IntStream.rangeClosed(1, MemoryGroups.COUNT).forEach(group -> redis.groups.set(group, trouble));
  }

  /**
   * If SUBSCRIBE returns any error, ioredis 5 exits, and other clients stay connected but receive
   * nothing.
   */
  @Test
  void aSubscriptionWaitsForTheEndOfAnOutage() {
    Client client = redis.connect();
    setAllGroups(MemoryGroups.Trouble.DOWN);
    client.send("SUBSCRIBE a", "PSUBSCRIBE b*");
    redis.advance(Duration.ofSeconds(20));
    assertThat(client.take()).isEmpty();
    assertThat(client.blocked).isTrue();

    setAllGroups(MemoryGroups.Trouble.NONE);
    assertThat(client.await()).hasSize(2).allMatch(Reply.Push.class::isInstance);
    assertThat(client.blocked).isFalse();
    assertThat(ReplyText.of(redis.run("PUBLISH a 1"))).isEqualTo(":1");
    redis.advance(Duration.ofSeconds(5));
    assertThat(received(client)).hasSize(1);
  }

  @Test
  void aSubscriptionWaitsForItsRate() {
    Client client = redis.connect();
    int[] refusals = {100};
    client.admission = _ -> refusals[0]-- > 0 ? Reply.error("TRYAGAIN too fast") : null;
    assertThat(run(client, "SUBSCRIBE a")).containsExactly("[subscribe, a, :1]");
  }

  @Test
  void aSubscriptionThatCannotBeginClosesItsConnectionWithoutAReply() {
    Client limited = redis.connect();
    limited.admission = _ -> Reply.error("TRYAGAIN too fast");
    List<Client> clients = List.of(subscriber("SUBSCRIBE a"), redis.connect(), limited);
    setAllGroups(MemoryGroups.Trouble.DOWN);

    clients.forEach(client -> client.send("SUBSCRIBE b"));
    redis.advance(Duration.ofSeconds(70));

    assertThat(clients)
        .allSatisfy(client -> {
          assertThat(client.take()).isEmpty();
          assertThat(client.disconnected).isNotNull();
        });
  }

  @Test
  void unsubscribingWorksWhileTheGroupsAreDown() {
    Client client = subscriber("SUBSCRIBE a");
    setAllGroups(MemoryGroups.Trouble.DOWN);

    assertThat(run(client, "UNSUBSCRIBE")).containsExactly("[unsubscribe, a, :0]");
  }

  @Test
  void channelsHaveTheRightsOfTheirPrefix() {
    subscriber("SUBSCRIBE secret");
    Client client = other.connect();
    client.version = RespVersion.RESP3;
    client.rights = PrefixRights.of("redis/{pubsub}/news.");

    assertThat(
            run(
                client,
                "SUBSCRIBE news.a secret",
                "PSUBSCRIBE news*",
                "PUBLISH secret x",
                "EVAL \"return redis.pcall('PUBLISH', 'secret', 'x')\" 0"))
        .allMatch(reply -> reply.contains("NOPERM"));
    assertThat(
            run(
                client,
                "PSUBSCRIBE news.*",
                "PUBSUB CHANNELS",
                "PUBSUB NUMSUB secret",
                "PUBLISH news.a x"))
        .startsWith("[psubscribe, news.*, :1]", "[]", "[secret, :0]")
        .contains(":1");
    received(client);

    client.rights = PrefixRights.of();
    redis.run("PUBLISH news.a y");
    assertThat(received(client)).isEmpty();
    assertThat(client.disconnected).isEqualTo(Subscriber.DisconnectReason.PERMISSION_LOST);
  }

  @Test
  void deletesAndExpiriesAreNotifiedToThoseWhoMayReadTheKey() {
    Client all =
        subscriber("SUBSCRIBE __keyevent@0__:del __keyevent@0__:expired __keyevent@11__:del");
    Client limited = other.connect();
    limited.rights = PrefixRights.of("redis/{pubsub}/", "redis/0/{t}b");
    limited.run("PSUBSCRIBE __keyevent@*");

    redis.pipeline("SET {t}a 1", "HSET {t}b f v", "PEXPIRE {t}b 1000");
    redis.run("DEL {t}a");
    redis.advance(Duration.ofSeconds(3));
    received(redis.connect());
    redis.pipeline("SELECT 11", "RPUSH c 1");
    redis.run("LPOP c");

    assertThat(received(all))
        .containsExactly(
            "[message, __keyevent@0__:del, {t}a]",
            "[message, __keyevent@0__:expired, {t}b]",
            "[message, __keyevent@11__:del, c]");
    assertThat(received(limited))
        .containsExactly(
            "[pmessage, __keyevent@*, __keyevent@0__:expire, {t}b]",
            "[pmessage, __keyevent@*, __keyevent@0__:expired, {t}b]");
  }

  @Test
  void subscriptionsAreLimitedAndNotPartOfAMulti() {
    Client client = other.connect();
    String many = " " + "c".repeat(4000);

    assertThat(run(client, "SUBSCRIBE " + "c".repeat(4097)))
        .singleElement()
        .asString()
        .contains("4 KiB");
    List<ByteString> command =
        Stream.concat(Stream.of("SUBSCRIBE"), IntStream.range(0, 4000).mapToObj(i -> i + many))
            .map(ByteString::copyFromUtf8)
            .toList();
    assertThat(ReplyText.of(client.run(command))).contains("16 MiB", "-Xmx");
    assertThat(other.limitEvents).containsExactly("OTHER subscribe ", "MEMORY subscribe ");
    redis.heapBytes = 1 << 30;
    assertThat(ReplyText.of(redis.addBalancer().connect().run(command))).endsWith("4000]");
    assertThat(run(client, "MULTI", "SUBSCRIBE c"))
        .endsWith("-ERR Command not allowed inside a transaction");
  }
}
