package dev.flotilla.system.docs;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Runs {@code flotilla up} and, in the same JVM, the commands forwarded by the shell function
 * {@code flotilla} in manual/prelude.sh. A separate process is needed only because the manual's
 * commands use paths relative to the working directory.
 */
final class CommandHost {
  private CommandHost() {}

  /** Starts the host with the command line of {@code flotilla up}. */
  public static void main(String[] arguments) throws IOException {
    InputStream test = System.in;
    Thread.ofPlatform()
        .start(() -> {
          try {
            test.transferTo(OutputStream.nullOutputStream());
          } catch (IOException e) {
            // Like EOF, a read error means that the test has ended.
          }
          Runtime.getRuntime().halt(0);
        });
    try (ServerSocket calls = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      Files.writeString(Path.of("work", "port"), String.valueOf(calls.getLocalPort()));
      Thread.ofPlatform()
          .start(() -> System.exit(CommandTree.execute(Terminal.system(Map.of()), arguments)));
      while (true) {
        try (Socket call = calls.accept()) {
          call.getOutputStream().write((run() + "\n").getBytes(UTF_8));
        }
      }
    }
  }

  private static int run() throws IOException {
    Path work = Path.of("work");
    String[] words = Files.readString(work.resolve("arguments")).split("\0", -1);
    Path token = work.resolve("token");
    Map<String, String> defaults =
        Files.size(token) == 0
            ? Map.of("--timeout", "2m")
            : Map.of("--timeout", "2m", "--token-file", token.toString());
    try (InputStream in = Files.newInputStream(work.resolve("in"));
        PrintStream out = new PrintStream(work.resolve("out").toFile(), UTF_8);
        PrintStream err = new PrintStream(work.resolve("err").toFile(), UTF_8)) {
      System.setIn(in);
      CommandLine root = CommandTree.forCommand(new Terminal(out, err, false, false), words[0]);
      root.setErr(new PrintWriter(err, true, UTF_8));
      root.setDefaultValueProvider(argument ->
          argument instanceof OptionSpec option ? defaults.get(option.longestName()) : null);
      return root.execute(Arrays.copyOf(words, words.length - 1));
    }
  }
}
