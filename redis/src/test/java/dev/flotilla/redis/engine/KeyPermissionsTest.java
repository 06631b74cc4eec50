package dev.flotilla.redis.engine;

import static dev.flotilla.redis.engine.ScriptedCommands.textOf;
import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.array;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.KeyPermissions;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class KeyPermissionsTest {
  /** May read and write keys that begin with "own", and read those that begin with "pub". */
  private static final class Limited implements KeyPermissions {
    private static final KeyInterval OWN = withPrefix("redis/0/own");
    private static final KeyInterval PUBLIC = withPrefix("redis/0/pub");

    private static KeyInterval withPrefix(String prefix) {
      return KeyInterval.ofPrefix(ByteString.copyFromUtf8(prefix));
    }

    @Override
    public boolean mayRead(ByteString key) {
      return OWN.contains(key) || PUBLIC.contains(key);
    }

    @Override
    public boolean mayRead(KeyInterval keys) {
      return OWN.covers(keys) || PUBLIC.covers(keys);
    }

    @Override
    public boolean mayWrite(ByteString key) {
      return OWN.contains(key);
    }

    @Override
    public boolean mayWrite(KeyInterval keys) {
      return OWN.covers(keys);
    }
  }

  private static final Reply DENIED = Reply.error(EngineErrors.NO_PERMISSION);

  private final RedisFixture redis = ScriptedCommands.fixture();
  private final Client client = redis.connect();

  @BeforeEach
  void fill() {
    redis.run("MSET own 1 pub 2 secret 3");
    client.rights = new Limited();
  }

  @AfterEach
  void theOtherKeysAreUnchanged() {
    assertThat(redis.run("MGET pub secret")).isEqualTo(array(bulk("2"), bulk("3")));
  }

  @Test
  void commandsNeedTheRightsToAllTheirKeys() {
    List<String> lines =
        List.of(
            "GET secret",
            "SET pub 0",
            "MGET own secret",
            "MSET own 0 pub 0",
            "DEL own pub",
            "RENAME pub own",
            "COPY own own DB 1",
            "WATCH secret",
            "KEYS *",
            "SCAN 0",
            "DBSIZE",
            "FLUSHDB");
    lines.forEach(line -> assertThat(client.run(line)).as(line).isEqualTo(DENIED));
    assertThat(client.denied).hasSameSizeAs(lines).startsWith("redis/0/secret", "redis/0/pub");
    assertThat(client.pipeline("GET own", "COPY pub own2", "KEYS pub*"))
        .containsExactly(bulk("1"), integer(1), array(bulk("pub")));
  }

  @Test
  void aScriptHasTheRightsOfItsCallerWhoeverSharesItsBatch() {
    Client admin = redis.connect();
    redis.balancer().batches = 0;
    admin.send("GET secret", "INCR own");
    String script = "CALLS 'GET secret' 'DEL pub' 'KEYS *' FLUSHALL 'SELECT 1' 'SET own 1'";
    assertThat(client.pipeline("INCR own", script))
        .containsExactly(integer(3), array(DENIED, DENIED, DENIED, DENIED, OK, DENIED));
    assertThat(admin.await()).containsExactly(bulk("3"), integer(2));
    assertThat(redis.balancer().batches).isOne();
  }

  @Test
  void sortNeedsTheRightToEachKeyThatItReadsOrWrites() {
    redis.pipeline("RPUSH pub-names pub own", "RPUSH own-names pub secret", "HSET secrets a 1");

    assertThat(client.run("SORT pub-names BY * GET *")).isEqualTo(array(bulk("1"), bulk("2")));
    assertThat(client.run("SORT pub-names ALPHA STORE own-sorted")).isEqualTo(integer(2));
    assertThat(client.run("GEORADIUS pub-places 0 0 1 km")).isEqualTo(array());
    for (String line :
        List.of(
            "SORT own-names BY *",
            "SORT_RO own-names BY nosort GET *",
            "SORT own-names ALPHA GET *s->a",
            "SORT own-names ALPHA STORE pub",
            "SORT pub-names ALPHA STORE own-sorted STORE pub",
            "GEORADIUS own-places 0 0 1 km STORE pub",
            "BITOP NOT own secret",
            "PFMERGE own-count secret-count",
            "RANDOMKEY")) {
      assertThat(client.run(line)).as(line).isEqualTo(DENIED);
    }
  }

  @Test
  void theCodeOfLibrariesNeedsTheRightToTheirKey() {
    assertThat(client.pipeline("FUNCTION LIST", "FUNCTION LIST WITHCODE", "FUNCTION DUMP"))
        .containsExactly(array(), DENIED, DENIED);
  }

  @Test
  void aForbiddenCommandAbortsItsMulti() {
    List<Reply> replies = client.pipeline("MULTI", "INCR own", "INCR pub", "EXEC", "GET own");
    assertThat(replies.get(2)).isEqualTo(DENIED);
    assertThat(textOf(replies.get(3))).startsWith("EXECABORT");
    assertThat(replies.getLast()).isEqualTo(bulk("1"));
  }

  @Test
  void aMultiHasOnlyTheRightsThatItsCallerStillHasAtExec() {
    client.rights = KeyPermissions.ALL;
    client.pipeline("MULTI", "GET secret", "SET pub 0", "INCR own");
    client.rights = new Limited();
    assertThat(client.run("EXEC")).isEqualTo(array(DENIED, DENIED, integer(2)));
    assertThat(client.denied).containsExactly("redis/0/secret");
  }
}
