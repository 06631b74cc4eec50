import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.UUID;
import java.util.spi.ToolProvider;

/**
 * Runs all compilations of one Maven build in one JVM, so that javac warms up only once. The script
 * {@code .mvn/javac} starts this server and is its client. The server ends when Maven does.
 *
 * <p>A request has the token, javac's arguments with absolute paths, and an empty line. The reply
 * has a line with the exit code, and then the diagnostics. The token keeps out the machine's other
 * users, because a compilation can write files and run annotation processors.
 */
final class CompileServer {
  private static final String TOKEN = UUID.randomUUID().toString();
  private static final ToolProvider JAVAC = ToolProvider.findFirst("javac").orElseThrow();

  /** Takes Maven's process id, and the file in which the script keeps the port and the token. */
  public static void main(String[] args) throws IOException {
    ProcessHandle.of(Long.parseLong(args[0])).orElseThrow().onExit().thenRun(() -> System.exit(0));
    new File(args[1]).deleteOnExit();
    try (ServerSocket server = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"))) {
      System.out.println(server.getLocalPort() + " " + TOKEN);
      while (true) {
        Socket client = server.accept();
        Thread.ofPlatform().name("javac").start(() -> serve(client));
      }
    }
  }

  private static void serve(Socket client) {
    try (client) {
      var request = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
      if (!TOKEN.equals(request.readLine())) {
        return;
      }
      String[] arguments =
          request
              .lines()
              .takeWhile(line -> !line.isEmpty())
              .filter(line -> !line.startsWith("-J")) // options for a forked compiler's JVM
              .toArray(String[]::new);
      StringWriter diagnostics = new StringWriter();
      PrintWriter out = new PrintWriter(diagnostics);
      int status = JAVAC.run(out, out, arguments);
      client.getOutputStream().write((status + "\n" + diagnostics).getBytes(UTF_8));
    } catch (IOException e) {
      System.err.println("The client has gone: " + e);
    }
  }
}
