package dev.flotilla.balancer.etcd.server;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.EmptyHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the HTTP/2 frames of unary gRPC calls without grpc-java. Runs on the
 * connection's event loop.
 */
final class GrpcFrames {
  static final AsciiString CONTENT_TYPE = AsciiString.cached("application/grpc");

  /** The size of gRPC's message prefix, which holds a compression flag and the length. */
  static final int PREFIX_BYTES = 5;

  private static final AsciiString STATUS = AsciiString.cached("grpc-status");
  private static final AsciiString MESSAGE = AsciiString.cached("grpc-message");
  private static final Http2Headers RESPONSE_HEADERS =
      ReadOnlyHttp2Headers.serverHeaders(
          false, HttpResponseStatus.OK.codeAsText(), HttpHeaderNames.CONTENT_TYPE, CONTENT_TYPE);
  private static final Http2Headers OK_TRAILERS =
      ReadOnlyHttp2Headers.trailers(false, STATUS, AsciiString.cached("0"));

  private final Http2ConnectionEncoder encoder;
  private final Channel channel;
  private boolean flushScheduled;

  GrpcFrames(Http2ConnectionEncoder encoder, Channel channel) {
    this.encoder = encoder;
    this.channel = channel;
  }

  /** Whether the data is exactly one message that is not compressed. */
  static boolean isOneMessage(ByteBuf data) {
    int start = data.readerIndex();
    return data.readableBytes() >= PREFIX_BYTES
        && data.getByte(start) == 0
        && data.getInt(start + 1) == data.readableBytes() - PREFIX_BYTES;
  }

  static ByteBuffer message(ByteBuf data) {
    return data.nioBuffer(data.readerIndex() + PREFIX_BYTES, data.readableBytes() - PREFIX_BYTES);
  }

  /**
   * Writes a call's response, which is null after a failure, and its trailers. All responses of one
   * event-loop iteration share a single flush.
   */
  ChannelFuture write(
      ChannelHandlerContext context, int stream, @Nullable MessageLite response, Status status) {
    if (response != null) {
      encoder.writeHeaders(context, stream, RESPONSE_HEADERS, 0, false, context.newPromise());
      encoder.writeData(context, stream, withPrefix(response), 0, false, context.newPromise());
    }
    return end(context, stream, response == null ? failure(RESPONSE_HEADERS, status) : OK_TRAILERS);
  }

  /** Fails a call whose response headers may already have been sent. */
  void fail(ChannelHandlerContext context, Http2Stream stream, Status status) {
    Http2Headers head = stream.isHeadersSent() ? EmptyHttp2Headers.INSTANCE : RESPONSE_HEADERS;
    var _ = end(context, stream.id(), failure(head, status));
  }

  private ChannelFuture end(ChannelHandlerContext context, int stream, Http2Headers trailers) {
    ChannelFuture written =
        encoder.writeHeaders(context, stream, trailers, 0, true, context.newPromise());
    if (!flushScheduled) {
      flushScheduled = true;
      channel.eventLoop().execute(this::flush);
    }
    return written;
  }

  private void flush() {
    flushScheduled = false;
    channel.flush();
  }

  private static ByteBuf withPrefix(MessageLite message) {
    int size = message.getSerializedSize();
    byte[] bytes = new byte[PREFIX_BYTES + size];
    try {
      message.writeTo(CodedOutputStream.newInstance(bytes, PREFIX_BYTES, size));
    } catch (IOException e) {
      throw new UncheckedIOException("a message is larger than its size", e);
    }
    return Unpooled.wrappedBuffer(bytes).setInt(1, size);
  }

  private static Http2Headers failure(Http2Headers head, Status status) {
    Http2Headers headers =
        new DefaultHttp2Headers().add(head).addInt(STATUS, status.getCode().value());
    String text = status.getDescription();
    return text == null ? headers : headers.add(MESSAGE, percentEncoded(text));
  }

  private static String percentEncoded(String text) {
    StringBuilder encoded = new StringBuilder();
    for (byte each : text.getBytes(StandardCharsets.UTF_8)) {
      if (each >= ' ' && each < '~' && each != '%') {
        encoded.append((char) each);
      } else {
        HexFormat.of().withUpperCase().toHexDigits(encoded.append('%'), each);
      }
    }
    return encoded.toString();
  }
}
