package dev.flotilla.launcher.setup;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.HostPort;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** A machine's IP address or host name, in canonical form so that notations compare equal. */
record MachineAddress(String host) {
  private static final Pattern HOST_NAME =
      Pattern.compile("(?=.{1,200}$)([a-z0-9]([a-z0-9-]*[a-z0-9])?\\.)*[a-z]([a-z0-9-]*[a-z0-9])?");
  private static final Pattern SEPARATOR = Pattern.compile("[\\s\\uFEFF]+");

  MachineAddress {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
    host = literal == null ? host.toLowerCase(Locale.ROOT) : NetUtil.toAddressString(literal);
  }

  /** Parses arguments that may come from a file, with its line ends and byte order mark. */
  static List<MachineAddress> parseAll(List<String> arguments) {
    return arguments.stream()
        .flatMap(SEPARATOR::splitAsStream)
        .filter(text -> !text.isEmpty())
        .map(MachineAddress::parse)
        .toList();
  }

  /** Parses and validates an argument without resolving it, as a name may not be in DNS yet. */
  static MachineAddress parse(String argument) {
    String text = argument.strip();
    MachineAddress address = new MachineAddress(text);
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(address.host);
    if (literal == null && !HOST_NAME.matcher(address.host).matches()) {
      throw CommandFailure.usage(
          "Expected an IP address or a host name, found " + text + ".",
          "Give it without a user or a port. You can change the ports in the cluster file.");
    }
    if (literal == null ? address.host.equals("localhost") : !isRoutable(literal)) {
      throw CommandFailure.usage(
          "Other machines cannot reach " + text + ".",
          "Give each machine's address in your network. For a local cluster, run: flotilla up");
    }
    return address;
  }

  private static boolean isRoutable(InetAddress address) {
    return !address.isLoopbackAddress()
        && !address.isAnyLocalAddress()
        && !address.isLinkLocalAddress()
        && !address.isMulticastAddress();
  }

  /**
   * Returns an endpoint's YAML value. With a host name, the process listens on all interfaces,
   * because Debian resolves a machine's own name to the loopback address 127.0.1.1.
   */
  String endpoint(int port) {
    HostPort advertised = new HostPort(host, port);
    return HOST_NAME.matcher(host).matches()
        ? "{listen: \"%s\", advertise: \"%s\"}".formatted(new HostPort("0.0.0.0", port), advertised)
        : "\"" + advertised + "\"";
  }

  @Override
  public String toString() {
    return host;
  }
}
