package dev.flotilla.system.e2e;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Callers that overload a balancer: 20 read batches of 150 large values, 20 more read such batches
 * at 1 KB per second, and 100 uploads stall after their first byte. Half of each kind share their
 * source address with the other local clients, and half use a separate one.
 */
final class GreedyCallers implements AutoCloseable {
  private static final int READERS = 20;
  private static final int SLOW_READERS = 20;
  private static final int UPLOADS = 100;
  private static final int BATCH = 150;
  private static final int VALUES = 30;
  private static final int VALUE_BYTES = 1 << 20;
  private static final int SLOW_BYTES_PER_SECOND = 1_000;

  private static final String SHARED_ADDRESS = "127.0.0.1";
  private static final String OWN_ADDRESS = "127.0.0.2";

  private final InetSocketAddress balancer;
  private final byte[] batch;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private final List<Thread> readers = new ArrayList<>();
  private final ScheduledExecutorService seconds = Executors.newSingleThreadScheduledExecutor();
  private final AtomicLong readBytes = new AtomicLong();
  private volatile boolean running = true;

  /** A connection that is opened again whenever the balancer has closed it. */
  private final class Laggard {
    private final String address;
    private final byte[] request;
    private Socket socket = new Socket();

    Laggard(int number, byte[] request) {
      this.address = addressOf(number);
      this.request = request;
    }

    /** Reads what one second allows. */
    void second() {
      try {
        if (!open.contains(socket)) {
          socket = send(address, request, SLOW_BYTES_PER_SECOND);
          socket.setSoTimeout(1);
        }
        if (socket.getInputStream().readNBytes(SLOW_BYTES_PER_SECOND).length == 0) {
          close(socket);
        }
      } catch (SocketTimeoutException e) {
        // Nothing to read yet.
      } catch (IOException e) {
        close(socket);
      }
    }
  }

  /**
   * @param balancer host:port
   */
  GreedyCallers(String balancer) {
    int colon = balancer.lastIndexOf(':');
    this.balancer =
        new InetSocketAddress(
            balancer.substring(0, colon), Integer.parseInt(balancer.substring(colon + 1)));
    String gets =
        IntStream.range(0, BATCH)
            .mapToObj(i -> "{\"op\":\"get\",\"key\":\"large-" + i % VALUES + "\"}")
            .collect(Collectors.joining(",", "{\"ops\":[", "]}"));
    this.batch =
        request("POST /v1/kv:batch", "Content-Type: application/json\r\n", gets.length(), gets);
  }

  private static byte[] request(String line, String headers, int length, String body) {
    String text =
        line
            + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
            + headers
            + "Content-Length: "
            + length
            + "\r\n\r\n"
            + body;
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  private static String addressOf(int number) {
    return number % 2 == 0 ? SHARED_ADDRESS : OWN_ADDRESS;
  }

  private Socket send(String from, byte[] request, int receiveBufferBytes) throws IOException {
    Socket socket = new Socket();
    open.add(socket);
    socket.setReceiveBufferSize(receiveBufferBytes);
    socket.bind(new InetSocketAddress(from, 0));
    socket.connect(balancer);
    socket.getOutputStream().write(request);
    return socket;
  }

  private void close(Socket socket) {
    open.remove(socket);
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Writes the values that the batches read. */
  GreedyCallers writeValues() throws IOException {
    for (int i = 0; i < VALUES; i++) {
      byte[] put = request("PUT /v1/kv/large-" + i, "", VALUE_BYTES, "x".repeat(VALUE_BYTES));
      Socket socket = send(SHARED_ADDRESS, put, VALUE_BYTES);
      String answer = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      close(socket);
      if (!answer.startsWith("HTTP/1.1 201")) {
        throw new IOException("a large value was not written: " + answer);
      }
    }
    return this;
  }

  void start() {
    for (int i = 0; i < READERS; i++) {
      String address = addressOf(i);
      readers.add(Thread.ofPlatform().daemon().name("greedy-" + i).start(() -> read(address)));
    }
    List<Laggard> laggards = new ArrayList<>();
    for (int i = 0; i < SLOW_READERS; i++) {
      laggards.add(new Laggard(i, batch));
    }
    for (int i = 0; i < UPLOADS; i++) {
      laggards.add(new Laggard(i, request("PUT /v1/kv/stalled-" + i, "", VALUE_BYTES, "x")));
    }
    seconds.scheduleAtFixedRate(() -> laggards.forEach(Laggard::second), 0, 1, TimeUnit.SECONDS);
  }

  private void read(String address) {
    byte[] buffer = new byte[64 << 10];
    while (running) {
      try {
        Socket socket = send(address, batch, VALUE_BYTES);
        InputStream in = socket.getInputStream();
        for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
          readBytes.addAndGet(count);
        }
        close(socket);
      } catch (IOException e) {
        // The balancer may disconnect any of these readers.
      }
    }
  }

  long readBytes() {
    return readBytes.get();
  }

  @Override
  public void close() {
    running = false;
    seconds.close();
    for (Thread reader : readers) {
      while (reader.isAlive()) {
        open.forEach(this::close);
        try {
          reader.join(10);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return;
        }
      }
    }
    open.forEach(this::close);
  }
}
