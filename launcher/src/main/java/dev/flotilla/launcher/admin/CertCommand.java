package dev.flotilla.launcher.admin;

import dev.flotilla.common.text.ShellWords;
import dev.flotilla.common.tls.CertificateIdentity;
import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.connect.ClusterOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.Tls;
import dev.flotilla.server.json.Json;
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
  private static final String HOLDER_HELP =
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

  /** The cluster configuration and its configured or default certificate directory. */
  private record Context(ClusterConfig config, CertificateDirectory certificates) {
    static Context of(ClusterOptions options) {
      ClusterConfig config = options.cluster().config();
      Tls tls = config.security().tls();
      return new Context(
          config,
          new CertificateDirectory(
              tls == null
                  ? options.cluster().configFile().toAbsolutePath().resolveSibling(Tls.DIRECTORY)
                  : tls.directory()));
    }

    static Context withAuthority(ClusterOptions options) {
      Context context = of(options);
      if (!context.certificates.hasAuthority()) {
        throw CommandFailure.failed(
            "There are no certificates in " + context.certificates.path() + ".",
            "Make them with: flotilla cert create");
      }
      return context;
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
      @Parameters(paramLabel = "HOLDER", arity = "0..*", description = HOLDER_HELP)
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
    Context context = Context.of(options);
    for (CertificateNames holder : resolveHolders(context.config, holders)) {
      boolean isNode = holder.identity().role() == CertificateIdentity.Role.NODE;
      if (isNode && addresses == null && context.config.node(holder.file()).isEmpty()) {
        throw CommandFailure.usage(
            "There is no holder " + holder.file() + " in the cluster file.",
            "For a node that will register itself, name its host with --address HOST.");
      }
    }
    Instant now = Instant.now();
    List<String> extraAddresses = addresses == null ? List.of() : addresses;
    List<CertificateNames> requested = resolveHolders(context.config, holders);
    List<String> issuedNames =
        new ArrayList<>(
            context.certificates.createMissing(
                context.config, requested, extraAddresses, days.lifetime(), now));
    issuedNames.addAll(
        addAddresses(context.certificates, requested, extraAddresses, days.lifetime(), now));
    options.print(
        terminal,
        Json.object("directory", context.certificates.path().toString(), "made", issuedNames),
        issuedNames.isEmpty()
            ? "All of them exist in " + context.certificates.path() + "."
            : "Made in %s: %s."
                .formatted(context.certificates.path(), String.join(", ", issuedNames)));
    if (!options.json() && context.config.security().tls() == null) {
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
      CertificateDirectory directory,
      List<CertificateNames> holders,
      List<String> extraAddresses,
      Duration lifetime,
      Instant now)
      throws IOException {
    List<String> reissued = new ArrayList<>();
    for (CertificateNames holder : holders) {
      X509Certificate certificate = directory.certificate(holder.file());
      Set<String> present = CertificateDirectory.addresses(certificate);
      Set<String> all = new LinkedHashSet<>(present);
      all.addAll(holder.addresses());
      all.addAll(extraAddresses);
      List<String> missing = CertificateDirectory.missingAddresses(all, present);
      if (!Collections.disjoint(missing, extraAddresses) && !directory.isRevoked(certificate)) {
        directory.issue(holder.file(), holder.identity(), all, lifetime, now);
        reissued.add(holder.file());
      } else if (!missing.isEmpty()) {
        terminal.printErr(
            "warning: %s.crt exists, but does not cover %s; see: flotilla cert renew --help"
                .formatted(holder.file(), String.join(", ", missing)));
      }
    }
    return reissued;
  }

  private static List<CertificateNames> resolveHolders(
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
      @Parameters(paramLabel = "HOLDER", arity = "0..*", description = HOLDER_HELP + " Or ca.")
          @Nullable List<String> holders,
      @Mixin DaysOption days,
      @Mixin ClusterOptions options)
      throws IOException {
    Context context = Context.withAuthority(options);
    Instant now = Instant.now();
    List<String> issuedNames = new ArrayList<>();
    if (holders != null && holders.equals(List.of(CertificateDirectory.CA))) {
      // A new authority on one server would be unknown to the others. An operator who has lost
      // ca.key can still name the cluster file.
      if (options.cluster().defaultsToInstalledFile()) {
        context.certificates.requireAuthorityKey();
      }
      context.certificates.createAuthority(context.config.clusterId(), now);
      issuedNames.add(CertificateDirectory.CA);
    } else {
      Map<String, X509Certificate> issued = context.certificates.issuedCertificates();
      issued.keySet().retainAll(fileNames(context, holders, issued));
      for (Map.Entry<String, X509Certificate> entry : issued.entrySet()) {
        List<CertificateIdentity> identities = CertificateIdentity.of(entry.getValue());
        if (!identities.isEmpty()) {
          CertificateIdentity identity = identities.getFirst();
          Set<String> addresses = CertificateDirectory.addresses(entry.getValue());
          CertificateNames.all(context.config).stream()
              .filter(holder -> holder.identity().equals(identity))
              .forEach(holder -> addresses.addAll(holder.addresses()));
          context.certificates.issue(entry.getKey(), identity, addresses, days.lifetime(), now);
          issuedNames.add(entry.getKey());
        }
      }
    }
    options.print(
        terminal,
        Json.object("directory", context.certificates.path().toString(), "made", issuedNames),
        "Renewed in %s: %s."
            .formatted(context.certificates.path(), String.join(", ", issuedNames)));
    return ExitCode.DONE;
  }

  private static List<String> fileNames(
      Context context, @Nullable List<String> holders, Map<String, X509Certificate> issued) {
    if (holders == null || holders.isEmpty()) {
      return List.copyOf(issued.keySet());
    }
    List<String> files = new ArrayList<>();
    for (String holder : holders) {
      String file = CertificateNames.of(context.config, holder).file();
      if (!issued.containsKey(file)) {
        throw CommandFailure.notFound(
            "%s has no certificate in %s.".formatted(holder, context.certificates.path()),
            "Make one with: flotilla cert create " + ShellWords.quote(holder));
      }
      files.add(file);
    }
    return files;
  }

  @Command(name = "list", description = "Lists all certificates with holder, expiry and addresses.")
  int list(@Mixin ClusterOptions options) throws IOException {
    Context context = Context.withAuthority(options);
    Instant now = Instant.now();
    Table table = new Table("FILE", "WHO", ">DAYS LEFT", "STATE", "ADDRESSES");
    List<Map<String, @Nullable Object>> documents = new ArrayList<>();
    List<Map.Entry<String, X509Certificate>> all = new ArrayList<>();
    context
        .certificates
        .authorities()
        .forEach(ca -> all.add(Map.entry(CertificateDirectory.CA, ca)));
    all.addAll(context.certificates.issuedCertificates().entrySet());
    for (Map.Entry<String, X509Certificate> entry : all) {
      X509Certificate certificate = entry.getValue();
      Instant expires = certificate.getNotAfter().toInstant();
      String identity =
          CertificateIdentity.of(certificate).stream()
              .map(CertificateIdentity::toString)
              .findFirst()
              .orElse(certificate.getSubjectX500Principal().getName());
      boolean revoked = context.certificates.isRevoked(certificate);
      String state = revoked ? "revoked" : expires.isBefore(now) ? "expired" : "valid";
      Set<String> addresses = CertificateDirectory.addresses(certificate);
      long days = Duration.between(now, expires).toDays();
      table.row(entry.getKey(), identity, days, state, String.join(" ", addresses));
      documents.add(
          Json.object(
              "file", entry.getKey(),
              "identity", identity,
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
      @Parameters(paramLabel = "HOLDER", description = HOLDER_HELP + " Or ca.") String holder,
      @Mixin ClusterOptions options)
      throws IOException {
    Context context = Context.withAuthority(options);
    if (holder.equals(CertificateDirectory.CA)) {
      requireAllSignedByCurrentCa(context.certificates);
      context.certificates.distrustEarlierAuthorities();
    } else {
      String file =
          fileNames(context, List.of(holder), context.certificates.issuedCertificates()).getFirst();
      context.certificates.revoke(file, Instant.now());
      if (context.certificates.hasValidPredecessor(file)) {
        throw CommandFailure.failed(
            "Revoked, but %s also had a certificate of the earlier authority, which is still valid."
                .formatted(holder),
            "Revoke it with: flotilla cert revoke ca");
      }
    }
    String changed = holder.equals(CertificateDirectory.CA) ? "ca.crt" : "ca.crl";
    options.print(
        terminal,
        Json.object("revoked", holder),
        "Revoked. Takes effect on other machines once they have %s."
            .formatted(context.certificates.path().resolve(changed)));
    return ExitCode.DONE;
  }

  /** Fails if an earlier CA signed a certificate in use, whose holder would be locked out. */
  private static void requireAllSignedByCurrentCa(CertificateDirectory certificates)
      throws IOException {
    X500Principal current = certificates.authorities().getFirst().getSubjectX500Principal();
    Map<String, X509Certificate> issued = certificates.issuedCertificates();
    issued.values().removeIf(certificate -> certificate.getIssuerX500Principal().equals(current));
    Set<String> signedByEarlierCa = issued.keySet();
    if (!signedByEarlierCa.isEmpty()) {
      throw CommandFailure.failed(
          "An earlier authority signed the certificates of "
              + String.join(", ", signedByEarlierCa)
              + ".",
          "Renew them first, and copy them to their machines: flotilla cert renew");
    }
  }
}
