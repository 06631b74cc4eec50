package dev.flotilla.common.net;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.flotilla.simulation.world.Violation;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.LongUnaryOperator;

/**
 * New connections reach an {@link AcceptQueue} at three times the rate that its loop can serve, and
 * their clients give up after 250 ms. All times are simulated milliseconds.
 */
public final class ReconnectStormRun {
  private static final int ITERATION_MILLIS = 2 * AcceptQueue.PER_ITERATION;
  private static final int STORM_MILLIS = 10_000;
  private static final int ITERATIONS = STORM_MILLIS / ITERATION_MILLIS;
  private static final int TIMEOUT_MILLIS = 250;
  private static final String STORM_ADDRESS = "10.0.0.1";
  private static final long NEVER = Long.MAX_VALUE;

  private final Queue<Runnable> nextIteration = new ArrayDeque<>();
  private final Queue<Client> arriving = new ArrayDeque<>();
  private final EmbeddedChannel listener =
      new EmbeddedChannel(
          new AcceptQueue(
              nextIteration::add,
              Runnable::run,
              _ -> arriving.remove(),
              /* maxLength= */ 8_192,
              _ -> {}));
  private final List<Client> served = new ArrayList<>();
  private long now;

  private final class Client implements AcceptedConnection {
    final long arrived = now;
    final InetAddress address;

    /** Maps the client's age to its {@link #closedAfterNanos}. */
    final LongUnaryOperator state;

    long waited = NEVER;

    Client(String address, LongUnaryOperator state) {
      this.address = NetUtil.createInetAddressFromIpAddressString(address);
      this.state = state;
    }

    @Override
    public InetAddress address() {
      return address;
    }

    @Override
    public long closedAfterNanos() {
      return state.applyAsLong(now - arrived);
    }

    @Override
    public Channel toChannel() {
      waited = now - arrived;
      served.add(this);
      return listener;
    }

    @Override
    public void close() {}
  }

  private ReconnectStormRun() {
    listener.freezeTime();
  }

  /** Throws a {@link Violation} if a bound is exceeded, whether clients close or reset. */
  public static void check() {
    new ReconnectStormRun().run(MILLISECONDS.toNanos(TIMEOUT_MILLIS));
    new ReconnectStormRun().run(AcceptedConnection.RESET);
  }

  private void run(long givenUp) {
    List<Client> impatient = new ArrayList<>();
    List<Client> patient = new ArrayList<>();
    List<Client> closing = new ArrayList<>();
    List<Client> elsewhere = new ArrayList<>();
    List<Client> pool = new ArrayList<>();
    while (now < STORM_MILLIS) {
      for (long i = now % 2; i < 2; i++) {
        impatient.add(
            connect(
                STORM_ADDRESS, age -> age < TIMEOUT_MILLIS ? AcceptedConnection.OPEN : givenUp));
      }
      if (now % 100 == 0) {
        patient.add(connect(STORM_ADDRESS, _ -> AcceptedConnection.OPEN));
        closing.add(connect(STORM_ADDRESS, _ -> 0));
        elsewhere.add(connect("10.0.0.2", _ -> AcceptedConnection.OPEN));
      }
      while (now == STORM_MILLIS / 2 + 50 && pool.size() < 80) {
        pool.add(connect("10.0.0.3", _ -> AcceptedConnection.OPEN));
      }
      pass(1);
    }
    pass(2_000);

    long inTime = impatient.stream().filter(client -> client.waited < TIMEOUT_MILLIS / 2).count();
    require(inTime >= ITERATIONS * 5 / 4, "only " + inTime + " clients had time for a request");
    require(served.size() <= 4 * ITERATIONS, served.size() + " connections have taken the loop");
    requireWait("a patient client", patient, 2 * TIMEOUT_MILLIS);
    requireWait("a client that sent and closed", closing, 2 * TIMEOUT_MILLIS);
    requireWait("a client at another address", elsewhere, 2 * ITERATION_MILLIS);
    requireWait("a pool at a third address", pool, 12 * ITERATION_MILLIS);
    requireArrivalOrder();
  }

  private void requireArrivalOrder() {
    served.clear();
    List<Client> burst = new ArrayList<>();
    while (burst.size() < 100) {
      burst.add(connect(STORM_ADDRESS, _ -> AcceptedConnection.OPEN));
    }
    pass(1_000);
    require(served.equals(burst), "the newest still go first after the storm");
  }

  private Client connect(String address, LongUnaryOperator state) {
    Client client = new Client(address, state);
    arriving.add(client);
    listener.writeInbound(listener);
    return client;
  }

  private void pass(int millis) {
    for (int i = 0; i < millis; i++) {
      listener.advanceTimeBy(1, MILLISECONDS);
      if (++now % ITERATION_MILLIS == 0 && !nextIteration.isEmpty()) {
        nextIteration.remove().run();
      }
      listener.runPendingTasks();
      listener.inboundMessages().clear();
    }
  }

  private static void requireWait(String who, List<Client> clients, long maxMillis) {
    long longest = clients.stream().mapToLong(client -> client.waited).max().orElseThrow();
    require(longest <= maxMillis, who + " has waited for " + longest + " ms");
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation("a busy cluster is slow, not broken", otherwise);
    }
  }
}
