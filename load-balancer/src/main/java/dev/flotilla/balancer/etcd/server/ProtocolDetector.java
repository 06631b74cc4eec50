package dev.flotilla.balancer.etcd.server;

import dev.flotilla.balancer.http.HttpConnections;
import dev.flotilla.common.tls.TlsDetector;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;
import java.util.List;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Detects a connection's protocol from its first bytes. Installed as gRPC's protocol negotiator.
 * HTTP/2 connections stay with gRPC; all others go to the HTTP/1.1 server.
 */
final class ProtocolDetector extends ByteToMessageDecoder {
  private static final ByteBuf PREFACE =
      Unpooled.unreleasableBuffer(Http2CodecUtil.connectionPrefaceBuf());

  /** A hook that is installed on a gRPC connection before its first frame is read. */
  @FunctionalInterface
  interface FrameListener {
    /** Returns a handler to insert before grpc-java's in the pipeline. */
    ChannelHandler install(GrpcHttp2ConnectionHandler grpc, Channel channel);
  }

  private final GrpcHttp2ConnectionHandler grpc;
  private final ChannelHandler grpcNegotiation;
  private final HttpConnections http;
  private final FrameListener frames;
  private final @Nullable SslContext tls;

  private ProtocolDetector(
      GrpcHttp2ConnectionHandler grpc,
      ChannelHandler grpcNegotiation,
      HttpConnections http,
      FrameListener frames,
      @Nullable SslContext tls) {
    this.grpc = grpc;
    this.grpcNegotiation = grpcNegotiation;
    this.http = http;
    this.frames = frames;
    this.tls = tls;
  }

  /** Returns a negotiator that installs this detector. A null {@code tls} means plain text. */
  static InternalProtocolNegotiator.ProtocolNegotiator negotiator(
      HttpConnections http, FrameListener frames, @Nullable SslContext tls) {
    InternalProtocolNegotiator.ProtocolNegotiator plaintext =
        InternalProtocolNegotiators.serverPlaintext();
    return new InternalProtocolNegotiator.ProtocolNegotiator() {
      @Override
      public AsciiString scheme() {
        return plaintext.scheme();
      }

      @Override
      public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        return new ProtocolDetector(grpc, plaintext.newHandler(grpc), http, frames, tls);
      }

      @Override
      public void close() {
        plaintext.close();
      }
    };
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    if (tls != null) {
      context.pipeline().addBefore(context.name(), null, new TlsDetector(tls));
    }
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    int count = Math.min(in.readableBytes(), PREFACE.readableBytes());
    ChannelPipeline pipeline = context.pipeline();
    if (!in.slice(in.readerIndex(), count).equals(PREFACE.slice(0, count))) {
      grpc.notifyUnused(); // stops gRPC's timeout and tracking of the connection
      pipeline.removeLast(); // gRPC's write buffer for the negotiation
      http.adopt(context.channel());
      pipeline.remove(this); // forwards the buffered bytes
    } else if (TlsDetector.isPlainTextOnTlsPort(context.channel())) {
      context.close();
    } else if (count == PREFACE.readableBytes()) {
      pipeline.addAfter(context.name(), null, grpcNegotiation);
      pipeline.addAfter(context.name(), null, frames.install(grpc, context.channel()));
      context.fireUserEventTriggered(
          InternalProtocolNegotiationEvent.withAttributes(
              InternalProtocolNegotiationEvent.getDefault(), attributes(context.channel())));
      pipeline.remove(this);
    }
  }

  private static Attributes attributes(Channel connection) {
    SSLSession session = TlsDetector.session(connection);
    return session == null
        ? Attributes.EMPTY
        : Attributes.newBuilder().set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session).build();
  }
}
