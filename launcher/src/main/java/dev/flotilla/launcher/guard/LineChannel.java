package dev.flotilla.launcher.guard;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/**
 * A line-based connection between {@code flotilla lock} and its {@link Guard}. Each side detects
 * the other's exit as the end of the stream.
 */
record LineChannel(SocketChannel socket) {
  synchronized void send(String line) {
    try {
      socket.write(
          ByteBuffer.wrap((line.replace('\n', ' ') + "\n").getBytes(StandardCharsets.UTF_8)));
    } catch (IOException e) {
      // The peer has disconnected, which forEachLine detects.
    }
  }

  /** Passes each received line to the action, and returns when the peer disconnects. */
  void forEachLine(Consumer<String> action) {
    try (BufferedReader lines =
        new BufferedReader(Channels.newReader(socket, StandardCharsets.UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        action.accept(line);
      }
    } catch (IOException e) {
      // A connection reset is equivalent to the end of the stream.
    }
  }
}
