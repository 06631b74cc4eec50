package dev.flotilla.redis.lua;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests the per-user limit on stored scripts. All scripts here hash to the same bucket, so they
 * soon fill it.
 */
final class ScriptFloodTest {
  private static final int KEPT = 32;
  private static final List<String> TEXTS = texts("").limit(100).toList();

  private final RedisFixture redis = new RedisFixture();

  private static Stream<String> texts(String padding) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> "return 1 --" + padding + i)
        .filter(text -> sha(text).matches("[048c]0.*"));
  }

  private static String sha(String source) {
    return ScriptText.sha1(ByteString.copyFromUtf8(source));
  }

  /** Connects to a newly started balancer. */
  private Client connect(String user) {
    Client client = redis.addBalancer(RedisCommands.builder().build()).connect();
    client.rights = RedisFixture.reader(user);
    return client;
  }

  private static void evaluate(Client client, List<String> texts) {
    texts.forEach(text -> assertThat(client.call("EVAL", text, "0")).isEqualTo(Reply.ONE));
  }

  private boolean isStored(String text) {
    return redis.call("SCRIPT", "EXISTS", sha(text)).equals(Reply.array(Reply.ONE));
  }

  @Test
  void theOldestAreForgottenWhicheverBalancerHasStoredThem() {
    evaluate(connect("ann"), TEXTS.subList(0, 50));
    evaluate(connect("ann"), TEXTS.subList(50, 100));

    assertThat(TEXTS).filteredOn(this::isStored).isEqualTo(TEXTS.subList(100 - KEPT, 100));
    assertThat(redis.groups.storedKeys("redis/")).isEqualTo(2 * KEPT + 1);
    redis.advance(Duration.ofDays(15));
    assertThat(redis.groups.storedKeys("redis/")).isZero();
  }

  @Test
  void balancersThatStoreAtTheSameTimeKeepTheLimit() {
    List<Client> clients = List.of(connect("ann"), connect("ann"));
    for (int i = 0; i < TEXTS.size(); i += 2) {
      clients.get(0).send("SCRIPT LOAD '" + TEXTS.get(i) + "'");
      clients.get(1).send("SCRIPT LOAD '" + TEXTS.get(i + 1) + "'");
      clients.forEach(client -> assertThat(client.await()).hasOnlyElementsOfType(Reply.Bulk.class));
    }

    assertThat(redis.groups.storedKeys("redis/scripts/")).isEqualTo(KEPT);
  }

  @Test
  void aFloodTakesNoScriptFromAnotherUserNorOneThatWasLoaded() {
    Client ann = connect("ann");
    Client bob = connect("bob");
    evaluate(bob, TEXTS.subList(0, 2));
    evaluate(ann, TEXTS.subList(1, 4));
    evaluate(bob, TEXTS.subList(2, 3));
    ann.call("SCRIPT", "LOAD", TEXTS.get(3));

    evaluate(ann, TEXTS.subList(4, 100));

    assertThat(TEXTS.subList(0, 5)).filteredOn(this::isStored).isEqualTo(TEXTS.subList(0, 4));
  }

  @Test
  void loadedScriptsStayUntilAFlushWhichLeavesNothingOfThem() {
    List<String> texts = texts("x".repeat(500)).limit(100).toList();
    List<Client> clients = List.of(connect("ann"), connect("ann"));
    for (int i = 0; i < texts.size(); i++) {
      clients.get(i % 2).send("SCRIPT LOAD '" + texts.get(i) + "'");
    }
    clients.forEach(Client::await);

    assertThat(texts).allMatch(this::isStored);
    redis.advance(Duration.ofDays(400));
    Client other = connect("bob");
    assertThat(other.pipeline("MULTI", "EVALSHA " + sha(texts.get(7)) + " 0", "EXEC").getLast())
        .isEqualTo(Reply.array(Reply.ONE));

    redis.run("SCRIPT FLUSH");
    assertThat(texts).noneMatch(this::isStored);
    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void aMultiLoadsMoreScriptsThanOneCommitHasKeys() {
    List<String> texts = IntStream.range(0, 1200).mapToObj(i -> "return " + i).toList();
    Client ann = connect("ann");
    ann.run("MULTI");
    ann.pipeline(texts.stream().map(text -> "SCRIPT LOAD '" + text + "'").toArray(String[]::new));
    ann.run("EXEC");

    assertThat(connect("ann").call("EVALSHA", sha(texts.getLast()), "0"))
        .isEqualTo(Reply.integer(1199));
  }

  @Test
  void aFloodDoesNotEvictAScriptLoadedByAnEarlierRelease() {
    Client ann = connect("ann");
    ann.call("SCRIPT", "LOAD", TEXTS.getFirst());
    redis.groups.delete(
        "redis/script-shelves/" + sha(TEXTS.getFirst())); // release 0.4 does not write this key

    evaluate(connect("ann"), TEXTS);

    assertThat(isStored(TEXTS.getFirst())).isTrue();
  }

  @Test
  void aShelfThatHasExpiredKeepsNoScript() {
    Client ann = connect("ann");
    evaluate(ann, TEXTS.subList(0, KEPT));
    TEXTS.subList(0, KEPT).forEach(text -> ann.call("SCRIPT", "LOAD", text));
    redis.advance(Duration.ofDays(15));

    TEXTS.subList(KEPT, 100).forEach(text -> ann.call("SCRIPT", "LOAD", text));

    assertThat(redis.groups.storedKeys("redis/scripts/")).isEqualTo(KEPT);
  }

  @Test
  void largeScriptsAreForgottenSooner() {
    List<String> large = texts("x".repeat(400_000)).limit(3).toList();

    evaluate(connect("ann"), large);

    assertThat(large).map(this::isStored).containsExactly(false, true, true);
  }
}
