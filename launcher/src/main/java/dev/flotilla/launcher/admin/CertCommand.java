package dev.flotilla.launcher.admin;

import dev.flotilla.launcher.certs.CertificateFolder;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.connect.ClusterOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.Tls;
import dev.flotilla.server.json.Json;
import dev.flotilla.tls.CertificateIdentity;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Implements {@code flotilla cert}, which manages the certificates in a cluster's TLS directory. A
 * holder is the process or person to whom a certificate is issued.
 */
@Command(
    name = "cert",
    synopsisSubcommandLabel = "COMMAND",
    description = {
      "Creates, renews, lists and revokes the certificates of a cluster.",
      "",
      "Run these commands on the machine with ca.key. Then copy ca.crt, ca.crl and each",
      "process's own files to its machine. Running processes reload them within seconds."
    },
    footer = {
      "  flotilla cert create --cluster shop.yaml              for all nodes, the balancer, and you",
      "  flotilla cert create client/orders --cluster shop.yaml   for an application",
      "  flotilla cert create backup --cluster shop.yaml       for the backup agent",
      "  flotilla cert list --cluster shop.yaml                holders and expiry",
      "  flotilla cert renew --cluster shop.yaml               renews all for another year",
      "  flotilla cert revoke client/orders --cluster shop.yaml"
    })
public final class CertCommand implements Runnable {
  private static final String HOLDER =
      "A node, as in n1; balancer; admin; backup; or ROLE/NAME, as in admin/anna, user/anna,"
          + " client/orders or monitor/prometheus.";

  @Spec private CommandSpec spec = CommandSpec.create();

  private final Terminal terminal;

