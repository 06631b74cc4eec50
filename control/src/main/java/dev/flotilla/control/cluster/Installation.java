package dev.flotilla.control.cluster;

import static dev.flotilla.common.text.ShellWords.quote;

import dev.flotilla.common.net.ConnectFailure;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How a cluster was installed, and therefore where its processes run and which commands repair
 * them. Every command can be pasted into the operator's shell, and reaches the machine or pod
 * concerned unless the kind is {@link Kind#MANUAL}. All addresses have the form {@code host:port}.
 *
 * @param machines for {@link Kind#SETUP}, the names of each host's node and balancer
 * @param balancerAddress for {@link Kind#CHART}, the address of the balancers' Service
 * @param bundles for {@link Kind#SETUP}, the directory of the bundles if it is on this machine
 * @param clusterArguments for {@link Kind#LOCAL}, what names the cluster in a {@code flotilla}
 *     command
 */
public record Installation(
    Kind kind,
    Map<String, List<String>> machines,
    String balancerAddress,
    @Nullable Path bundles,
    String clusterArguments) {
  public static final Installation LOCAL = of(Kind.LOCAL);

  /** The cluster file of the packages and the containers. */
  public static final Path CLUSTER_FILE = Path.of("/etc/flotilla/cluster.yaml");

  /** The data directory of the packages and the containers. */
  public static final Path DATA_DIRECTORY = Path.of("/var/lib/flotilla");

  /** The user of the packages' services. */
  public static final String SERVICE_USER = "flotilla";

  /** The verbs for a node that {@linkplain #resumesByHand is resumed by hand}. */
  static final String RESUME = "resume or end the process of ";

  /** Captures the pod or Service, and the namespace. */
  private static final Pattern KUBERNETES_HOST =
      Pattern.compile("([\\w-]+)(?:\\.[\\w-]+)?\\.([\\w-]+)\\.svc(?:\\..*)?");

  /** The ways to install a cluster. */
  public enum Kind {
    /** All nodes run on this machine, as with {@code flotilla up}. */
    LOCAL,
    /** The operator starts the processes in a way that is unknown here. */
    MANUAL,
    /** The packages' systemd services run with the operator's own cluster file. */
    PACKAGES,
    /** The packages' services run on the machines of {@code flotilla setup}. */
    SETUP,
    COMPOSE,
    CHART
  }

  /** What to do, in words and as commands. */
  record Remedy(String text, List<String> commands) {}

  public Installation(
      Kind kind,
      Map<String, List<String>> machines,
      String balancerAddress,
      @Nullable Path bundles) {
    this(kind, machines, balancerAddress, bundles, "");
  }

  /** Makes a local cluster's commands work in any directory, by naming its file or directory. */
  public Installation foundAt(Path cluster) {
    return kind == Kind.LOCAL
        ? new Installation(
            kind,
            machines,
            balancerAddress,
            bundles,
            " --cluster " + quote(cluster.toAbsolutePath().normalize().toString()))
        : this;
  }

  public static Installation of(Kind kind) {
    return new Installation(kind, Map.of(), "", null);
  }

  /** Returns whether the address is that of a pod or a Service. */
  public static boolean isInKubernetes(String address) {
    return KUBERNETES_HOST.matcher(host(address)).matches();
  }

  public boolean usesSystemd() {
    return kind == Kind.PACKAGES || kind == Kind.SETUP;
  }

  /**
   * Returns whether a stopped process cannot explain the failure. The name of a container resolves
   * only while the container runs.
   */
  public boolean isNoSignOfAStop(ConnectFailure failure) {
    return failure != ConnectFailure.UNKNOWN_HOST || (kind != Kind.CHART && kind != Kind.COMPOSE);
  }

  public static String nodeUnit(String node) {
    return "flotilla-node@" + node;
  }

  public static String balancerUnit() {
    return "flotilla-balancer";
  }

  /**
   * Returns where a process runs, as in {@code " on 10.0.0.1"}, or an empty string if its name says
   * that already.
   */
  String where(String address) {
    String host = host(address);
    if (host.isEmpty() || kind == Kind.LOCAL || kind == Kind.COMPOSE) {
      return "";
    }
    return pod(address).map(pod -> " in the pod " + pod.group(1)).orElse(" on " + host);
  }

  /** Returns the command that starts a node or, where that is automatic, shows why it fails. */
  public String startNode(String node, String address) {
    return switch (kind) {
      case LOCAL, MANUAL -> "flotilla node " + quote(node);
      case PACKAGES, SETUP -> ssh(address, "systemctl start " + quote(nodeUnit(node)));
      case COMPOSE -> "docker compose up -d --no-deps " + quote(node);
      case CHART -> kubectl("describe pod", address);
    };
  }

  /**
   * Returns a sentence on how to start a node that is about to join a group.
   *
   * @param address null if the cluster does not know the node yet
   * @param options what {@code flotilla node} needs if the operator runs it, with a leading space
   */
  public String startAdvice(String node, @Nullable String address, String options) {
    if (address != null) {
      return "%s%s: %s%s"
          .formatted(
              kind == Kind.CHART ? "See why it does not run" : "Start it first",
              where(address),
              startNode(node, address),
              kind == Kind.LOCAL || kind == Kind.MANUAL ? options : "");
    }
    return switch (kind) {
      case LOCAL -> "Start it first: " + startNode(node, "") + options;
      case MANUAL ->
          "Start it first on its machine: " + startNode(node, "") + " --grpc HOST:PORT" + options;
      case PACKAGES -> "To start a new node, see docs/operate/systemd.md.";
      case SETUP -> "Add its machine, and install the bundle: flotilla setup add ADDRESS";
      case COMPOSE -> "To start a new node, see docs/operate/compose.md.";
      case CHART -> "To start a new node, see docs/operate/helm.md.";
    };
  }

  /** Returns the advice for {@code flotilla restart --rolling} without {@code --exec}. */
  public String rollingRestartAdvice() {
    return switch (kind) {
      case LOCAL, MANUAL ->
          "Name the cluster file, and add --exec with your own command that restarts {node} on {host}.";
      case PACKAGES, SETUP ->
          "On the machine with the admin key, add: --exec 'ssh root@{host} systemctl restart %s'"
              .formatted(nodeUnit("{node}"));
      case COMPOSE ->
          "On Docker's host, which must reach the nodes' addresses, add: --exec 'docker compose up -d --no-deps --force-recreate {node}'";
      case CHART ->
          "On a machine with kubectl, run: deploy/helm/rollout.sh NAMESPACE RELEASE --all";
    };
  }

  /** Returns the command that restarts a running node, if there is one. */
  Optional<String> restartNode(String node, String address) {
    return switch (kind) {
      case LOCAL, MANUAL -> Optional.empty();
      case PACKAGES, SETUP ->
          Optional.of(ssh(address, "systemctl restart " + quote(nodeUnit(node))));
      case COMPOSE -> Optional.of("docker compose restart " + quote(node));
      case CHART -> Optional.of(kubectl("delete pod", address));
    };
  }

  /**
   * Returns whether a node that times out is a process of this machine that is paused or hangs.
   * Starting another one would fail, and no command restarts it.
   */
  boolean resumesByHand() {
    return kind == Kind.LOCAL;
  }

  /** Returns the command for a node that may hang. Kubernetes restarts such a pod by itself. */
  Optional<String> restartHungNode(String node, String address) {
    return restartNode(node, address).filter(_ -> kind != Kind.CHART);
  }

  /** Returns the command that shows a node's last output, which says why it has exited. */
  Optional<String> nodeOutput(String node, String address) {
    return switch (kind) {
      case LOCAL, MANUAL -> Optional.empty();
      case PACKAGES, SETUP -> Optional.of(journal(address, nodeUnit(node)));
      case COMPOSE -> Optional.of("docker compose logs --tail 20 " + quote(node));
      case CHART -> Optional.of(kubectl("logs --tail 20", address));
    };
  }

  /**
   * Returns the remedy for a node that is down. Removing a node cannot be undone, so only a dry run
   * is among the commands.
   *
   * @param hangs whether the node's process may still exist
   */
  Remedy nodeDown(String node, String address, boolean hangs) {
    Optional<String> restart = restartHungNode(node, address).filter(_ -> hangs);
    boolean resumes = hangs && resumesByHand();
    List<String> commands =
        new ArrayList<>(resumes ? List.of() : List.of(restart.orElse(startNode(node, address))));
    nodeOutput(node, address).ifPresent(commands::add);
    String start =
        kind == Kind.CHART
            ? "see why " + node + " does not run"
            : (resumes ? RESUME : restart.isPresent() ? "restart " : "start ") + node;
    Optional<String> replacement = replaceMachine(node, address);
    if (replacement.isEmpty()) {
      commands.add("flotilla nodes remove " + quote(node) + " --dry-run");
    }
    return new Remedy(
        start
            + where(address)
            + replacement.orElse(", or if it is gone for good, see flotilla nodes remove"),
        commands);
  }

  /** Returns the end of a remedy for a process on a machine of {@code flotilla setup}. */
  Optional<String> replaceMachine(String process, String address) {
    List<String> processes = machines.getOrDefault(host(address), List.of());
    return processes.stream()
        .filter(other -> processes.contains(process) && !other.equals(process))
        .findFirst()
        .map(other ->
            ", the machine that it shares with %s, or if that is gone for good, replace it: flotilla setup add, then flotilla setup remove %s"
                .formatted(other, host(address)));
  }

  /**
   * Returns the commands that start a balancer and show why it has exited.
   *
   * @param mayHang whether its process may still exist, in which case a start would do nothing
   */
  List<String> startBalancer(String name, String address, boolean mayHang) {
    return switch (kind) {
      // A balancer without a name is listed by its address.
      case LOCAL, MANUAL ->
          List.of(
              "flotilla balancer"
                  + (name.contains(":") || name.equals("balancer") ? "" : " " + quote(name)));
      case PACKAGES, SETUP ->
          List.of(
              ssh(address, (mayHang ? "systemctl restart " : "systemctl start ") + balancerUnit()),
              journal(address, balancerUnit()));
      case COMPOSE -> List.of("docker compose up -d --no-deps balancer");
      case CHART -> List.of(kubectl("describe deployment", balancerAddress));
    };
  }

  /**
   * Returns where a balancer runs. The chart's balancers advertise their Service, not their pod.
   */
  String whereBalancer(String address) {
    return kind == Kind.CHART ? "" : where(address);
  }

  /** Returns the commands that show what fills a node's disk. */
  List<String> diskUsage(String address) {
    return switch (kind) {
      case LOCAL, MANUAL -> List.of();
      case PACKAGES, SETUP ->
          List.of(
              ssh(
                  address,
                  "'du -axh \"$(stat -c %m " + DATA_DIRECTORY + ")\" | sort -rh | head -n 20'"));
      case COMPOSE -> List.of("docker system df");
      case CHART -> List.of(kubectl("exec", address) + " -- du -ahd 2 " + DATA_DIRECTORY);
    };
  }

  /** Returns how to issue new certificates, and deliver them to all processes. */
  Remedy renewCertificates() {
    List<String> commands = new ArrayList<>(List.of("flotilla cert renew"));
    String renew = "renew the certificates";
    return switch (kind) {
      case LOCAL -> new Remedy(renew, commands);
      case MANUAL, PACKAGES ->
          new Remedy(renew + " on the machine with ca.key, and copy them to the others", commands);
      case SETUP -> {
        commands.add("flotilla setup create");
        machines.keySet().forEach(host -> commands.add(installBundle(host)));
        yield new Remedy(
            renew + " on the machine where flotilla setup create ran, and install the bundles",
            commands);
      }
      case COMPOSE -> {
        commands.add("docker compose run --rm admin");
        yield new Remedy(renew, commands);
      }
      case CHART ->
          new Remedy(
              renew + " and update the chart's Secret, or see why cert-manager has not", List.of());
    };
  }

  /** Returns the command that installs the bundle of a machine of {@code flotilla setup}. */
  private String installBundle(String host) {
    String file =
        bundles == null
            ? "\"$(dirname \"${FLOTILLA_CLUSTER:-.}\")\"/bundles/" + quote(host + ".zip")
            : quote(bundles.resolve(host + ".zip").toString());
    return "ssh %s flotilla setup install - < %s".formatted(quote("root@" + host), file);
  }

  /**
   * Makes a {@code flotilla} command reach the cluster: in a container, if only these reach the
   * nodes.
   */
  public String inShell(String command) {
    if (!command.startsWith("flotilla ")) {
      return command;
    }
    return switch (kind) {
      case COMPOSE -> "docker compose run --rm admin " + command;
      case CHART ->
          pod(balancerAddress)
              .map(service ->
                  "kubectl exec -n %s deploy/%s -- %s --cluster %s"
                      .formatted(service.group(2), service.group(1), command, CLUSTER_FILE))
              .orElse(command);
      default -> command + clusterArguments;
    };
  }

  private static String journal(String address, String unit) {
    return ssh(address, "journalctl -u " + quote(unit) + " -n 20 --no-pager");
  }

  private static String ssh(String address, String command) {
    return "ssh " + quote("root@" + host(address)) + " " + command;
  }

  private String kubectl(String verb, String address) {
    return pod(address)
        .map(pod -> "kubectl %s -n %s %s".formatted(verb, pod.group(2), pod.group(1)))
        .orElse("kubectl " + verb + " " + quote(host(address)));
  }

  private Optional<Matcher> pod(String address) {
    return Optional.of(KUBERNETES_HOST.matcher(host(address)))
        .filter(pod -> kind == Kind.CHART && pod.matches());
  }

  static String host(String address) {
    return address.replaceFirst(":\\d+$", "").replaceAll("[\\[\\]]", "");
  }

  /** Returns the command that gives a directory to a user. A bare UID has no login group. */
  public static String chown(String user, Path directory) {
    return "chown -R %s %s"
        .formatted(quote(user.matches("\\d+") ? user : user + ":"), quote(directory.toString()));
  }
}
