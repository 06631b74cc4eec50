package dev.flotilla.balancer.etcd.server;

import com.google.protobuf.MessageLite;
import dev.flotilla.balancer.etcd.Admission;
import dev.flotilla.balancer.etcd.SmallCall;
import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.balancer.gate.Permit;
import dev.flotilla.net.Network;
import dev.flotilla.tls.TlsDetector;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A fast path that serves the small unary etcd calls of one connection directly from their HTTP/2
 * frames, bypassing grpc-java. A call qualifies only if its headers and its whole request arrive in
 * one socket read. All other frames go to grpc-java, which also remains responsible for the
 * connection's limits, flow control and shutdown. Runs on the connection's event loop.
 */
final class DirectCalls extends Http2FrameListenerDecorator {
  /**
   * The maximum number of calls in one socket read whose headers have arrived but whose request has
   * not.
   */
  private static final int MAX_HELD = 128;

  private record Held(
      ChannelHandlerContext context, Http2Stream stream, Http2Headers headers, CallHead head) {}

  private final Http2ConnectionHandler grpc;
  private final Http2Connection connection;
  private final Channel channel;
  private final String address;
  private final CallHead.Reader heads;
  private final Admission admission;
  private final GrpcFrames answers;
  private final CallTimeouts timeouts;

  /** The stream property that holds a call's admission permit until the response is written. */
  private final Http2Connection.PropertyKey unanswered;

  private final List<Held> held = new ArrayList<>();

  private DirectCalls(
      Http2ConnectionHandler grpc, Channel channel, CallHead.Reader heads, Admission admission) {
    super(grpc.decoder().frameListener());
    this.grpc = grpc;
    this.connection = grpc.connection();
    this.channel = channel;
    this.address = Admission.address(channel.remoteAddress());
    this.heads = heads;
    this.admission = admission;
    this.answers = new GrpcFrames(grpc.encoder(), channel);
    this.timeouts = new CallTimeouts(grpc, listener, answers);
    this.unanswered = connection.newKey();
  }

  /**
   * Installs the fast path on a connection. The returned handler must precede grpc-java's in the
   * pipeline.
   */
  static ChannelHandler install(
      Http2ConnectionHandler grpc, Channel channel, CallHead.Reader heads, Admission admission) {
    DirectCalls calls = new DirectCalls(grpc, channel, heads, admission);
    grpc.decoder().frameListener(calls);
    grpc.connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                calls.cancel(stream);
              }
            });
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void channelRead(ChannelHandlerContext context, Object bytes) {
        context.fireChannelRead(bytes);
        calls.passOnAll();
      }
    };
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int id,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean last)
      throws Http2Exception {
    Held earlier = take(id);
    if (earlier != null) {
      passOn(earlier);
    }
    Http2Stream stream = connection.stream(id);
    CallHead head = last || held.size() == MAX_HELD ? null : heads.read(headers);
    if (head == null) {
      timeouts.start(context, stream, headers);
      super.onHeadersRead(context, id, headers, dependency, weight, exclusive, padding, last);
    } else {
      held.add(new Held(context, stream, headers, head));
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
      throws Http2Exception {
    Held call = take(id);
    if (call != null) {
      int bytes = data.readableBytes();
      SmallCall request =
          last && bytes <= Gate.SMALL_BYTES && GrpcFrames.isOneMessage(data)
              ? call.head.method().parse(GrpcFrames.message(data))
              : null;
      if (request != null) {
        execute(call, request);
        return bytes + padding;
      }
      passOn(call);
    }
    return super.onDataRead(context, id, data, padding, last);
  }

  private @Nullable Held take(int id) {
    for (int i = 0; i < held.size(); i++) {
      if (held.get(i).stream.id() == id) {
        return held.remove(i);
      }
    }
    return null;
  }

  private void passOnAll() {
    while (!held.isEmpty()) {
      Held call = held.removeFirst();
      try {
        passOn(call);
      } catch (Http2Exception e) {
        grpc.onError(call.context, false, e);
      }
    }
  }

  private void passOn(Held call) throws Http2Exception {
    if (call.stream.state() != Http2Stream.State.CLOSED && !call.stream.isResetSent()) {
      timeouts.start(call.context, call.stream, call.headers);
      short weight = Http2CodecUtil.DEFAULT_PRIORITY_WEIGHT;
      super.onHeadersRead(call.context, call.stream.id(), call.headers, 0, weight, false, 0, false);
    }
  }

  private void execute(Held call, SmallCall request) {
    CallHead head = call.head;
    ChannelHandlerContext context = call.context;
    Http2Stream stream = call.stream;
    Permit permit;
    try {
      permit =
          admission.admit(
              head.method().descriptor(), TlsDetector.session(channel), address, head.token());
    } catch (StatusRuntimeException refusal) {
      var _ = answers.write(context, stream.id(), null, refusal.getStatus());
      return;
    }
    permit.attach(head.trace());
    stream.setProperty(unanswered, permit);
    request.execute(
        permit,
        head.deadline(),
        head.needsLeader(),
        (answer, status) ->
            Network.execute(channel.eventLoop(), () -> answer(context, stream, answer, status)));
  }

  private void answer(
      ChannelHandlerContext context,
      Http2Stream stream,
      @Nullable MessageLite answer,
      Status status) {
    Permit permit = stream.isResetSent() ? null : stream.removeProperty(unanswered);
    if (permit != null) {
      // The response counts against the caller's quota until it has been written to the socket.
      answers.write(context, stream.id(), answer, status).addListener(_ -> admission.end(permit));
    }
  }

  private void cancel(Http2Stream stream) {
    timeouts.closed(stream);
    Permit permit = stream.removeProperty(unanswered);
    if (permit != null) {
      admission.end(permit);
    }
  }
}
