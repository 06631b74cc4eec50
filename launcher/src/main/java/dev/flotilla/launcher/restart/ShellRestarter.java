package dev.flotilla.launcher.restart;

import dev.flotilla.control.cluster.ClusterView.Node;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.HostPort;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Restarts a node by the operator's shell command. */
final class ShellRestarter implements RollingRestart.Restarter {
  private static final String NODE = "{node}";
  private static final String HOST = "{host}";

  /** Nodes name themselves, so a name must mean nothing to a shell, nor look like an option. */
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9:_][A-Za-z0-9.:_%-]*");

  private static final int SHOWN_BYTES = 2_000;
  private static final long POLL_MILLIS = 20;

  private final String template;
  private final Duration timeout;
  private final Function<String, List<InetAddress>> resolver;
  private final Map<String, List<InetAddress>> addresses = new HashMap<>();

  /**
   * @throws CommandFailure when the command would be the same for every node
   */
  ShellRestarter(String template, Duration timeout) {
    this(template, timeout, ShellRestarter::lookUp);
  }

  /**
   * @param resolver gives the addresses of a host; none if it is unknown
   */
  ShellRestarter(String template, Duration timeout, Function<String, List<InetAddress>> resolver) {
    this.resolver = resolver;
    if (!template.contains(NODE) && !template.contains(HOST)) {
      throw CommandFailure.usage(
          "The command of --exec needs {node} or {host}, or it would be the same for every node.",
          "As in: --exec 'ssh {host} sudo systemctl restart flotilla-node@{node}'");
    }
    this.template = template;
    this.timeout = timeout;
  }

  /** The command that restarts this node. */
  String commandFor(Node node) {
    return fill(fill(template, NODE, node.name()), HOST, host(node));
  }

  @Override
  public boolean alsoStops(Node restarted, Node other) {
    return !template.contains(NODE) && isOneMachine(host(restarted), host(other));
  }

  private boolean isOneMachine(String one, String other) {
    return one.equalsIgnoreCase(other) || !Collections.disjoint(addresses(one), addresses(other));
  }

  private List<InetAddress> addresses(String host) {
    return addresses.computeIfAbsent(host, resolver).stream()
        .map(address -> address.isLoopbackAddress() ? InetAddress.getLoopbackAddress() : address)
        .toList();
  }

  private static List<InetAddress> lookUp(String host) {
    try {
      return List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException _) {
      return List.of();
    }
  }

  private static String host(Node node) {
    return HostPort.parse(node.address()).map(HostPort::host).orElse("");
  }

  private static String fill(String command, String placeholder, String value) {
    if (command.contains(placeholder) && !PLAIN.matcher(value).matches()) {
      throw CommandFailure.failed(
          "'%s' cannot stand for %s in a shell command.".formatted(value, placeholder), "");
    }
    return command.replace(placeholder, value);
  }

  @Override
  public void restart(Node node, Runnable meanwhile) throws InterruptedException {
    String command = commandFor(node);
    try {
      // Not a pipe, which would break under a server that the command leaves running.
      Path output = Files.createTempFile("flotilla-restart", ".out");
      try {
        run(command, output, meanwhile);
      } finally {
        Files.deleteIfExists(output);
      }
    } catch (IOException e) {
      throw CommandFailure.failed("Cannot run %s: %s.".formatted(command, e.getMessage()), "", e);
    }
  }

  private void run(String command, Path output, Runnable meanwhile)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder("sh", "-c", command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    process.getOutputStream().close();
    boolean ended =
        Poller.SYSTEM.until(
            () -> {
              meanwhile.run();
              return !process.isAlive();
            },
            timeout,
            POLL_MILLIS);
    if (!ended) {
      ProcessHandle[] children = process.descendants().toArray(ProcessHandle[]::new);
      process.destroyForcibly();
      for (ProcessHandle child : children) {
        child.destroy();
      }
    }
    if (!ended || process.exitValue() != 0) {
      String outcome =
          ended ? "ended with exit code " + process.exitValue() : "did not end in time";
      throw CommandFailure.failed(
          "The command %s: %s%n%s".formatted(outcome, command, tail(output)).strip(), "");
    }
  }

  private static String tail(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(Math.max(0, Files.size(file) - SHOWN_BYTES));
      return new String(in.readNBytes(SHOWN_BYTES), StandardCharsets.UTF_8);
    }
  }
}
