package dev.flotilla.launcher;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.CheckedOutput;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.node.ThreadPriorities;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The {@code flotilla} command, which the start script of the same name runs. */
public final class Main {
  private static final Path COMMAND_LINE = Path.of("/proc/self/cmdline");

  /** The commands that run a server, and may therefore log to standard output. */
  private static final List<String> SERVER_COMMANDS = List.of("up", "node", "balancer");

  private static final String NEGATIVE_TTL = "networkaddress.cache.negative.ttl";

  private Main() {}

  public static void main(String[] arguments) {
    // This comes first, because with an AOT cache the JIT compiler is busy when main starts.
    if (Boolean.getBoolean("flotilla.lowerPriorities")) {
      ThreadPriorities.start();
    }
    // Scripts parse the output, and some locales format numbers with non-ASCII digits.
    Locale.setDefault(Locale.ROOT);
    limitNameCache();
    // Netty derives its channel ids from a MAC address, and warns on a machine without one.
    System.getProperties().putIfAbsent("io.netty.machineId", "02:00:00:00:00:00");
    // Records the write errors that PrintStream swallows, so that lost output fails the command.
    CheckedOutput output = new CheckedOutput(new FileOutputStream(FileDescriptor.out));
    System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
    System.setErr(
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8));
    PrintStream stdout = System.out;
    Terminal terminal = Terminal.system(System.getenv());
    if (arguments.length == 0 || !SERVER_COMMANDS.contains(arguments[0])) {
      System.setOut(System.err); // Keeps library warnings out of the command's output.
    }
    Runtime.getRuntime().addShutdownHook(new Thread(() -> reportInterruption(terminal)));
    int code;
    try {
      code = CommandTree.execute(terminal, decodeUtf8(arguments, Files.readAllBytes(COMMAND_LINE)));
    } catch (CharacterCodingException e) {
      System.err.println("error: An argument is not UTF-8 text.");
      code = ExitCode.USAGE;
    } catch (IOException e) {
      code = CommandTree.execute(terminal, arguments);
    }
    stdout.flush();
    // Libraries may leave non-daemon threads behind, which would keep the JVM alive after a return.
    System.exit(output.exitCode(code));
  }

  /**
   * Makes Java forget "no such name" after a second, because the name of a pod vanishes while it
   * restarts. Java's own default of ten seconds is a security property, which takes precedence over
   * the system property.
   */
  static void limitNameCache() {
    if ("10".equals(Security.getProperty(NEGATIVE_TTL))) {
      Security.setProperty(NEGATIVE_TTL, System.getProperty("sun.net.inetaddr.negative.ttl", "1"));
    }
  }

  /**
   * Prints the message, if any, that the running command has registered to be shown on Ctrl-C.
   * Bypasses the terminal's lock, which the command may hold while it is blocked on a full pipe.
   */
  private static void reportInterruption(Terminal terminal) {
    String notice = terminal.interruptNotice();
    if (!notice.isEmpty()) {
      System.err.println(
          (terminal.isInteractive() ? "\n" : "")
              + "Interrupted. "
              + OneLine.printableLines(notice));
    }
  }

  /**
   * Decodes the arguments as UTF-8. The JVM decodes them according to the locale; without a UTF-8
   * locale, all non-ASCII letters become the same character.
   *
   * @param commandLine the process's raw command line, with a zero byte after each argument
   */
  static String[] decodeUtf8(String[] arguments, byte[] commandLine)
      throws CharacterCodingException {
    if (Stream.of(arguments).allMatch(text -> text.chars().allMatch(c -> c < 0x80))) {
      return arguments;
    }
    List<String> rawArguments = new ArrayList<>();
    int from = 0;
    for (int at = 0; at < commandLine.length; at++) {
      if (commandLine[at] == 0) {
        rawArguments.add(new String(commandLine, from, at - from, StandardCharsets.ISO_8859_1));
        from = at + 1;
      }
    }
    String[] decoded = new String[arguments.length];
    for (int i = 0; i < arguments.length; i++) {
      byte[] bytes =
          rawArguments
              .get(rawArguments.size() - arguments.length + i)
              .getBytes(StandardCharsets.ISO_8859_1);
      decoded[i] = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    }
    return decoded;
  }
}
