package dev.flotilla.transfer.resp;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A server on loopback that answers each command, given as one line, with raw RESP. */
public final class ScriptedRedis implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

  public ScriptedRedis(UnaryOperator<String> script) throws IOException {
    Thread.startVirtualThread(() -> {
      try {
        while (true) {
          Socket client = listener.accept();
          Thread.startVirtualThread(() -> serve(client, script));
        }
      } catch (IOException e) {
        // The test has closed the server.
      }
    });
  }

  public RedisAddress address() {
    return RedisAddress.parse("", "redis://127.0.0.1:" + listener.getLocalPort());
  }

  public static String bulk(String text) {
    return "$" + text.length() + "\r\n" + text + "\r\n";
  }

  public static String array(String... items) {
    return "*"
        + items.length
        + "\r\n"
        + Stream.of(items).map(ScriptedRedis::bulk).collect(Collectors.joining());
  }

  private static void serve(Socket client, UnaryOperator<String> script) {
    try (client) {
      BoundedReplyReader in = new BoundedReplyReader(client.getInputStream(), 1_024);
      while (true) {
        in.resetBudget();
        String command =
            RedisReplies.items(in.next()).stream()
                .map(RedisReplies::text)
                .collect(Collectors.joining(" "));
        client.getOutputStream().write(script.apply(command).getBytes(UTF_8));
      }
    } catch (IOException e) {
      // The client has left.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
