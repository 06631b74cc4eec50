package dev.flotilla.launcher.restart;

import dev.flotilla.control.cluster.ClusterView.Node;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.HostPort;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Restarts a node by running the operator's shell command with the node's name and host. */
final class ShellRestarter implements RollingRestart.Restarter {
  private static final String NODE_PLACEHOLDER = "{node}";
  private static final String HOST_PLACEHOLDER = "{host}";

  private final String template;
  private final Duration timeout;
  private final Function<String, List<InetAddress>> resolver;
  private final Map<String, List<InetAddress>> addressCache = new HashMap<>();

  /** Fails if the template has no placeholder, and so would be the same for every node. */
  ShellRestarter(String template, Duration timeout) {
    this(template, timeout, ShellRestarter::lookUp);
  }

  /** Takes a resolver that returns a host's addresses, or none if the host is unknown. */
  ShellRestarter(String template, Duration timeout, Function<String, List<InetAddress>> resolver) {
    this.resolver = resolver;
    if (!template.contains(NODE_PLACEHOLDER) && !template.contains(HOST_PLACEHOLDER)) {
      throw CommandFailure.usage(
          "The command of --exec needs {node} or {host}, or it would be the same for every node.",
          "As in: --exec 'ssh {host} sudo systemctl restart flotilla-node@{node}'");
    }
    this.template = template;
    this.timeout = timeout;
  }

  String commandFor(Node node) {
    return OperatorShell.substitute(
        OperatorShell.substitute(template, NODE_PLACEHOLDER, node.name()),
        HOST_PLACEHOLDER,
        host(node));
  }

  @Override
  public boolean alsoStops(Node restarted, Node other) {
    return !template.contains(NODE_PLACEHOLDER) && isSameMachine(host(restarted), host(other));
  }

  private boolean isSameMachine(String one, String other) {
    return one.equalsIgnoreCase(other) || !Collections.disjoint(addresses(one), addresses(other));
  }

  private List<InetAddress> addresses(String host) {
    return addressCache.computeIfAbsent(host, resolver).stream()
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

  @Override
  public void restart(Node node, Runnable onPoll) throws InterruptedException {
    new OperatorShell(timeout).run(commandFor(node), onPoll);
  }
}
