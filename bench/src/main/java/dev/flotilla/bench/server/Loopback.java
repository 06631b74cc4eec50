package dev.flotilla.bench.server;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.stream.IntStream;

/** Helpers for loopback ports and locally installed programs. */
public final class Loopback {
  static final String HOST = "127.0.0.1";

  private Loopback() {}

  /**
   * Returns loopback addresses with consecutive ports.
   *
   * @throws IOException if one of the ports is in use
   */
  public static List<String> addresses(int firstPort, int count) throws IOException {
    for (int port = firstPort; port < firstPort + count; port++) {
      checkFree(port);
    }
    return IntStream.range(firstPort, firstPort + count)
        .mapToObj(port -> HOST + ":" + port)
        .toList();
  }

  static void checkFree(int port) throws IOException {
    try (ServerSocket socket = new ServerSocket()) {
      // Ignores sockets in TIME_WAIT, as the servers do.
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getByName(HOST), port));
    } catch (IOException e) {
      throw new IOException("port " + port + " is taken; see --base-port", e);
    }
  }

  /**
   * Runs a command and returns the first line of its output.
   *
   * @param debianPackage the package to suggest if the program is not installed
   */
  public static String firstOutputLine(String debianPackage, String... command)
      throws IOException, InterruptedException {
    Process process;
    try {
      process = new ProcessBuilder(command).redirectErrorStream(true).start();
    } catch (IOException e) {
      throw new IOException(
          "there is no "
              + command[0]
              + " on the PATH; install it with: apt install "
              + debianPackage,
          e);
    }
    try (var reader = process.inputReader()) {
      String text = reader.readAllAsString();
      process.waitFor();
      return text.lines().findFirst().orElse("").strip();
    }
  }
}
