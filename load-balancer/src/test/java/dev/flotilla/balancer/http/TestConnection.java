package dev.flotilla.balancer.http;

import dev.flotilla.balancer.admission.AdmissionControl;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** An HTTP connection with no socket and a manual clock. Everything runs on the test's thread. */
public final class TestConnection implements AutoCloseable {
  final EmbeddedChannel channel = new EmbeddedChannel(new HttpServerCodec());

  public TestConnection(Routes routes, AdmissionControl gate) {
    this(routes, null, gate);
  }

  public TestConnection(
      Routes routes, @Nullable WebApplication application, AdmissionControl gate) {
    channel.freezeTime();
    HttpOptions options = HttpOptions.of("127.0.0.1", 0, Duration.ZERO);
    HttpConnections port =
        new HttpConnections(
            options,
            routes,
            application,
            gate,
            new SimpleMeterRegistry(),
            ImmediateEventExecutor.INSTANCE);
    HttpConnection connection =
        new HttpConnection(
            port,
            new RequestAuthenticator(
                gate, gate.access()::identify, Set.of("proxy"), "proxy", channel),
            channel);
    channel.pipeline().addFirst(connection.memory).addLast(connection);
    connection.channelActive(channel.pipeline().lastContext());
  }

  void send(String text) {
    send(text.getBytes(StandardCharsets.ISO_8859_1));
  }

  /** Sends a part of a request, unless the connection is closed. */
  public void send(byte[] bytes) {
    if (isOpen()) {
      channel.writeInbound(Unpooled.copiedBuffer(bytes));
      channel.runPendingTasks();
    }
  }

  /** Simulates a half-close: the client has finished sending but still reads. */
  public void endInput() {
    channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
  }

  public boolean isOpen() {
    return channel.isOpen();
  }

  public void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      channel.advanceTimeBy(1, TimeUnit.SECONDS);
      channel.runScheduledPendingTasks();
    }
  }

  public String received() {
    StringBuilder text = new StringBuilder();
    for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
      text.append(part.toString(StandardCharsets.ISO_8859_1));
      part.release();
    }
    return text.toString();
  }

  @Override
  public void close() {
    channel.close();
    channel.finishAndReleaseAll();
  }
}
