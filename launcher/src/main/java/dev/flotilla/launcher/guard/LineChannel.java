package dev.flotilla.launcher.guard;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/** The connection between holder and guard. Each learns of the other's end when the lines end. */
record LineChannel(SocketChannel socket) {
  synchronized void send(String line) {
    try {
      socket.write(
          ByteBuffer.wrap((line.replace('\n', ' ') + "\n").getBytes(StandardCharsets.UTF_8)));
    } catch (IOException e) {
      // The other side is gone, which forEachLine reports.
    }
  }

  /** Returns when the other side is gone. */
  void forEachLine(Consumer<String> action) {
    try (BufferedReader lines =
        new BufferedReader(Channels.newReader(socket, StandardCharsets.UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        action.accept(line);
      }
    } catch (IOException e) {
      // A reset means the same as the end of the input.
    }
  }
}
