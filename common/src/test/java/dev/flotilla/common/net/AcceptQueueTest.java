package dev.flotilla.common.net;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AcceptQueueTest {
  private static final long TIMEOUT_MILLIS = 250;

  private final Queue<Runnable> nextIteration = new ArrayDeque<>();
  private final Map<Object, Client> clients = new HashMap<>();
  private final List<AcceptedConnection> dropped = new ArrayList<>();
  private Executor closer = Runnable::run;
  private final EmbeddedChannel listener =
      new EmbeddedChannel(
          new AcceptQueue(
              nextIteration::add,
              task -> closer.execute(task),
              clients::get,
              /* maxLength= */ 8_192,
              dropped::add));

  private final class Client implements AcceptedConnection {
    final Channel channel = new EmbeddedChannel();
    final String address;
    long closedAfterNanos = OPEN;
    boolean isClosedUnread;

    Client(String address) {
      this.address = address;
      clients.put(channel, this);
    }

    void giveUp() {
      closedAfterNanos = MILLISECONDS.toNanos(TIMEOUT_MILLIS);
    }

    @Override
    public InetAddress address() {
      return NetUtil.createInetAddressFromIpAddressString(address);
    }

    @Override
    public long closedAfterNanos() {
      return closedAfterNanos;
    }

    @Override
    public Channel toChannel() {
      return channel;
    }

    @Override
    public void close() {
      isClosedUnread = true;
    }
  }

  private List<Client> connect(int count, String address) {
    List<Client> burst = Stream.generate(() -> new Client(address)).limit(count).toList();
    listener.writeInbound(burst.stream().map(Client::toChannel).toArray());
    return burst;
  }

  private List<Client> connect(int count) {
    return connect(count, "10.0.0.1");
  }

  /** Lets the serving loop run, and returns the clients in the order in which it gets them. */
  private List<Client> serveAll() {
    while (!nextIteration.isEmpty()) {
      nextIteration.remove().run();
      listener.runPendingTasks();
    }
    return listener.inboundMessages().stream().map(clients::get).toList();
  }

  @BeforeEach
  void keepTheServingLoopBusy() {
    listener.freezeTime();
    connect(AcceptQueue.PER_ITERATION);
    assertThat(listener.inboundMessages()).hasSize(AcceptQueue.PER_ITERATION);
    listener.inboundMessages().clear();
  }

  @Test
  void patientClientsArePassedOnInArrivalOrder() {
    List<Client> burst = connect(100);

    assertThat(serveAll()).isEqualTo(burst);
  }

  @Test
  void clientsThatGaveUpAreClosedAndTheNewestThenGoFirst() {
    List<Client> burst = connect(100);
    burst.subList(0, 10).forEach(Client::giveUp);

    assertThat(serveAll().stream().map(burst::indexOf)).hasSize(90).startsWith(99, 98, 97, 96);
    assertThat(burst.subList(0, 10)).allMatch(client -> client.isClosedUnread).isEqualTo(dropped);
  }

  @Test
  void aClientThatOutwaitsTheOthersGoesFirstAndKeepsNoneOfThemQueued() {
    List<Client> burst = connect(100);
    Client patient = burst.get(10);
    burst.stream().filter(client -> !client.equals(patient)).forEach(Client::giveUp);
    listener.advanceTimeBy(2 * TIMEOUT_MILLIS, MILLISECONDS);

    List<Client> later = connect(100);

    assertThat(dropped).hasSize(99);
    assertThat(serveAll()).startsWith(patient, later.getLast());
  }

  @Test
  void aClientThatSentAndClosedGoesBeforeLaterOnesThatOutwaitTheOthers() {
    Client closing = connect(1).getFirst();
    closing.closedAfterNanos = 0;
    listener.advanceTimeBy(1, MILLISECONDS);
    connect(100).subList(0, 10).forEach(Client::giveUp);
    listener.advanceTimeBy(2 * TIMEOUT_MILLIS, MILLISECONDS);

    connect(100);

    assertThat(serveAll()).startsWith(closing);
  }

  @Test
  void arrivalOrderReturnsOnceNobodyGivesUp() {
    connect(10).forEach(Client::giveUp);
    List<Client> expected = new ArrayList<>(connect(50));
    listener.advanceTimeBy(AcceptLine.NEWEST_FIRST_NANOS, TimeUnit.NANOSECONDS);
    expected.addAll(connect(50));

    assertThat(serveAll()).isEqualTo(expected);
  }

  @Test
  void clientsThatResetAfterWaitingHaveGivenUp() {
    List<Client> burst = connect(100);
    listener.advanceTimeBy(TIMEOUT_MILLIS, MILLISECONDS);
    connect(100);

    burst.forEach(client -> client.closedAfterNanos = AcceptedConnection.RESET);

    assertThat(serveAll()).hasSize(100).doesNotContainAnyElementsOf(burst);
  }

  @Test
  void clientsThatSentAndResetArePassedOnHoweverLateThatIsNoticed() {
    List<Client> burst = connect(100);
    burst.forEach(client -> client.closedAfterNanos = AcceptedConnection.RESET);
    listener.advanceTimeBy(TIMEOUT_MILLIS, MILLISECONDS);

    assertThat(serveAll()).isEqualTo(burst);
  }

  @Test
  void addressesTakeTurns() {
    connect(1_000);
    List<Client> other = connect(1, "10.0.0.2");

    assertThat(serveAll().subList(0, 2)).containsAll(other);
  }

  @Test
  void clientsThatSentAndClosedAreAllPassedOnInOrder() {
    List<Client> burst = connect(100);
    burst.forEach(client -> client.closedAfterNanos = 0);

    assertThat(serveAll()).isEqualTo(burst);
  }

  @Test
  void whileTheServingLoopIsBusyAbandonedConnectionsAreClosedInShortSweeps() {
    connect(1_000).forEach(Client::giveUp);

    listener.pipeline().fireChannelReadComplete();

    assertThat(dropped).hasSize(AcceptLine.REMOVALS_PER_SWEEP);
    assertThat(listener.inboundMessages()).isEmpty();
  }

  @Test
  void droppedConnectionsCountAsQueuedUntilTheyAreClosed() {
    List<Runnable> closes = new ArrayList<>();
    closer = closes::add;
    List<Client> burst = connect(1_000);
    burst.forEach(Client::giveUp);
    serveAll();
    listener.advanceTimeBy(1, TimeUnit.SECONDS);
    listener.runPendingTasks();
    assertThat(burst).noneMatch(client -> client.isClosedUnread);
    assertThat(listener.config().isAutoRead()).isFalse();

    closes.forEach(Runnable::run);
    listener.advanceTimeBy(1, TimeUnit.SECONDS);
    listener.runPendingTasks();
    assertThat(dropped).isNotEmpty().allMatch(client -> ((Client) client).isClosedUnread);
    assertThat(listener.config().isAutoRead()).isTrue();
  }

  @Test
  void closingTheListenerClosesTheWaitingConnections() {
    List<Client> burst = connect(100);

    listener.close();

    assertThat(burst).allMatch(client -> client.isClosedUnread);
  }
}
