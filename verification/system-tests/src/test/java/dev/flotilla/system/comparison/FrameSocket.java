package dev.flotilla.system.comparison;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** A connection to a Redis port on loopback, which shares no code with the port. */
final class FrameSocket implements AutoCloseable {
  private final Socket socket;
  private final InputStream in;

  FrameSocket(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(60_000);
    socket.setTcpNoDelay(true);
    in = new BufferedInputStream(socket.getInputStream(), 1 << 16);
  }

  void send(List<List<String>> commands) throws IOException {
    StringBuilder wire = new StringBuilder();
    for (List<String> command : commands) {
      wire.append('*').append(command.size()).append("\r\n");
      for (String word : command) {
        wire.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
      }
    }
    socket.getOutputStream().write(wire.toString().getBytes(StandardCharsets.ISO_8859_1));
  }

  Frame read() throws IOException {
    return Frame.read(in);
  }

  Frame call(List<String> command) throws IOException {
    send(List.of(command));
    return read();
  }

  Frame call(String... command) throws IOException {
    return call(List.of(command));
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
