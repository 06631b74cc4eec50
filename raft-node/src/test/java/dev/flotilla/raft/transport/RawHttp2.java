package dev.flotilla.raft.transport;

import com.google.protobuf.MessageLite;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** A connection on which a test writes frames that no HTTP/2 client would. */
final class RawHttp2 implements AutoCloseable {
  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int RST_STREAM = 3;
  private static final int SETTINGS = 4;
  private static final int END_HEADERS = 4;
  private static final int MAX_FRAME = 16_384;

  private final Socket socket;
  private final DataOutputStream out;
  private int lastStream = -1;

  /**
   * Connects with a flow-control window of zero, so the server cannot send response data. Never
   * acknowledges the server's SETTINGS.
   */
  RawHttp2(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    out = new DataOutputStream(socket.getOutputStream());
    out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    byte[] noWindow = {0, 4, 0, 0, 0, 0};
    frame(SETTINGS, 0, 0, noWindow);
  }

  /** Begins a call and returns its stream. */
  int begin(String method) throws IOException {
    lastStream += 2;
    ByteArrayOutputStream headers = new ByteArrayOutputStream();
    header(headers, ":method", "POST");
    header(headers, ":scheme", "http");
    header(headers, ":path", "/" + method);
    header(headers, ":authority", "x");
    header(headers, "content-type", "application/grpc");
    header(headers, "te", "trailers");
    frame(HEADERS, END_HEADERS, lastStream, headers.toByteArray());
    return lastStream;
  }

  void send(int stream, MessageLite message) throws IOException {
    ByteArrayOutputStream data = new ByteArrayOutputStream();
    DataOutputStream prefixed = new DataOutputStream(data);
    prefixed.writeByte(0);
    prefixed.writeInt(message.getSerializedSize());
    message.writeTo(prefixed);
    frame(DATA, 0, stream, data.toByteArray());
  }

  /** Sends the beginning of a message. */
  void sendPart(int stream, int messageBytes, int sentBytes) throws IOException {
    byte[] prefix = {
      0,
      (byte) (messageBytes >> 24),
      (byte) (messageBytes >> 16),
      (byte) (messageBytes >> 8),
      (byte) messageBytes
    };
    frame(DATA, 0, stream, prefix);
    for (int left = sentBytes; left > 0; left -= MAX_FRAME) {
      frame(DATA, 0, stream, new byte[Math.min(left, MAX_FRAME)]);
    }
  }

  void reset(int stream) throws IOException {
    frame(RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8});
  }

  /** Reads until the server closes the connection. */
  void awaitEnd() throws IOException {
    InputStream in = socket.getInputStream();
    in.transferTo(OutputStream.nullOutputStream());
  }

  private static void header(ByteArrayOutputStream block, String name, String value) {
    block.write(0); // a literal that is not indexed
    for (String text : new String[] {name, value}) {
      block.write(text.length());
      block.writeBytes(text.getBytes(StandardCharsets.US_ASCII));
    }
  }

  private void frame(int type, int flags, int stream, byte[] payload) throws IOException {
    out.writeByte(payload.length >> 16);
    out.writeShort(payload.length);
    out.writeByte(type);
    out.writeByte(flags);
    out.writeInt(stream);
    out.write(payload);
    out.flush();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
