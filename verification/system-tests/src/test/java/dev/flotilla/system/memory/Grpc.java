package dev.flotilla.system.memory;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.etcd.v3.WatchCreateRequest;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.testing.RespSocket;
import io.grpc.Status;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Set;

/**
 * One call of etcd's gRPC API on a plain socket (RFC 9113), for the same reason as {@link Http}.
 */
final class Grpc {
  /** A frame without further effect, which the server's keepalive accepts as a sign of life. */
  static final String SIGN_OF_LIFE = frame(Http2FrameTypes.WINDOW_UPDATE, 0, 0, int32(1));

  private static final Set<Status.Code> REFUSALS =
      Set.of(
          Status.Code.RESOURCE_EXHAUSTED, Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED);

  /** So large that only the socket limits what the server may send. */
  private static final int WINDOW_BYTES = 1 << 30;

  private static final String INITIAL_WINDOW_SIZE = "\0\4";
  private static final int FRAME_BYTES = 16 << 10;
  private static final int MESSAGE_PREFIX_BYTES = 5;
  private static final int ACK = 1;
  private static final int END_STREAM = 1;
  private static final int END_HEADERS = 4;
  private static final int STREAM = 1;

  private final RespSocket connection;
  private final DataInputStream in;
  private final DefaultHttp2HeadersDecoder headers = new DefaultHttp2HeadersDecoder();
  private ByteString data = ByteString.EMPTY;
  private String unsent = "";

  /** A call up to its first DATA frame, and the rest, for which the server must open its window. */
  record Upload(String start, String rest) {}

  static Upload put(String key, String value) {
    PutRequest.Builder put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value));
    String all = call("KV/Put", put.build(), 1, END_STREAM);
    int headBytes = call("KV/Put", put.build(), 0, END_STREAM).length();
    int split =
        Math.min(all.length(), headBytes + Http2CodecUtil.FRAME_HEADER_LENGTH + FRAME_BYTES);
    return new Upload(all.substring(0, split), all.substring(split));
  }

  static String range(String prefix) {
    ByteString key = ByteString.copyFromUtf8(prefix);
    RangeRequest.Builder range =
        RangeRequest.newBuilder().setKey(key).setRangeEnd(KeyInterval.afterPrefix(key));
    return call("KV/Range", range.build(), 1, END_STREAM);
  }

  static String watch(String key, int watches) {
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
    return call(
        "Watch/Watch", WatchRequest.newBuilder().setCreateRequest(create).build(), watches, 0);
  }

  private static String call(String method, Message request, int times, int lastFlags) {
    String head =
        header(":method", "POST")
            + header(":scheme", "http")
            + header(":path", "/etcdserverpb." + method)
            + header(":authority", "127.0.0.1")
            + header("content-type", "application/grpc")
            + header("te", "trailers");
    StringBuilder bytes =
        new StringBuilder("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
            .append(
                frame(Http2FrameTypes.SETTINGS, 0, 0, INITIAL_WINDOW_SIZE + int32(WINDOW_BYTES)))
            .append(frame(Http2FrameTypes.SETTINGS, ACK, 0, ""))
            .append(frame(Http2FrameTypes.WINDOW_UPDATE, 0, 0, int32(WINDOW_BYTES)))
            .append(frame(Http2FrameTypes.HEADERS, END_HEADERS, STREAM, head));
    String body = ("\0" + int32(request.getSerializedSize()) + encode(request)).repeat(times);
    for (int start = 0; start < body.length(); start += FRAME_BYTES) {
      int end = Math.min(body.length(), start + FRAME_BYTES);
      int flags = end == body.length() ? lastFlags : 0;
      bytes.append(frame(Http2FrameTypes.DATA, flags, STREAM, body.substring(start, end)));
    }
    return bytes.toString();
  }

  static String encode(Message message) {
    return message.toByteString().toString(ISO_8859_1);
  }

  /** HPACK's literal header field without indexing. */
  private static String header(String name, String value) {
    return "\0" + (char) name.length() + name + (char) value.length() + value;
  }

  private static String frame(byte type, int flags, int stream, String payload) {
    return int32(payload.length() << 8 | type) + (char) flags + int32(stream) + payload;
  }

  private static String int32(int number) {
    return new String(ByteBuffer.allocate(Integer.BYTES).putInt(number).array(), ISO_8859_1);
  }

  Grpc(RespSocket connection) throws IOException {
    this.connection = connection;
    in = new DataInputStream(new BufferedInputStream(connection.socket().getInputStream()));
  }

  ByteString finish(Upload started) throws IOException {
    unsent = started.rest;
    return nextMessage();
  }

  ByteString nextMessage() throws IOException {
    while (data.size() < MESSAGE_PREFIX_BYTES) {
      readFrame();
    }
    int end =
        MESSAGE_PREFIX_BYTES
            + data.substring(1, MESSAGE_PREFIX_BYTES).asReadOnlyByteBuffer().getInt();
    while (data.size() < end) {
      readFrame();
    }
    ByteString message = data.substring(MESSAGE_PREFIX_BYTES, end);
    data = data.substring(end);
    return message;
  }

  private void readFrame() throws IOException {
    int lengthAndType = in.readInt();
    boolean isAck = in.readByte() == ACK;
    int stream = in.readInt();
    assertThat(stream).as("a frame's stream").isIn(0, STREAM);
    byte[] payload = new byte[lengthAndType >>> 8];
    in.readFully(payload);
    switch ((byte) lengthAndType) {
      case Http2FrameTypes.DATA -> data = data.concat(ByteString.copyFrom(payload));
      case Http2FrameTypes.HEADERS -> checkStatus(payload);
      case Http2FrameTypes.RST_STREAM -> throw new Refused("RST_STREAM");
      case Http2FrameTypes.WINDOW_UPDATE -> {
        if (stream == STREAM && !unsent.isEmpty()) {
          connection.write(unsent);
          unsent = "";
        }
      }
      case Http2FrameTypes.PING -> {
        if (!isAck) {
          connection.write(frame(Http2FrameTypes.PING, ACK, 0, new String(payload, ISO_8859_1)));
        }
      }
      default -> {}
    }
  }

  /** Trailers end the call, so they are an error while a message is awaited. */
  private void checkStatus(byte[] block) throws Refused {
    Http2Headers fields;
    try {
      fields = headers.decodeHeaders(STREAM, Unpooled.wrappedBuffer(block));
    } catch (Http2Exception e) {
      throw new AssertionError(e);
    }
    if (fields.contains("grpc-status")) {
      Status.Code code = Status.fromCodeValue(fields.getInt("grpc-status")).getCode();
      assertThat(code).as(fields.toString()).isIn(REFUSALS);
      throw new Refused(code + " " + fields.get("grpc-message"));
    }
  }
}
