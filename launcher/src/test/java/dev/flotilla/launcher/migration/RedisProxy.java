package dev.flotilla.launcher.migration;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisAddress;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisTls;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * A proxy for a real Redis that rewrites replies to imitate other servers, and runs actions at
 * exact points of an import or export. Command arguments must not contain line breaks.
 */
final class RedisProxy implements AutoCloseable {
  /**
   * Maps a command and Redis's reply to the reply that the client gets. An exception closes the
   * connection.
   */
  interface Rule {
    Reply answer(List<String> command, Reply real) throws IOException;
  }

  interface Action {
    void run() throws IOException;
  }

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final Map<String, Rule> rules = new ConcurrentHashMap<>();
  private final Set<String> refused = ConcurrentHashMap.newKeySet();
  private volatile String upstream;

  RedisProxy(RedisProcess redis) throws IOException {
    upstream = redis.url();
    Thread.startVirtualThread(() -> {
      try {
        while (true) {
          Socket client = listener.accept();
          Thread.startVirtualThread(() -> serve(client));
        }
      } catch (IOException e) {
        // The listener was closed.
      }
    });
  }

  String url() {
    return "redis://127.0.0.1:" + listener.getLocalPort();
  }

  void on(String name, Rule rule) {
    rules.put(name, rule);
  }

  void refuse(String name) {
    refused.add(name);
  }

  void editInfo(UnaryOperator<String> edit) {
    on("INFO", (_, real) -> bulk(edit.apply(((Reply.Bulk) real).value().toString(ISO_8859_1))));
  }

  /**
   * Runs the action once, after Redis has replied to the named command for the key but before the
   * reply is forwarded.
   */
  void after(String name, String key, Action action) {
    AtomicBoolean isDone = new AtomicBoolean();
    on(
        name,
        (command, real) -> {
          if (command.get(1).equals(key) && !isDone.getAndSet(true)) {
            action.run();
          }
          return real;
        });
  }

  /**
   * Closes the current connection and directs new ones to another server. Must be called from a
   * {@link Rule}.
   */
  void failOver(RedisProcess other) throws IOException {
    upstream = other.url();
    throw new IOException("failover");
  }

  static Reply bulk(String text) {
    return Reply.bulk(ByteString.copyFrom(text, ISO_8859_1));
  }

  private void serve(Socket client) {
    try (client;
        RedisLink redis =
            new RedisLink(RedisAddress.parse("", upstream), RedisTls.DEFAULT, 1 << 20)) {
      client.setTcpNoDelay(true);
      BufferedReader in =
          new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1));
      for (String count = in.readLine(); count != null; count = in.readLine()) {
        List<String> command = new ArrayList<>();
        for (int i = Integer.parseInt(count.substring(1)); i > 0; i--) {
          in.readLine();
          command.add(in.readLine());
        }
        if (refused.contains(command.getFirst())) {
          command.set(0, "RENAMED");
        }
        redis.send(List.of(RedisLink.command(command.toArray())));
        Reply real = redis.receive();
        Reply reply = rules.getOrDefault(command.getFirst(), (_, _) -> real).answer(command, real);
        client.getOutputStream().write(encode(reply).getBytes(ISO_8859_1));
      }
    } catch (IOException | OutageException e) {
      // The client sees a closed connection.
    }
  }

  private static String encode(Reply reply) {
    return switch (reply) {
      case Reply.Status status -> "+" + status.text().toString(ISO_8859_1) + "\r\n";
      case Reply.Failure failure -> "-" + failure.text().toString(ISO_8859_1) + "\r\n";
      case Reply.Int number -> ":" + number.value() + "\r\n";
      case Reply.Bulk bulk ->
          "$" + bulk.value().size() + "\r\n" + bulk.value().toString(ISO_8859_1) + "\r\n";
      case Reply.Array array ->
          array.items().stream()
              .map(RedisProxy::encode)
              .collect(Collectors.joining("", "*" + array.items().size() + "\r\n", ""));
      default -> "$-1\r\n";
    };
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
