package dev.flotilla.redis.listing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.redis.engine.MemoryGroups;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Listings of many keys, and listings beside a large transaction. All times are simulated. */
class LargeListingTest {
  private final RedisFixture redis = new RedisFixture();

  private void fill(int keys) {
    redis.call("EVAL", "for i = 1, ARGV[1] do redis.call('SET', 'k:' .. i, 1) end", "0", "" + keys);
    redis.advance(Duration.ofSeconds(1));
  }

  @Test
  void theGroupsLeaveOutTheNamesThatCannotMatch() {
    fill(15_000);
    redis.groups.recording = true;

    assertThat(redis.run("KEYS *:9999")).isEqualTo(Reply.array(Reply.bulk("k:9999")));
    assertThat(redis.groups.queries).filteredOn(Query::hasList).hasSize(5 * MemoryGroups.COUNT);
    assertThat(((Reply.Array) redis.run("KEYS *7")).items()).hasSize(1_500).doesNotHaveDuplicates();
    assertThat(((Reply.Array) redis.run("KEYS ?:*")).items()).hasSize(15_000);
  }

  @Test
  void onlyTheMemoryOfALargeJobBoundsAListing() {
    String fill = "for i = 1, 1000 do redis.call('SET', i .. ARGV[1], 1) end";
    for (int part = 0; part < 17; part++) {
      // The padding comes last, because keys with a long common prefix are slow to sort.
      redis.call("EVAL", fill, "0", ":" + part + "k".repeat(4_000));
    }

    assertThat(((Reply.Array) redis.run("KEYS *")).items().size()).isEqualTo(17_000);

    redis.heapBytes = 64 << 20;
    Reply refusal = redis.addBalancer().connect().run("KEYS *");
    assertThat(((Reply.Failure) refusal).text().toStringUtf8()).contains("limit of 32 MiB");
  }

  @Test
  void aScriptGoesOnReadingAfterALongListing() {
    fill(1);
    Runnable unlock = redis.groups.lock(1, redis.groups.keyIn(1, "a"));
    RedisFixture.Client client = redis.connect();

    client.send("EVAL \"return redis.call('GET', redis.call('KEYS', '*')[1])\" 0");
    redis.advance(Duration.ofSeconds(40));
    unlock.run();

    assertThat(client.await()).containsExactly(Reply.bulk("1"));
  }

  @ParameterizedTest
  @CsvSource({"DBSIZE, true", "SCAN 0, true", "KEYS *, true", "FLUSHDB, true", "FLUSHDB, false"})
  void aCommandOutlastsTheLocksOfALargeTransaction(String command, boolean writes) {
    fill(10);
    String key = redis.groups.keyIn(1, "a");
    redis.run("SET " + key + " 1");
    Runnable unlock = writes ? redis.groups.lock(1, key) : redis.groups.lockForReading(1, key);
    RedisFixture.Client client = redis.connect();

    client.send(command);
    redis.advance(Duration.ofSeconds(40));
    assertThat(client.take()).isEmpty();
    unlock.run();

    Reply reply = client.await().getFirst();
    assertThat(redis.groups.storedKeys("redis/0/")).isEqualTo(reply.equals(Reply.OK) ? 0 : 11);
    assertThat(reply).isEqualTo(redis.run(command));
  }
}
