package dev.flotilla.redis.lua;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespEncoder;
import dev.flotilla.redis.resp.RespVersion;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the replies of Lua scripts with those recorded from Redis 7.0. After adding a script,
 * record again with {@code -Dflotilla.scripts=record}, which starts a temporary {@code
 * redis-server}.
 *
 * <p>In a script, ⏎ is a newline and {@code S} joins its arguments as text. {@code = x} is short
 * for {@code return S(x)}.
 */
final class RecordedScriptsTest {
  private static final Path FILE = Path.of("src/test/resources/lua/recorded.txt");
  private static final String REPLY = "  -> ";
  private static final String JOIN =
      "local function S(...) local t = {...}; for i = 1, select('#', ...) do"
          + " t[i] = tostring(t[i]) end; return table.concat(t, ' ') end; ";

  @Test
  void repliesAreThoseOfRedis(@TempDir Path folder) throws Exception {
    if ("record".equals(System.getProperty("flotilla.scripts"))) {
      record(folder);
    }
    RedisFixture redis = new RedisFixture();
    List<String> lines = Files.readAllLines(FILE);
    List<String> differences = new ArrayList<>();
    int scripts = 0;
    for (int i = 0; i < lines.size(); i++) {
      if (isScript(lines.get(i))) {
        scripts++;
        redis.run("DEL a h n s z");
        Reply reply = redis.run(eval(lines.get(i)));
        String shown = show(ScriptText.of(RespEncoder.encode(RespVersion.RESP3, reply)));
        if (!shown.equals(lines.get(i + 1))) {
          differences.add("\n" + lines.get(i) + "\nRedis" + lines.get(i + 1) + "\nours " + shown);
        }
      }
    }
    assertThat(String.join("\n", differences)).isEmpty();
    assertThat(scripts).isGreaterThan(200);
  }

  private static boolean isScript(String line) {
    return !line.startsWith("# ") && !line.startsWith(REPLY);
  }

  private static List<ByteString> eval(String line) {
    String script = line.startsWith("= ") ? "return S(" + line.substring(2) + ")" : line;
    script = (script.matches(".*\\bS\\b.*") ? JOIN : "") + script.replace('⏎', '\n');
    return words("EVAL", script, "1", "key", "one", "two");
  }

  private static List<ByteString> words(String... words) {
    return Stream.of(words).map(ByteString::copyFromUtf8).toList();
  }

  private static String show(String wire) {
    StringBuilder shown = new StringBuilder(REPLY);
    String plain = wire.replace("\r\n", "|").replaceAll("script: [0-9a-f]{40}", "script: SHA");
    for (char c : plain.toCharArray()) {
      shown.append(c >= ' ' && c <= '~' ? String.valueOf(c) : "\\x%02x".formatted((int) c));
    }
    return shown.toString();
  }

  private static void record(Path folder) throws IOException, InterruptedException {
    Path socket = folder.resolve("socket");
    ProcessBuilder command =
        new ProcessBuilder("redis-server", "--port", "0", "--unixsocket", socket.toString());
    command.environment().put("LC_ALL", "C");
    Process server = command.directory(folder.toFile()).start();
    try {
      assertThat(server.inputReader().lines().anyMatch(line -> line.contains("ready to accept")))
          .isTrue();
      List<String> lines = new ArrayList<>();
      try (SocketChannel redis = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
        ask(redis, words("HELLO", "3"));
        for (String line : Files.readAllLines(FILE)) {
          if (isScript(line)) {
            ask(redis, words("DEL", "a", "h", "n", "s", "z"));
            lines.addAll(List.of(line, show(ask(redis, eval(line)))));
          } else if (!line.startsWith(REPLY)) {
            lines.add(line);
          }
        }
      }
      Files.write(FILE, lines);
    } finally {
      server.destroyForcibly().waitFor();
    }
  }

  /** Returns the bytes of a reply. The answer to a PING after it marks its end. */
  private static String ask(SocketChannel redis, List<ByteString> command) throws IOException {
    ByteString request = RespEncoder.encode(RespVersion.RESP2, Reply.bulks(command));
    redis.write(request.concat(ByteString.copyFromUtf8("PING\r\n")).asReadOnlyByteBuffer());
    String end = "+PONG\r\n";
    String received = "";
    while (!received.endsWith(end)) {
      ByteBuffer buffer = ByteBuffer.allocate(8192);
      assertThat(redis.read(buffer)).as("bytes after %s", command).isPositive();
      received += ScriptText.of(ByteString.copyFrom(buffer.flip()));
    }
    return received.substring(0, received.length() - end.length());
  }
}
