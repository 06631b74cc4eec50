package dev.flotilla.server.config;

import dev.flotilla.server.ServerException;
import dev.flotilla.server.ServerException.Reason;
import dev.flotilla.server.config.ClusterConfig.Balancer;
import dev.flotilla.server.config.ClusterConfig.Endpoint;
import dev.flotilla.server.config.ClusterConfig.NamedBalancer;
import dev.flotilla.text.DidYouMean;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The balancers that a cluster file describes, and which of them a process is. */
public final class FileBalancers {
  private FileBalancers() {}

  /** The unlisted balancer if there is one, and then the listed ones. */
  public static List<NamedBalancer> all(ClusterConfig config) {
    List<NamedBalancer> all = new ArrayList<>(config.balancers());
    // Beside a list, the default address could lead a command to another cluster on this machine.
    if (config.balancers().isEmpty() || setsHttp(config)) {
      all.addFirst(config.balancer().addresses());
    }
    return all;
  }

  /**
   * Whether the section {@code balancer} describes a balancer, and not only the settings of the
   * listed ones.
   */
  public static boolean hasUnlisted(ClusterConfig config) {
    Balancer section = config.balancer();
    return config.balancers().isEmpty()
        || section.addresses().ports().size() > 1
        || setsHttp(config);
  }

  public static Optional<NamedBalancer> listed(ClusterConfig config, @Nullable String name) {
    return config.balancers().stream().filter(each -> each.name().equals(name)).findFirst();
  }

  /** The advertised {@code host:port}; empty for a closed port. */
  public static String advertised(@Nullable Endpoint port) {
    return port == null ? "" : port.advertise().toString();
  }

  /**
   * Names the balancer of {@code flotilla up}, so that it stays the same member when its ports
   * change.
   */
  public static ClusterConfig ofLocalCluster(ClusterConfig config) {
    Balancer section = config.balancer();
    return section.name() != null
        ? config
        : config.with(section.as(ProcessCredentials.BALANCER, section.addresses()));
  }

  /**
   * One balancer's view of the cluster file.
   *
   * @param config has this balancer's name and addresses in the section {@code balancer}
   * @param overrides those that the file was read with
   * @param ignoredPorts the keys of ports that the file's section {@code balancer} opens, but this
   *     balancer does not
   */
  public record Selection(ClusterConfig config, Overrides overrides, List<String> ignoredPorts) {}

  /**
   * Reads the cluster file for a balancer's process. Overrides such as {@code balancer.redis} apply
   * to that balancer, also if it is listed.
   *
   * @param name null = the setting {@code balancer.name}, or else the only listed balancer of this
   *     machine
   * @param isLocal tells whether a host is this machine
   * @throws ServerException when the file does not tell the balancer's addresses
   */
  public static Selection select(
      Function<Overrides, ClusterConfig> read,
      @Nullable String name,
      Overrides overrides,
      Predicate<String> isLocal) {
    if (name != null && !ClusterDocument.isName(name)) {
      throw new ServerException(
          Reason.CONFIGURATION,
          "'" + name + "' cannot be a balancer's name.",
          "Use up to 63 letters, digits, dots, dashes and underscores.");
    }
    String listed = listedName(read, name, overrides, isLocal);
    Overrides own = listed == null ? overrides : overrides.withPortsOf(listed);
    ClusterConfig config = read.apply(own);
    Balancer section = config.balancer();
    NamedBalancer self = listed(config, listed).orElse(section.addresses());
    return new Selection(
        config.with(
            section.as(listed != null ? listed : name != null ? name : section.name(), self)),
        own,
        section.addresses().ports().keySet().stream()
            .filter(key -> !self.ports().containsKey(key))
            .toList());
  }

  /** The name of the listed balancer that a process is, or null if it is an unlisted one. */
  private static @Nullable String listedName(
      Function<Overrides, ClusterConfig> read,
      @Nullable String name,
      Overrides overrides,
      Predicate<String> isLocal) {
    ClusterConfig file;
    try {
      file = read.apply(overrides.withPortsOf(null));
    } catch (ConfigException incomplete) {
      file = read.apply(overrides); // an override may supply a missing address
    }
    String wanted = name == null ? file.balancer().name() : name;
    if (listed(file, wanted).isPresent()) {
      return wanted;
    }
    boolean hasOwnAddress =
        setsHttp(file) || overrides.sets("balancer.http") || overrides.sets("balancer.http.listen");
    return file.balancers().isEmpty() || hasOwnAddress
        ? null
        : ofThisMachine(file, wanted, isLocal).name();
  }

  /** Whether {@code balancer.http} differs from its default. */
  public static boolean setsHttp(ClusterConfig config) {
    return !config.balancer().advertise().toString().equals(Balancer.DEFAULT_HTTP);
  }

  private static NamedBalancer ofThisMachine(
      ClusterConfig config, @Nullable String wanted, Predicate<String> isLocal) {
    List<String> names = config.balancers().stream().map(NamedBalancer::name).toList();
    if (wanted != null) {
      throw new ServerException(
          Reason.CONFIGURATION,
          "The cluster file lists no balancer " + wanted + DidYouMean.hint(wanted, names) + ".",
          "Add it to balancers, or give its address with --set balancer.http=HOST:PORT.");
    }
    List<NamedBalancer> local =
        config.balancers().stream()
            .filter(each -> isLocal.test(each.http().advertise().host()))
            .toList();
    if (local.size() != 1) {
      throw new ServerException(
          Reason.CONFIGURATION,
          "Which of the balancers " + String.join(", ", names) + " is this?",
          "Name it, as in: flotilla balancer " + names.getFirst());
    }
    return local.getFirst();
  }
}
