package dev.flotilla.balancer.redis;

import static dev.flotilla.balancer.redis.TestRedisPort.await;
import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.memory.Account;
import dev.flotilla.redis.resp.InputLimits;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests commands and MULTIs that exceed their caller's share of memory on a balancer with a 384 MiB
 * heap.
 */
@Tag("slow")
final class LargeInputTest {
  private static final String MEBIBYTE = "v".repeat(1 << 20);

  private final TestRedisPort port = new TestRedisPort(2);
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  LargeInputTest() {
    port.heapBytes = 384 << 20;
  }

  @AfterEach
  void allIsGivenBack() throws Exception {
    port.close();
    threads.close();
    assertThat(port.dropped("memory")).isZero();
    assertThat(port.gate().memoryBytes()).isZero();
    assertThat(port.gate().memory().reserve().requests()).isZero();
  }

  /** Writes all commands before it reads a reply, as libraries do. */
  private static RespSocket queue(RespSocket client, int count, String value) throws IOException {
    assertThat(client.call("MULTI")).isEqualTo("+OK");
    for (int i = 0; i < count; i++) {
      client.write(command("SET", "key:" + i, value));
    }
    for (int i = 0; i < count; i++) {
      assertThat(client.read()).isEqualTo("+QUEUED");
    }
    return client;
  }

  @Test
  void aLargeMultiLeavesItsCallersShareToOthers() throws IOException {
    queue(port.connect(), 100_000, "v".repeat(700));
    assertThat(port.connect().call("SET a " + MEBIBYTE)).isEqualTo("+OK");
  }

  @Test
  void largeMultisWaitWhileTheOneAheadMakesProgressAndSmallCommandsPass() throws Exception {
    RespSocket first = queue(port.connect(), 40, MEBIBYTE);
    List<Future<String>> later = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      RespSocket client = port.connect();
      later.add(threads.submit(() -> queue(client, 40, MEBIBYTE).call("DISCARD")));
    }
    await(() -> port.gate().memory().usedBytes(Account.REQUESTS) > 20 << 20);
    RespSocket small = port.connect();
    for (int second = 0; second < 8; second++) {
      assertThat(first.call("PING")).isEqualTo("+QUEUED");
      assertThat(small.call("SET a " + "v".repeat(55_000))).isEqualTo("+OK");
      port.pass(1);
    }
    first.call("DISCARD");
    for (Future<String> reply : later) {
      assertThat(reply.get()).isEqualTo("+OK");
    }
  }

  @Test
  void aWatchOfTooManyKeysNamesTheRemedyAndMakesExecFail() throws IOException {
    RespSocket client = port.connect();
    assertThat(client.call("WATCH" + " k".repeat(524_289)))
        .isEqualTo("-ERR a command may have at most 524288 keys" + InputLimits.RAISE_LIMIT_HINT);
    client.call("MULTI");
    assertThat(client.call("EXEC")).isEqualTo("*-1");
  }
}
