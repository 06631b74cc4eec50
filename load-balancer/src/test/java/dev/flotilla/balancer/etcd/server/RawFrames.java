package dev.flotilla.balancer.etcd.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;

/** An HTTP/2 connection on which the test decides which frames are sent together. */
final class RawFrames implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 60_000;

  /** The response received so far on one stream. */
  static final class Answer {
    final Map<String, String> headers = new HashMap<>();
    final ByteArrayOutputStream data = new ByteArrayOutputStream();
    boolean ended;
  }

  private final Socket socket;
  private final DataInputStream in;
  private final ByteBuf unsent = Unpooled.buffer();
  private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
  private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder(false);
  private final Map<Integer, Answer> answers = new HashMap<>();
  private int lastStream = -1;
  private boolean pingAnswered;

  RawFrames(int port) throws IOException, Http2Exception {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    socket.setTcpNoDelay(true);
    in = new DataInputStream(socket.getInputStream());
    unsent.writeBytes(Http2CodecUtil.connectionPrefaceBuf());
    add(Http2FrameTypes.SETTINGS, 0, 0, Unpooled.EMPTY_BUFFER);
    awaitServer();
  }

  /** Adds the headers of a call to the service KV, and returns its stream. */
  int headers(String method, String... more) throws Http2Exception {
    Http2Headers headers =
        new DefaultHttp2Headers()
            .method("POST")
            .scheme("http")
            .authority("localhost")
            .path("/etcdserverpb.KV/" + method)
            .add("content-type", "application/grpc")
            .add("te", "trailers");
    for (int i = 0; i < more.length; i += 2) {
      headers.set(more[i], more[i + 1]);
    }
    lastStream += 2;
    ByteBuf block = Unpooled.buffer();
    encoder.encodeHeaders(lastStream, headers, block);
    add(Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, lastStream, block);
    return lastStream;
  }

  void data(int stream, byte[] bytes, boolean last) {
    int flags = last ? Http2Flags.END_STREAM : 0;
    add(Http2FrameTypes.DATA, flags, stream, Unpooled.wrappedBuffer(bytes));
  }

  void reset(int stream) {
    add(Http2FrameTypes.RST_STREAM, 0, stream, Unpooled.copyInt((int) Http2Error.CANCEL.code()));
  }

  /** Lets the server send more on the stream and its connection. */
  void allow(int stream, int bytes) {
    add(Http2FrameTypes.WINDOW_UPDATE, 0, 0, Unpooled.copyInt(bytes));
    add(Http2FrameTypes.WINDOW_UPDATE, 0, stream, Unpooled.copyInt(bytes));
  }

  private void add(byte type, int flags, int stream, ByteBuf payload) {
    unsent.writeMedium(payload.readableBytes()).writeByte(type).writeByte(flags).writeInt(stream);
    unsent.writeBytes(payload);
  }

  /** Sends the frames so far in one write, and waits until the server has read them. */
  void awaitServer() throws IOException, Http2Exception {
    add(Http2FrameTypes.PING, 0, 0, Unpooled.copyLong(1));
    send();
    pingAnswered = false;
    while (!pingAnswered) {
      readFrame();
    }
  }

  /** Sends the frames so far in one write, and waits for the end of a stream. */
  Answer await(int stream) throws IOException, Http2Exception {
    send();
    while (!answer(stream).ended) {
      readFrame();
    }
    return answer(stream);
  }

  /** Sends the frames so far in one write, and waits for the first bytes of an answer. */
  void awaitData(int stream) throws IOException, Http2Exception {
    send();
    while (answer(stream).data.size() == 0) {
      readFrame();
    }
  }

  private Answer answer(int stream) {
    return answers.computeIfAbsent(stream, _ -> new Answer());
  }

  void send() throws IOException {
    socket.getOutputStream().write(ByteBufUtil.getBytes(unsent));
    unsent.clear();
  }

  private void readFrame() throws IOException, Http2Exception {
    int lengthAndType = in.readInt();
    Http2Flags flags = new Http2Flags((short) in.readUnsignedByte());
    int stream = in.readInt();
    byte[] payload = in.readNBytes(lengthAndType >>> 8);
    Answer answer = answer(stream);
    switch ((byte) lengthAndType) {
      case Http2FrameTypes.HEADERS -> {
        decoder
            .decodeHeaders(stream, Unpooled.wrappedBuffer(payload))
            .forEach(
                each -> answer.headers.put(each.getKey().toString(), each.getValue().toString()));
        answer.ended = flags.endOfStream();
      }
      case Http2FrameTypes.DATA -> {
        answer.data.writeBytes(payload);
        answer.ended = flags.endOfStream();
      }
      case Http2FrameTypes.RST_STREAM -> answer.ended = true;
      case Http2FrameTypes.PING -> pingAnswered |= flags.ack();
      default -> {}
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
