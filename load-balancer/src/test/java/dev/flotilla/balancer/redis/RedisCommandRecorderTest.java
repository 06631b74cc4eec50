package dev.flotilla.balancer.redis;

import static dev.flotilla.balancer.redis.TestRedisPort.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.load.RecordedLines;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.control.load.TopReport;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RedisCommandRecorderTest {
  private final TestRedisPort port = new TestRedisPort();

  @AfterEach
  void close() throws Exception {
    port.close();
  }

  @Test
  void eachCommandOfAPipelineHasARecordWithTheKeysOfItsOwnDatabase() throws IOException {
    RespSocket client = port.connect();
    RecordedLines recorded = RecordedLines.of(port.gate());

    client
        .write("get a\r\nget a\r\nselect 2\r\nmget b c\r\nnonsense x\r\nget\r\nset d 1\r\nquit\r\n")
        .readAll();

    assertThat(recorded.lines)
        .containsExactly(
            "redis get [redis/0/a] read ok",
            "redis get [redis/0/a] read ok",
            "redis select [] read ok",
            "redis mget [redis/2/b, redis/2/c] read ok",
            "redis unknown [] read rejected ERR",
            "redis get [] read rejected ERR",
            "redis set [redis/2/d] write ok",
            "redis quit [] read ok");
  }

  @Test
  void aScriptIsNamedByItsDigestAndCannotPutAValueIntoItsError() throws IOException {
    RespSocket client = port.connect();
    RecordedLines recorded = RecordedLines.of(port.gate());
    String script = "return redis.error_reply('SECRET value')";

    client.write(RespSocket.command("SCRIPT", "LOAD", "return 1")).read();
    client.write(RespSocket.command("EVAL", script, "1", "a")).read();
    client.call("PING");

    assertThat(recorded.lines.getFirst()).startsWith("redis script|load []").doesNotContain("LOAD");
    assertThat(recorded.lines.get(1))
        .matches("redis eval .redis/0/a. write \\w+ [A-Z]+[0-9a-f]{40}")
        .doesNotContain("SECRET");
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1 large", "2 other large"})
  void theBytesThatAScriptReadsCountForTheKeyThatHoldsThem(String declaredKeys) throws IOException {
    port.large = ByteString.copyFrom(new byte[1 << 20]);
    String script = "redis.call('GET','large')".repeat(3) + "return(1)";
    RespSocket client = port.connect();
    RecordedLines recorded = RecordedLines.of(port.gate());

    assertThat(client.call("EVAL " + script + " " + declaredKeys)).isEqualTo(":1");
    await(() -> !recorded.lines.isEmpty());
    port.lone().passSecond();

    TopReport top = port.lone().load.top(Permissions.ALL, 5).join();
    TopReport.Key largest = top.keysByBytes().getFirst();
    assertThat(largest.name().key()).isEqualTo("redis/0/large");
    assertThat(List.of(largest.rates(), top.users().getFirst().rates(), top.total()))
        .allSatisfy(rates -> {
          assertThat(rates.calls()).isEqualTo(1);
          assertThat(rates.bytes()).isBetween(3L << 20, (3L << 20) + 1_000);
        });
  }

  @Test
  void infoHasTheRateOfTheLastSecond() throws IOException {
    port.connect().write("get a\r\n".repeat(99) + "quit\r\n").readAll();

    port.lone().passSecond();

    assertThat(port.connect().call("INFO stats")).contains("instantaneous_ops_per_sec:100\r");
  }

  @Test
  void anExecNamesTheKeysOfItsMulti() throws IOException {
    RespSocket client = port.connect();
    RecordedLines recorded = RecordedLines.of(port.gate());

    client.write("multi\r\nget a\r\nget b\r\nget a\r\nexec\r\nquit\r\n").readAll();

    assertThat(recorded.lines).contains("redis exec [redis/0/a, redis/0/b] read ok");
  }

  @Test
  void aCommandBehindASlowReadWasQueued() throws IOException {
    RespSocket client = port.connect();
    RecordedLines recorded = RecordedLines.of(port.gate());
    client.write("strlen slow\r\nclient id\r\nquit\r\n");
    await(() -> !port.requests.isEmpty());

    port.pass(2);
    port.slow.complete(new KvAnswer.Absent(1, 1));
    client.readAll();

    long whole = TimeUnit.SECONDS.toNanos(2);
    assertThat(recorded.parts)
        .startsWith(Map.of(LatencyPhase.READING, whole), Map.of(LatencyPhase.QUEUED, whole));
  }

  @Test
  void timeSpentBlockedIsExcludedFromACommandsDuration() throws IOException {
    RespSocket blocked = port.connect();
    RespSocket other = port.connect();
    String id = blocked.call("CLIENT ID").substring(1);
    RecordedLines recorded = RecordedLines.of(port.gate());
    blocked.write("blpop q 0\r\nquit\r\n");
    await(() -> other.call("INFO clients").contains("blocked_clients:1"));

    port.pass(3);
    other.call("CLIENT UNBLOCK " + id);
    blocked.readAll();

    assertThat(recorded.lines).contains("redis blpop [redis/0/q] write ok");
    assertThat(recorded.nanos).containsOnly(0L);
  }
}
