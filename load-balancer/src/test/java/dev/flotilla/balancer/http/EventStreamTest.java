package dev.flotilla.balancer.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Watches over HTTP, on connections without sockets and with a manual clock. */
final class EventStreamTest {
  private static final int MEGABYTE = 1_000_000;

  private final MeterRegistry registry = new SimpleMeterRegistry();
  private final AdmissionControl gate =
      TestGates.open(
          new NoGroups(),
          new AdmissionLimits(64, 64, MemoryPlan.SMALLEST, Duration.ofSeconds(5)),
          registry);
  private final MemoryPool pool = gate.memory();
  private final Routes routes = new Routes(List.of(Route.data("GET", "/watch", 0, this::watch)));
  private final List<Watcher> watchers = new ArrayList<>();
  private int encodings;

  private final class Watcher extends ChannelOutboundHandlerAdapter {
    final TestConnection connection = new TestConnection(routes, gate);
    EventStream events;
    boolean reads = true;
    boolean isWatching = true;
    int resumes;

    Watcher(String version) {
      watchers.add(this);
      connection.channel.pipeline().addFirst(this);
      connection.send("GET /watch " + version + "\r\nHost: x\r\n\r\n");
      assertThat(connection.received()).startsWith("HTTP/1.1 200");
    }

    /** A write that is not flushed stays pending, as with a full socket. */
    @Override
    public void flush(ChannelHandlerContext context) {
      if (reads) {
        context.flush();
      }
    }

    void send(String event, int bytes) {
      events.write(
          "test", event, () -> encode(bytes), _ -> "<".getBytes(US_ASCII), ">".getBytes(US_ASCII));
      connection.channel.runPendingTasks();
    }

    String read() {
      reads = true;
      connection.channel.flush();
      connection.channel.runPendingTasks();
      return connection.received();
    }
  }

  private byte[] encode(int bytes) {
    encodings++;
    return "x".repeat(bytes).getBytes(US_ASCII);
  }

  private CompletableFuture<WebResponse> watch(WebRequest request) {
    Watcher watcher = watchers.getLast();
    watcher.events = new EventStream(request.permit());
    watcher.events.admitWatch(1);
    watcher.events.onReady(() -> watcher.resumes++);
    request.onDisconnect(() -> watcher.isWatching = false);
    return CompletableFuture.completedFuture(
        new WebResponse(200).chunks("a/b", watcher.events.body));
  }

  private Watcher reading() {
    return new Watcher("HTTP/1.1");
  }

  private Watcher stalled() {
    Watcher watcher = reading();
    watcher.reads = false;
    return watcher;
  }

  private void assertNothingIsHeld() {
    assertThat(registry.get("flotilla_balancer_waiting").gauge().value()).isZero();
    assertThat(Account.values()).allMatch(account -> pool.usedBytes(account) == 0);
    assertThat(watchers).noneMatch(watcher -> watcher.isWatching);
  }

  @AfterEach
  void everythingIsReleased() {
    watchers.forEach(watcher -> watcher.connection.close());
    assertNothingIsHeld();
  }

  @Test
  void aWatchCostsWhatTheManualSays() {
    reading();

    assertThat(pool.usedBytes(Account.WATCHES)).isEqualTo(1_024 + 300);
  }

  enum Leaving {
    CLOSE,
    RESET,
    HALF_CLOSE,
    SILENCE
  }

  @ParameterizedTest
  @EnumSource
  void aWatcherThatLeavesReleasesAllThatItHeld(Leaving way) {
    Watcher watcher = stalled();
    watcher.send("unread", MEGABYTE);
    assertThat(Stream.of(Account.EVENTS, Account.WATCHES, Account.SOCKETS))
        .allMatch(account -> pool.usedBytes(account) > 0);

    switch (way) {
      case CLOSE -> watcher.connection.channel.close();
      case RESET -> watcher.connection.channel.pipeline().fireExceptionCaught(new IOException());
      case HALF_CLOSE -> watcher.connection.endInput();
      case SILENCE -> watcher.connection.pass(75);
    }
    watcher.connection.channel.runPendingTasks();
    assertNothingIsHeld();
  }

