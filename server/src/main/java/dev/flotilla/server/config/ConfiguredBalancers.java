package dev.flotilla.server.config;

import dev.flotilla.common.text.DidYouMean;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.ServerException.Reason;
import dev.flotilla.server.config.ClusterConfig.Balancer;
import dev.flotilla.server.config.ClusterConfig.Endpoint;
import dev.flotilla.server.config.ClusterConfig.NamedBalancer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the balancers that a cluster file describes, and determines which of them the current
 * process is. A <em>listed</em> balancer has a named entry in the file's {@code balancers} list. An
 * <em>unlisted</em> balancer takes its addresses from the {@code balancer} section, which also
 * holds the settings that all balancers share.
 */
public final class ConfiguredBalancers {
  private ConfiguredBalancers() {}

  /** Returns the unlisted balancer, if there is one, followed by the listed balancers. */
  public static List<NamedBalancer> all(ClusterConfig config) {
    List<NamedBalancer> all = new ArrayList<>(config.balancers());
    // If the file lists balancers and leaves balancer.http at its default, omit that address.
    // Another cluster on this machine may be listening there, and would receive the CLI's commands.
    if (config.balancers().isEmpty() || setsHttp(config)) {
      all.addFirst(config.balancer().addresses());
    }
    return all;
  }

  /**
   * Returns whether the {@code balancer} section describes an unlisted balancer. That is so if no
   * balancer is listed, or the section sets an HTTP address or any further port.
   */
  public static boolean hasUnlisted(ClusterConfig config) {
    Balancer section = config.balancer();
    return config.balancers().isEmpty()
        || section.addresses().ports().size() > 1
        || setsHttp(config);
  }

  public static Optional<NamedBalancer> findListed(ClusterConfig config, @Nullable String name) {
    return config.balancers().stream().filter(each -> each.name().equals(name)).findFirst();
  }

  /** Returns the advertised {@code host:port}, or an empty string if the port is not configured. */
  public static String advertised(@Nullable Endpoint port) {
    return port == null ? "" : port.advertise().toString();
  }

  /**
   * Gives the balancer of a local cluster ({@code flotilla up}) a fixed name if it has none, so
   * that it keeps its identity when its ports change.
   */
  public static ClusterConfig withDefaultName(ClusterConfig config) {
    Balancer section = config.balancer();
    return section.name() != null
        ? config
        : config.with(
            section.withNameAndAddresses(ProcessCredentials.BALANCER, section.addresses()));
  }

  /**
   * The cluster file as it applies to one balancer.
   *
   * @param config has this balancer's name and addresses in the {@code balancer} section
   * @param ignoredPorts the keys of that section's ports that this balancer does not open
   */
  public record Selection(ClusterConfig config, Overrides overrides, List<String> ignoredPorts) {}

  /**
   * Reads the cluster file for a balancer process. Overrides such as {@code balancer.redis} apply
   * to that balancer even if it is listed.
   *
   * @param name the balancer's name, or null to use {@code balancer.name}, or else the only listed
   *     balancer on this machine
   * @param isLocal tests whether a host is this machine
   * @throws ServerException if the balancer's addresses cannot be determined
   */
  public static Selection select(
      Function<Overrides, ClusterConfig> read,
      @Nullable String name,
      Overrides overrides,
      Predicate<String> isLocal) {
    if (name != null && !ClusterDocument.isValidName(name)) {
      throw new ServerException(
          Reason.CONFIGURATION,
          "'" + name + "' cannot be a balancer's name.",
          "Use up to 63 letters, digits, dots, dashes and underscores.");
    }
    String listed = listedName(read, name, overrides, isLocal);
    Overrides effective = listed == null ? overrides : overrides.withPortsOf(listed);
    ClusterConfig config = read.apply(effective);
    Balancer section = config.balancer();
    NamedBalancer self = findListed(config, listed).orElse(section.addresses());
    return new Selection(
        config.with(
            section.withNameAndAddresses(
                listed != null ? listed : name != null ? name : section.name(), self)),
        effective,
        section.addresses().ports().keySet().stream()
            .filter(key -> !self.ports().containsKey(key))
            .toList());
  }

  /** Returns this process's name in the {@code balancers} list, or null if it is unlisted. */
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
    String requestedName = name == null ? file.balancer().name() : name;
    if (findListed(file, requestedName).isPresent()) {
      return requestedName;
    }
    boolean hasOwnAddress =
        setsHttp(file)
            || overrides.contains("balancer.http")
            || overrides.contains("balancer.http.listen");
    return file.balancers().isEmpty() || hasOwnAddress
        ? null
        : findLocal(file, requestedName, isLocal).name();
  }

  /** Returns whether {@code balancer.http} differs from its default. */
  public static boolean setsHttp(ClusterConfig config) {
    return !config.balancer().advertise().toString().equals(Balancer.DEFAULT_HTTP);
  }

  private static NamedBalancer findLocal(
      ClusterConfig config, @Nullable String requestedName, Predicate<String> isLocal) {
    List<String> names = config.balancers().stream().map(NamedBalancer::name).toList();
    if (requestedName != null) {
      throw new ServerException(
          Reason.CONFIGURATION,
          "The cluster file lists no balancer "
              + requestedName
              + DidYouMean.hint(requestedName, names)
              + ".",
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
