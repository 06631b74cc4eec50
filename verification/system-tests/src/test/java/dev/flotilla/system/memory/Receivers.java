package dev.flotilla.system.memory;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.memory.SizedCluster.Port;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Thousands of connections that one thread reads. Parsing gigabytes would be too slow, so it only
 * counts a marker byte, of which the payload consists.
 */
final class Receivers implements AutoCloseable {
  private static final int CALLERS = 5;
  private static final int OPENED_AT_ONCE = 100;
  private static final int BUFFER_BYTES = 64 << 10;

  /**
   * How to become a receiver.
   *
   * @param confirmation what the balancer sends once it has registered the receiver
   * @param signOfLife what a receiver sends after each read
   */
  record Subscription(Port port, String request, String confirmation, String signOfLife) {
    Subscription(Port port, String request, String confirmation) {
      this(port, request, confirmation, "");
    }
  }

  private final List<SocketChannel> channels = new ArrayList<>();
  private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
  private final byte[] markers = new byte[BUFFER_BYTES];
  private final Selector selector = Selector.open();
  private final Subscription subscription;

  Receivers(Subscription subscription) throws IOException {
    this.subscription = subscription;
  }

  void open(SizedCluster cluster, int count) throws IOException {
    while (channels.size() < count) {
      List<RespSocket> opened = new ArrayList<>();
      while (opened.size() < OPENED_AT_ONCE && channels.size() < count) {
        SocketChannel channel = SocketChannel.open();
        channels.add(channel);
        // A small buffer keeps the backlog in the balancer, as a real network would.
        channel.socket().setReceiveBufferSize(BUFFER_BYTES);
        opened.add(
            cluster
                .connect(subscription.port(), channels.size() % CALLERS, channel.socket())
                .write(subscription.request()));
      }
      for (RespSocket connection : opened) {
        awaitConfirmation(connection);
      }
    }
    for (SocketChannel channel : channels) {
      channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, new AtomicLong());
    }
  }

  private void awaitConfirmation(RespSocket connection) throws IOException {
    StringBuilder received = new StringBuilder();
    while (received.indexOf(subscription.confirmation()) < 0) {
      int length = connection.socket().getInputStream().read(buffer.array());
      assertThat(length).as("a read after %s", received).isPositive();
      received.append(new String(buffer.array(), 0, length, ISO_8859_1));
    }
  }

  /** Reads until every receiver has got the marker so many times. */
  void expect(char marker, long times) throws IOException {
    Arrays.fill(markers, (byte) marker);
    long deadline = System.nanoTime() + SizedCluster.TIMEOUT.toNanos();
    int served = 0;
    int disconnected = 0;
    while (served + disconnected < channels.size() && System.nanoTime() - deadline < 0) {
      selector.select(1_000);
      for (SelectionKey key : selector.selectedKeys()) {
        int length = read((SocketChannel) key.channel());
        if (length < 0) {
          disconnected++;
          key.cancel();
        } else if (((AtomicLong) key.attachment()).addAndGet(countMarkers(length)) >= times) {
          served++;
          key.cancel();
        }
      }
      selector.selectedKeys().clear();
    }
    assertThat(served)
        .as("receivers that got everything (%s were disconnected)", disconnected)
        .isEqualTo(channels.size());
  }

  private int read(SocketChannel channel) {
    try {
      int length = channel.read(buffer.clear());
      if (length > 0 && !subscription.signOfLife().isEmpty()) {
        channel.write(ISO_8859_1.encode(subscription.signOfLife()));
      }
      return length;
    } catch (IOException e) {
      return -1;
    }
  }

  private int countMarkers(int length) {
    byte[] bytes = buffer.array();
    int count = 0;
    for (int at = 0; at < length; ) {
      if (bytes[at] == markers[0]) {
        int mismatch = Arrays.mismatch(bytes, at, length, markers, at, length);
        int run = mismatch < 0 ? length - at : mismatch;
        count += run;
        at += run;
      } else {
        at++;
      }
    }
    return count;
  }

  @Override
  public void close() throws IOException {
    selector.close();
    for (SocketChannel channel : channels) {
      channel.close();
    }
  }
}
