package dev.flotilla.system.memory;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.FlotillaException;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.system.memory.SizedCluster.Port;
import dev.flotilla.testing.RespSocket;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Clients that connect, send a request and leave, over and over. Each time, a client chooses its
 * address, how far it gets, and how it leaves.
 */
final class HeavyClients implements AutoCloseable {
  /** One of these addresses is the bystander's. */
  private static final int CALLERS = 6;

  private static final Duration PAUSE = Duration.ofMillis(500);

  /** Longer than the ten seconds for which a balancer waits for a stalled client. */
  private static final Duration LINGER = Duration.ofSeconds(15);

  private enum Progress {
    READS_RESPONSE,
    READS_SLOWLY,
    READS_FIRST_BYTE,
    SENDS_REQUEST,
    SENDS_HALF
  }

  private enum Departure {
    CLOSE,
    RESET,
    HALF_CLOSE,
    SILENCE
  }

  /** Reads a response, and throws an {@link AssertionError} if it is wrong. */
  interface ResponseCheck {
    void read(RespSocket connection) throws IOException;
  }

  private interface Attempt {
    /** Returns whether the client waited for the response. */
    boolean run(Random random) throws IOException;
  }

  private record Counts(AtomicInteger succeeded, AtomicInteger refused, AtomicInteger abandoned) {}

  private final SizedCluster cluster;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Map<String, Counts> counts = new TreeMap<>();
  private final Set<String> errors = ConcurrentHashMap.newKeySet();
  private final Map<String, String> lastRefusals = new ConcurrentHashMap<>();

  HeavyClients(SizedCluster cluster) {
    this.cluster = cluster;
  }

  void start(String kind, int clients, Port port, String request, ResponseCheck check) {
    start(kind, clients, port, () -> request, check);
  }

  void start(String kind, int clients, Port port, Supplier<String> request, ResponseCheck check) {
    Semaphore lingering = new Semaphore(clients);
    repeat(kind, clients, random -> visit(random, port, request.get(), check, lingering));
  }

  /** Repeats a call of the Java client, which manages its connections itself. */
  void start(String kind, Runnable call) {
    repeat(
        kind,
        1,
        _ -> {
          call.run();
          return true;
        });
  }

  private void repeat(String kind, int clients, Attempt attempt) {
    Counts count = new Counts(new AtomicInteger(), new AtomicInteger(), new AtomicInteger());
    counts.put(kind, count);
    for (int client = 0; client < clients; client++) {
      Random random = new Random((kind + client).hashCode());
      threads.execute(() -> {
        while (!threads.isShutdown()) {
          try {
            (attempt.run(random) ? count.succeeded() : count.abandoned()).incrementAndGet();
          } catch (IOException | RuntimeException | AssertionError e) {
            if (threads.isShutdown()) {
              return;
            } else if (isRefusal(e)) {
              count.refused().incrementAndGet();
              lastRefusals.put(kind, Values.abbreviate(String.valueOf(e.getMessage())));
            } else {
              errors.add(kind + ": " + Values.abbreviate(e.toString()));
            }
          }
          LockSupport.parkNanos(random.nextLong(2 * PAUSE.toNanos()));
        }
      });
    }
  }

  /** An overloaded balancer may also disconnect a client, or let it wait. */
  private static boolean isRefusal(Throwable error) {
    return switch (error) {
      case NotAppliedException refusal -> refusal.reason() == Outcome.Reason.UNAVAILABLE;
      case InvalidProtocolBufferException _ -> false;
      case FlotillaException _, IOException _ -> true;
      default -> false;
    };
  }

  private boolean visit(
      Random random, Port port, String request, ResponseCheck check, Semaphore lingering)
      throws IOException {
    Progress progress =
        random.nextBoolean() ? Progress.READS_RESPONSE : pick(random, Progress.values());
    Socket socket = progress == Progress.READS_SLOWLY ? new SlowSocket() : new Socket();
    try {
      socket.setReceiveBufferSize(64 << 10);
      RespSocket connection = cluster.connect(port, random.nextInt(CALLERS), socket);
      connection.write(
          progress == Progress.SENDS_HALF ? request.substring(0, request.length() / 2) : request);
      switch (progress) {
        case READS_RESPONSE, READS_SLOWLY -> check.read(connection);
        case READS_FIRST_BYTE -> socket.getInputStream().skipNBytes(1);
        case SENDS_REQUEST, SENDS_HALF -> {}
      }
      leave(socket, pick(random, Departure.values()), lingering);
    } catch (IOException | RuntimeException | AssertionError e) {
      socket.close();
      throw e;
    }
    return progress == Progress.READS_RESPONSE || progress == Progress.READS_SLOWLY;
  }

  private static <T> T pick(Random random, T[] choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** The semaphore bounds the connections that are left open. */
  private void leave(Socket socket, Departure departure, Semaphore lingering) throws IOException {
    switch (departure) {
      case RESET -> socket.setSoLinger(true, 0);
      case HALF_CLOSE -> socket.shutdownOutput();
      case CLOSE, SILENCE -> {}
    }
    boolean staysOpen = departure == Departure.HALF_CLOSE || departure == Departure.SILENCE;
    if (staysOpen && lingering.tryAcquire()) {
      var _ =
          threads.submit(() -> {
            try (socket) {
              Thread.sleep(LINGER);
            } finally {
              lingering.release();
            }
            return socket;
          });
    } else {
      socket.close();
    }
  }

  List<String> kindsWithoutSuccess() {
    return counts.keySet().stream()
        .filter(kind -> counts.get(kind).succeeded().get() == 0)
        .toList();
  }

  /** Returns the wrong values, and the errors that the manual does not permit. */
  Set<String> errors() {
    return errors;
  }

  String figures() {
    return counts.entrySet().stream()
        .map(kind ->
            "%-24s %5s succeeded %5s abandoned %5s refused %s%n"
                .formatted(
                    kind.getKey(),
                    kind.getValue().succeeded(),
                    kind.getValue().abandoned(),
                    kind.getValue().refused(),
                    lastRefusals.getOrDefault(kind.getKey(), "")))
        .collect(Collectors.joining());
  }

  /** Interrupting a virtual thread closes the socket that it waits for. */
  @Override
  public void close() {
    threads.shutdownNow();
    threads.close();
  }

  /** Reads its first megabyte or so at 400 kB/s, which is well above a balancer's minimum. */
  private static final class SlowSocket extends Socket {
    private static final int SLOW_READS = 128;
    private static final int READ_BYTES = 8 << 10;
    private static final Duration DELAY = Duration.ofMillis(20);

    @Override
    public InputStream getInputStream() throws IOException {
      return new FilterInputStream(super.getInputStream()) {
        private int reads;

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
          if (reads++ >= SLOW_READS) {
            return in.read(bytes, offset, length);
          }
          LockSupport.parkNanos(DELAY.toNanos());
          return in.read(bytes, offset, Math.min(length, READ_BYTES));
        }
      };
    }
  }
}