  @Test
  void aQuietWatcherStaysEvenIfItsProgressEventMeetsTheCheckOfItsTimeout() {
    Watcher watcher = reading();
    for (int round = 0; round < 6; round++) {
      watcher.connection.pass(9);
      watcher.connection.channel.advanceTimeBy(1, TimeUnit.SECONDS);
      watcher.events.body.write(new byte[1]);
      watcher.connection.channel.runScheduledPendingTasks();
      assertThat(watcher.read()).isEqualTo("1\r\n\0\r\n");
    }
  }

  @Test
  void manyWatchersShareOneEncodingAndGetItAsOneChunk() {
    Stream.generate(this::stalled)
        .limit(500)
        .toList()
        .forEach(watcher -> watcher.send("value", MEGABYTE));
    assertThat(encodings).isOne();
    assertThat(pool.usedBytes(Account.EVENTS)).isEqualTo(MEGABYTE);
    assertThat(pool.freeBytes(Account.SOCKETS)).isPositive();

    String chunk = Integer.toHexString(MEGABYTE + 2) + "\r\n<" + "x".repeat(MEGABYTE) + ">\r\n";
    assertThat(watchers.subList(480, 500))
        .allMatch(watcher ->
            !watcher.events.isReady() && watcher.read().equals(chunk) && watcher.resumes == 1);
  }

  @Test
  void aClientOfHttp10GetsNoChunks() {
    Watcher watcher = new Watcher("HTTP/1.0");
    watcher.send("value", 3);
    watcher.events.body.end();
    assertThat(watcher.read()).isEqualTo("<xxx>");
    assertThat(watcher.connection.isOpen()).isFalse();
  }

  @Test
  void aSlowReaderHasTimeForALargeEventUntilMemoryIsShort() {
    Watcher first = stalled();
    first.send("first", MEGABYTE);
    first.connection.pass(30);
    assertThat(first.connection.isOpen()).isTrue();

    Watcher healthy = reading();
    while (healthy.events.isReady()) {
      stalled().send("other " + watchers.size(), MEGABYTE);
    }
    assertThat(pool.usedBytes(Account.EVENTS))
        .isLessThan(pool.plan().callerLimit(Account.EVENTS) + MEGABYTE);
    watchers.forEach(watcher -> watcher.connection.pass(10));
    assertThat(first.connection.isOpen()).isFalse();
    assertThat(healthy.resumes).isOne();
    assertThat(healthy.events.isReady()).isTrue();
  }

  @Test
  void aReaderThatWasSlowLeavesScarceMemoryToOthersForAWhile() {
    Watcher slow = stalled();
    slow.send("first", MEGABYTE);
    slow.connection.pass(3);
    slow.read();
    try (MemoryPool.Reservation others = pool.open(Account.EVENTS)) {
      others.resize(pool.plan().limit(Account.EVENTS) / 2);
      assertThat(List.of(slow.events.isReady(), reading().events.isReady()))
          .containsExactly(false, true);
      slow.connection.pass(4);
      assertThat(slow.events.isReady()).isTrue();
    }
  }

  @Test
  void theLargestIncompleteRequestHeaderIsDisconnectedWhenMemoryRunsOut() {
    MemoryPool.Reservation others = pool.open(Account.CONNECTIONS);
    others.resize(pool.freeBytes(Account.CONNECTIONS) - 6_000);
    try (others;
        TestConnection small = new TestConnection(routes, gate);
        TestConnection large = new TestConnection(routes, gate)) {
      large.send("GET /watch HTTP/1.1\r\nA: " + "a".repeat(4_500));
      assertThat(large.isOpen()).isTrue();
      small.send("GET /watch HTTP/1.1\r\nA: a");
      large.send("\r\nB: " + "b".repeat(3_665));
      assertThat(List.of(small.isOpen(), large.isOpen())).containsExactly(true, false);
    }
  }
}
