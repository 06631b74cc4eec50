package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.KeyPermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class MassDeletionRightsTest {
  private final RedisFixture redis = ScriptedCommands.fixture();
  private final Client client = redis.connect();
  private final List<String> audited = new ArrayList<>();
  private boolean allowed = true;
  private boolean logWorks = true;

  private final class Rights implements KeyPermissions {
    @Override
    public boolean mayMassDelete() {
      return allowed;
    }

    @Override
    public boolean auditMassDeletion(String operation) {
      audited.add(operation);
      return logWorks;
    }

    @Override
    public boolean mayRead(ByteString key) {
      return true;
    }

    @Override
    public boolean mayRead(KeyInterval keys) {
      return true;
    }

    @Override
    public boolean mayWrite(ByteString key) {
      return true;
    }

    @Override
    public boolean mayWrite(KeyInterval keys) {
      return true;
    }
  }

  @BeforeEach
  void fill() {
    redis.run("SET a 1");
    client.rights = new Rights();
  }

  private static Reply denied(String command) {
    return Reply.error(EngineErrors.massDeletionDenied(command));
  }

  @Test
  void eachFlushIsAuditedOnce() {
    client.pipeline("MULTI", "FLUSHDB", "EXEC");
    client.run("CALLS 'SELECT 3' FLUSHDB 'GET b' FLUSHALL");
    client.pipeline("SELECT 2", "FLUSHDB ASYNC", "FLUSHALL", "FUNCTION FLUSH");
    assertThat(audited)
        .containsExactly(
            "FLUSHDB of database 0",
            "FLUSHDB of database 3",
            "FLUSHALL",
            "FLUSHDB of database 2",
            "FLUSHALL",
            "FUNCTION FLUSH");
  }

  @Test
  void aFlushThatDoesNotRunIsNotAudited() {
    client.pipeline("FLUSHDB NOW", "MULTI", "FLUSHDB", "DISCARD", "WATCH a");
    redis.run("SET a 2");
    client.pipeline("MULTI", "FLUSHDB", "EXEC");
    assertThat(audited).isEmpty();
  }

  @Test
  void aFlushThatCannotBeAuditedDeletesNothing() {
    logWorks = false;
    assertThat(client.run("FLUSHDB")).isInstanceOf(Reply.Failure.class);
    assertThat(client.run("CALLS FLUSHDB")).isInstanceOf(Reply.Failure.class);
    assertThat(redis.run("EXISTS a")).isEqualTo(Reply.integer(1));
  }

  @Test
  void aDeniedCallerDeletesOnlyByName() {
    client.pipeline("MULTI", "FLUSHDB");
    allowed = false;
    assertThat(client.run("EXEC")).isEqualTo(Reply.array(denied("flushdb")));
    assertThat(client.pipeline("FLUSHDB", "FLUSHALL", "FUNCTION FLUSH", "CALLS FLUSHALL"))
        .containsExactly(
            denied("flushdb"),
            denied("flushall"),
            denied("function|flush"),
            Reply.array(denied("flushall")));
    assertThat(client.pipeline("MULTI", "DEL a", "FLUSHDB", "EXEC"))
        .endsWith(
            denied("flushdb"),
            Reply.error("EXECABORT Transaction discarded because of previous errors."));
    assertThat(audited).isEmpty();
    assertThat(client.denied).hasSize(6);
    assertThat(client.run("DEL a")).isEqualTo(Reply.integer(1));
  }
}