  public CertCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "Which command?");
  }

  /**
   * The cluster configuration and its certificate directory, which is either the configured or the
   * default one.
   */
  private record Target(ClusterConfig config, CertificateFolder certificates) {
    static Target of(ClusterOptions options) {
      ClusterConfig config = options.cluster().config();
      Tls tls = config.security().tls();
      return new Target(
          config,
          new CertificateFolder(
              tls == null
                  ? options.cluster().configFile().toAbsolutePath().resolveSibling(Tls.DIRECTORY)
                  : tls.directory()));
    }

    static Target withAuthority(ClusterOptions options) {
      Target target = of(options);
      if (!target.certificates.hasAuthority()) {
        throw CommandFailure.failed(
            "There are no certificates in " + target.certificates.path() + ".",
            "Make them with: flotilla cert create");
      }
      return target;
    }
  }

  @Command(
      name = "create",
      description = {
        "Creates missing certificates.",
        "Default: for admin and all processes in the cluster file. The first run also creates the",
        "certificate authority (CA); keep its ca.key on this machine."
      })
  int create(
      @Parameters(paramLabel = "HOLDER", arity = "0..*", description = HOLDER)
          @Nullable List<String> holders,
      @Mixin DaysOption days,
      @Option(
              names = "--address",
              paramLabel = "HOST",
              split = ",",
              description =
                  "Additional host names or IP addresses, comma-separated. A certificate that lacks one is reissued.")
          @Nullable List<String> addresses,
      @Mixin ClusterOptions options)
      throws IOException {
    Target target = Target.of(options);
    for (CertificateNames holder : wanted(target.config, holders)) {
      boolean isNode = holder.identity().role() == CertificateIdentity.Role.NODE;
      if (isNode && addresses == null && target.config.node(holder.file()).isEmpty()) {
        throw CommandFailure.usage(
            "There is no holder " + holder.file() + " in the cluster file.",
            "For a node that will register itself, name its host with --address HOST.");
      }
    }
    Instant now = Instant.now();
    List<String> extra = addresses == null ? List.of() : addresses;
    List<CertificateNames> wanted = wanted(target.config, holders);
    List<String> made =
        new ArrayList<>(
            target.certificates.createMissing(target.config, wanted, extra, days.lifetime(), now));
    made.addAll(addAddresses(target.certificates, wanted, extra, days.lifetime(), now));
    options.print(
        terminal,
        Json.object("directory", target.certificates.path().toString(), "made", made),
        made.isEmpty()
            ? "All of them exist in " + target.certificates.path() + "."
            : "Made in %s: %s.".formatted(target.certificates.path(), String.join(", ", made)));
    if (!options.json() && target.config.security().tls() == null) {
      terminal.line("Add this line to the cluster file, and start its processes again:");
      terminal.line("  tls: " + Tls.DIRECTORY);
    }
    return ExitCode.DONE;
  }

  /**
   * Reissues the certificates that lack an address of {@code --address}, unless they are revoked,
   * and returns their names. Any other missing address causes a warning.
   */
  private List<String> addAddresses(
      CertificateFolder folder,
      List<CertificateNames> holders,
      List<String> extra,
      Duration lifetime,
      Instant now)
      throws IOException {
    List<String> reissued = new ArrayList<>();
    for (CertificateNames holder : holders) {
      X509Certificate certificate = folder.certificate(holder.file());
      Set<String> present = CertificateFolder.addresses(certificate);
      Set<String> all = new LinkedHashSet<>(present);
      all.addAll(holder.addresses());
      all.addAll(extra);
      List<String> missing = CertificateFolder.missingAddresses(all, present);
      if (!Collections.disjoint(missing, extra) && !folder.isRevoked(certificate)) {
        folder.issue(holder.file(), holder.identity(), all, lifetime, now);
        reissued.add(holder.file());
      } else if (!missing.isEmpty()) {
        terminal.problem(
            "warning: %s.crt exists, but does not cover %s; see: flotilla cert renew --help"
                .formatted(holder.file(), String.join(", ", missing)));
      }
    }
    return reissued;
  }

  private static List<CertificateNames> wanted(
      ClusterConfig config, @Nullable List<String> holders) {
    return holders == null || holders.isEmpty()
        ? CertificateNames.all(config)
        : holders.stream().map(holder -> CertificateNames.of(config, holder)).toList();
  }

  static final class DaysOption {
    @Option(names = "--days", paramLabel = "N", description = "Validity in days. Default: 365.")
    private int days = 365;

    Duration lifetime() {
      if (days < 1 || days > 3_650) {
        throw CommandFailure.usage("--days must be from 1 to 3650.", "");
      }
      return Duration.ofDays(days);
    }
  }

  @Command(
      name = "renew",
      description = {
        "Reissues the given certificates, or all of them.",
        "They keep their addresses and gain those in the cluster file. The old certificates stay",
        "valid until they expire or are revoked.",
        "",
        "To rotate the CA, run renew ca, renew, and revoke ca. Copy the files to all machines",
        "after each step."
      })
  int renew(
      @Parameters(paramLabel = "HOLDER", arity = "0..*", description = HOLDER + " Or ca.")
          @Nullable List<String> holders,
      @Mixin DaysOption days,
      @Mixin ClusterOptions options)
      throws IOException {
    Target target = Target.withAuthority(options);
    Instant now = Instant.now();
    List<String> made = new ArrayList<>();
    if (holders != null && holders.equals(List.of(CertificateFolder.CA))) {
      target.certificates.createAuthority(target.config.clusterId(), now);
      made.add(CertificateFolder.CA);
    } else {
      Map<String, X509Certificate> issued = target.certificates.issued();
      issued.keySet().retainAll(files(target, holders, issued));
      for (Map.Entry<String, X509Certificate> entry : issued.entrySet()) {
        List<CertificateIdentity> identities = CertificateIdentity.of(entry.getValue());
        if (!identities.isEmpty()) {
          CertificateIdentity identity = identities.getFirst();
          Set<String> addresses = CertificateFolder.addresses(entry.getValue());
          CertificateNames.all(target.config).stream()
              .filter(holder -> holder.identity().equals(identity))
              .forEach(holder -> addresses.addAll(holder.addresses()));
          target.certificates.issue(entry.getKey(), identity, addresses, days.lifetime(), now);
          made.add(entry.getKey());
        }
      }
    }
    options.print(
        terminal,
        Json.object("directory", target.certificates.path().toString(), "made", made),
        "Renewed in %s: %s.".formatted(target.certificates.path(), String.join(", ", made)));
    return ExitCode.DONE;
  }

  private static List<String> files(
      Target target, @Nullable List<String> holders, Map<String, X509Certificate> issued) {
    if (holders == null || holders.isEmpty()) {
      return List.copyOf(issued.keySet());
    }
    List<String> files = new ArrayList<>();
    for (String holder : holders) {
      String file = CertificateNames.of(target.config, holder).file();
      if (!issued.containsKey(file)) {
        throw CommandFailure.notFound(
            "%s has no certificate in %s.".formatted(holder, target.certificates.path()),
            "Make one with: flotilla cert create " + holder);
      }
      files.add(file);
    }
    return files;
  }

  @Command(name = "list", description = "Lists all certificates with holder, expiry and addresses.")
  int list(@Mixin ClusterOptions options) throws IOException {
    Target target = Target.withAuthority(options);
    Instant now = Instant.now();
    Table table = new Table("FILE", "WHO", ">DAYS LEFT", "STATE", "ADDRESSES");
    List<Map<String, @Nullable Object>> documents = new ArrayList<>();
    List<Map.Entry<String, X509Certificate>> all = new ArrayList<>();
    target.certificates.authorities().forEach(ca -> all.add(Map.entry(CertificateFolder.CA, ca)));
    all.addAll(target.certificates.issued().entrySet());
    for (Map.Entry<String, X509Certificate> entry : all) {
      X509Certificate certificate = entry.getValue();
      Instant expires = certificate.getNotAfter().toInstant();
      String who =
          CertificateIdentity.of(certificate).stream()
              .map(CertificateIdentity::toString)
              .findFirst()
              .orElse(certificate.getSubjectX500Principal().getName());
      boolean revoked = target.certificates.isRevoked(certificate);
      String state = revoked ? "revoked" : expires.isBefore(now) ? "expired" : "valid";
      Set<String> addresses = CertificateFolder.addresses(certificate);
      long days = Duration.between(now, expires).toDays();
      table.row(entry.getKey(), who, days, state, String.join(" ", addresses));
      documents.add(
          Json.object(
              "file", entry.getKey(),
              "identity", who,
              "expires", expires.toString(),
              "state", state,
              "addresses", addresses));
    }
    options.print(terminal, Json.object("certificates", documents), table.text(terminal));
    return ExitCode.DONE;
  }

  @Command(
      name = "revoke",
      description = {
        "Revokes all certificates of a holder, including replaced ones.",
        "Processes with the new ca.crl reject them and close their connections within seconds.",
        "revoke ca stops trusting earlier CAs."
      })
  int revoke(
      @Parameters(paramLabel = "HOLDER", description = HOLDER + " Or ca.") String holder,
      @Mixin ClusterOptions options)
      throws IOException {
    Target target = Target.withAuthority(options);
    if (holder.equals(CertificateFolder.CA)) {
      requireAllSignedByCurrentCa(target.certificates);
      target.certificates.forgetEarlierAuthorities();
    } else {
      String file = files(target, List.of(holder), target.certificates.issued()).getFirst();
      target.certificates.revoke(file, Instant.now());
      if (target.certificates.hasValidPredecessor(file)) {
        throw CommandFailure.failed(
            "Revoked, but %s also had a certificate of the earlier authority, which is still valid."
                .formatted(holder),
            "Revoke it with: flotilla cert revoke ca");
      }
    }
    String changed = holder.equals(CertificateFolder.CA) ? "ca.crt" : "ca.crl";
    options.print(
        terminal,
        Json.object("revoked", holder),
        "Revoked. Takes effect on other machines once they have %s."
            .formatted(target.certificates.path().resolve(changed)));
    return ExitCode.DONE;
  }

  /**
   * Fails if a certificate in use was signed by an earlier CA, because distrusting that CA would
   * lock out the holder.
   */
  private static void requireAllSignedByCurrentCa(CertificateFolder certificates)
      throws IOException {
    X500Principal current = certificates.authorities().getFirst().getSubjectX500Principal();
    Map<String, X509Certificate> issued = certificates.issued();
    issued.values().removeIf(certificate -> certificate.getIssuerX500Principal().equals(current));
    Set<String> earlier = issued.keySet();
    if (!earlier.isEmpty()) {
      throw CommandFailure.failed(
          "An earlier authority signed the certificates of " + String.join(", ", earlier) + ".",
          "Renew them first, and copy them to their machines: flotilla cert renew");
    }
  }
}
