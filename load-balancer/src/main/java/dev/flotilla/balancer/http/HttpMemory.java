package dev.flotilla.balancer.http;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.ConnectionBuffers;
import dev.flotilla.memory.Holdings;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import java.util.Map;

/**
 * Counts what an HTTP connection holds before its request has reserved anything: the head as it
 * arrives, a small body, and the unsent part of a stream. Stands before the decoder.
 */
final class HttpMemory extends ChannelInboundHandlerAdapter {
  /** The heads of ordinary requests are smaller, so they are not measured. */
  private static final int MIN_MEASURED_BYTES = 4 << 10;

  final ConnectionBuffers buffers;
  private long receivedBytes;
  private long maxCountedBytes = Long.MAX_VALUE;
  private long unsentBytes;
  private boolean isWaiting;

  HttpMemory(AdmissionControl admission, Holdings holdings, Channel channel) {
    this.buffers =
        new ConnectionBuffers(
            admission, holdings, channel, ConnectionBuffers.IDLE_BYTES, channel::close);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    receivedBytes += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
    context.fireChannelRead(message);
    update();
  }

  /** Stops counting at the end of a small body, because a larger one has its own reservation. */
  void onHead(HttpRequest head) {
    maxCountedBytes = AdmissionControl.SMALL_BYTES + head.uri().length();
    if (receivedBytes >= MIN_MEASURED_BYTES) {
      for (Map.Entry<String, String> header : head.headers()) {
        maxCountedBytes += header.getKey().length() + header.getValue().length();
      }
    }
  }

  /**
   * Returns a copy of a part of a body that waits for memory. The part itself would keep a whole
   * network buffer in direct memory.
   */
  HttpContent copyWaiting(HttpContent part) {
    HttpContent copy = part.replace(Unpooled.wrappedBuffer(ByteBufUtil.getBytes(part.content())));
    copy.setDecoderResult(part.decoderResult());
    isWaiting = true;
    return copy;
  }

  /** Returns the message to queue in place of this one, which is a copy while a body waits. */
  Object forQueue(Object message) {
    if (!isWaiting || !(message instanceof HttpContent part)) {
      return message;
    }
    HttpContent copy = copyWaiting(part);
    part.release();
    return copy;
  }

  void onWaitEnded() {
    isWaiting = false;
  }

  void onRequestEnded() {
    receivedBytes = 0;
    maxCountedBytes = Long.MAX_VALUE;
    setUnsentBytes(0);
  }

  void setUnsentBytes(long bytes) {
    unsentBytes = bytes;
    update();
  }

  private void update() {
    buffers.setHeapBytes(Math.min(receivedBytes, maxCountedBytes) + unsentBytes);
  }
}
