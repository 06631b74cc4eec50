package dev.flotilla.server.node;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvRequest;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Detects on the event loop whether a connection uses HTTP or the {@link LineProtocol}. */
final class FirstLineDecoder extends ByteToMessageDecoder {
  /**
   * Matches an HTTP request line. {@code SET key HTTP/1.1} is a command that stores the value
   * "HTTP/1.1". But {@code SET /path HTTP/1.1} counts as HTTP: a malicious web page can make a
   * browser send a request with the method SET, which must not write a key.
   */
  private static final Pattern HTTP = Pattern.compile("(?!SET [^/])[A-Z]+ \\S+ HTTP/[0-9.]+\r?");

  /**
   * The longest first line that may be HTTP. A longer line needs {@link
   * Listener#reserveLargeBuffer} to be buffered.
   */
  private static final int MAX_SMALL_LINE_BYTES = KvRequest.SMALL_RESPONSE_BYTES;

  /** Receives the detected protocol. */
  interface Listener {
    /** Adds the HTTP handlers, which then receive the input from the first line on. */
    void onHttp(Channel connection);

    /** Handles a line protocol command, which is passed without its line terminator. */
    void onCommand(Channel connection, ByteString line);

    /** Handles a line that is too long or finds no memory, given the error response's fields. */
    void onRejected(Channel connection, Map<String, ?> reason);

    /** Returns whether memory for a long line could be reserved until the connection closes. */
    boolean reserveLargeBuffer(Channel connection);
  }

  private final int maxBytes;
  private final Listener listener;
  private int scannedBytes;
  private boolean reserved;
  private @Nullable Map<String, ?> rejection;
  private boolean done;

  FirstLineDecoder(int maxBytes, Listener listener) {
    this.maxBytes = maxBytes;
    this.listener = listener;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (done) {
      in.skipBytes(in.readableBytes()); // the connection carries one command
      return;
    }
    int end = in.indexOf(in.readerIndex() + scannedBytes, in.writerIndex(), (byte) '\n');
    int length = end < 0 ? in.readableBytes() : end - in.readerIndex();
    if (rejection == null && length > MAX_SMALL_LINE_BYTES) {
      rejection = checkLength(context.channel(), length);
    }
    if (end >= 0) {
      dispatch(context, in, length);
    } else if (rejection != null) {
      // Discard the rest of the line: closing now would reset the connection and lose the response.
      scannedBytes = 0;
      in.skipBytes(length);
    } else {
      scannedBytes = length;
    }
  }

  private @Nullable Map<String, ?> checkLength(Channel connection, int length) {
    if (length > maxBytes) {
      return LineProtocol.tooLong();
    }
    reserved = reserved || listener.reserveLargeBuffer(connection);
    return reserved ? null : LineProtocol.tooManyRequests();
  }

  /** Accepts a last line without a terminator. */
  @Override
  protected void decodeLast(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (!done && (rejection != null || in.isReadable())) {
      dispatch(context, in, in.readableBytes());
    } else if (!done) {
      context.close();
    }
  }

  private void dispatch(ChannelHandlerContext context, ByteBuf in, int length) {
    done = true;
    if (rejection != null) {
      listener.onRejected(context.channel(), rejection);
      return;
    }
    int start = in.readerIndex();
    if (length <= MAX_SMALL_LINE_BYTES
        && HTTP.matcher(in.toString(start, length, StandardCharsets.ISO_8859_1)).matches()) {
      listener.onHttp(context.channel());
      context.pipeline().remove(this); // forwards the buffered bytes
      return;
    }
    boolean carriageReturn = length > 0 && in.getByte(start + length - 1) == '\r';
    byte[] line = new byte[carriageReturn ? length - 1 : length];
    in.readBytes(line);
    listener.onCommand(context.channel(), ByteString.copyFrom(line));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    context.close(); // the client disconnected
  }
}
