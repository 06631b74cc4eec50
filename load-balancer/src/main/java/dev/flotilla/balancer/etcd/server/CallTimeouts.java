package dev.flotilla.balancer.etcd.server;

import dev.flotilla.balancer.etcd.FastPathCall;
import io.grpc.Status;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends DEADLINE_EXCEEDED when a call that grpc-java handles times out, with the same status as a
 * {@link FastPathCall} (a call that bypasses grpc-java). grpc-java itself only resets the stream,
 * which a proxy reports as a cancellation. Runs on the connection's event loop.
 */
final class CallTimeouts {
  static final AsciiString HEADER = AsciiString.cached("grpc-timeout");

  private static final int MAX_DIGITS = 8;
  private static final long MAX_AMOUNT = 99_999_999;

  /** The time added to the timeout that grpc-java sees, so that it does not end the call first. */
  private static final long GRACE_MILLIS = 250;

  private final Http2ConnectionHandler grpc;
  private final Http2FrameListener grpcListener;
  private final GrpcFrames frames;
  private final Http2Connection.PropertyKey timerKey;

  /** Creates one connection's handler. {@code grpcListener} is grpc-java's own frame listener. */
  CallTimeouts(Http2ConnectionHandler grpc, Http2FrameListener grpcListener, GrpcFrames frames) {
    this.grpc = grpc;
    this.grpcListener = grpcListener;
    this.frames = frames;
    this.timerKey = grpc.connection().newKey();
  }

  /** Parses a {@code grpc-timeout} of up to eight digits and a unit, or else returns -1. */
  static long parseNanos(@Nullable CharSequence timeout) {
    if (timeout == null || timeout.length() < 2 || timeout.length() > MAX_DIGITS + 1) {
      return -1;
    }
    int digits = timeout.length() - 1;
    long amount = 0;
    for (int i = 0; i < digits; i++) {
      char digit = timeout.charAt(i);
      if (digit < '0' || digit > '9') {
        return -1;
      }
      amount = 10 * amount + (digit - '0');
    }
    return switch (timeout.charAt(digits)) {
      case 'n' -> amount;
      case 'u' -> TimeUnit.MICROSECONDS.toNanos(amount);
      case 'm' -> TimeUnit.MILLISECONDS.toNanos(amount);
      case 'S' -> TimeUnit.SECONDS.toNanos(amount);
      case 'M' -> TimeUnit.MINUTES.toNanos(amount);
      case 'H' -> TimeUnit.HOURS.toNanos(amount);
      default -> -1;
    };
  }

  /** Starts the call's timer and extends its headers' timeout, before grpc-java may see them. */
  void start(ChannelHandlerContext context, Http2Stream stream, Http2Headers headers) {
    long nanos = parseNanos(headers.get(HEADER));
    if (nanos < 0 || stream.getProperty(timerKey) != null) {
      return;
    }
    long millis = TimeUnit.NANOSECONDS.toMillis(nanos) + GRACE_MILLIS;
    if (millis <= MAX_AMOUNT) {
      headers.remove(HEADER);
      headers.add(HEADER, new AsciiString(millis + "m"));
    }
    stream.setProperty(
        timerKey,
        context
            .executor()
            .schedule(
                () -> fail(context, stream, FastPathCall.DEADLINE_EXCEEDED),
                nanos,
                TimeUnit.NANOSECONDS));
  }

  void onStreamClosed(Http2Stream stream) {
    Future<?> scheduled = stream.removeProperty(timerKey);
    if (scheduled != null) {
      scheduled.cancel(false);
    }
  }

  /**
   * Fails a call that grpc-java handles. If flow control is holding back data, the trailers could
   * not overtake it, so the stream is left for grpc-java to reset.
   */
  void fail(ChannelHandlerContext context, Http2Stream stream, Status status) {
    if (!stream.state().localSideOpen()
        || stream.isResetSent()
        || grpc.encoder().flowController().hasFlowControlled(stream)) {
      return;
    }
    try {
      grpcListener.onRstStreamRead(context, stream.id(), Http2Error.CANCEL.code());
    } catch (Http2Exception e) {
      grpc.onError(context, false, e);
      return;
    }
    boolean clientStillSends = stream.state() == Http2Stream.State.OPEN;
    frames.fail(context, stream, status);
    if (clientStillSends) {
      var _ =
          grpc.resetStream(context, stream.id(), Http2Error.NO_ERROR.code(), context.newPromise());
    }
  }
}
