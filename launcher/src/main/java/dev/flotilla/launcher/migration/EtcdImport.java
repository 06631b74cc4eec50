package dev.flotilla.launcher.migration;

import dev.flotilla.common.text.TextFile;
import dev.flotilla.common.tls.Pem;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.etcd.CopyException;
import dev.flotilla.transfer.etcd.EtcdCopy;
import dev.flotilla.transfer.etcd.EtcdCopy.Existing;
import dev.flotilla.transfer.etcd.EtcdEndpoint;
import dev.flotilla.transfer.etcd.EtcdFollower;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options and control flow of {@code flotilla import --etcd}: copies all keys from an etcd
 * cluster, replicates changes until Ctrl-C, and reports any remaining differences.
 */
public final class EtcdImport {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  @Option(
      names = "--etcd",
      required = true,
      paramLabel = "URL",
      description = "The source's URL, as http://host:2379.")
  private String url = "";

  @Option(
      names = "--after",
      paramLabel = "REV",
      description = "Resumes after this revision. An interrupted copy prints the revision to use.")
  private @Nullable Long afterRevision;

  @Option(
      names = "--etcd-ca",
      paramLabel = "FILE",
      description = "The source's certificate authorities. Default: the system's.")
  private @Nullable Path authorities;

  @Option(
      names = "--etcd-cert",
      paramLabel = "FILE",
      description = "Your certificate for the source.")
  private @Nullable Path certificate;

  @Option(names = "--etcd-key", paramLabel = "FILE", description = "The key of --etcd-cert.")
  private @Nullable Path key;

  @Option(
      names = "--etcd-user",
      paramLabel = "NAME",
      description = "Logs in to the source as this user.")
  private @Nullable String user;

  @Option(
      names = "--etcd-password-file",
      paramLabel = "FILE",
      description = "A file with the password of --etcd-user. Default: ETCDCTL_PASSWORD.")
  private @Nullable Path passwordFile;

  /** This cluster's etcd API. A null {@code tls} trusts the system's certificate authorities. */
  public record Target(URI url, @Nullable SslContext tls, @Nullable String token) {}

  /**
   * Runs the import. With {@code --once}, it copies the current keys and follows no changes.
   * Returns the exit code.
   *
   * @throws CommandFailure if the copy is rejected or cannot continue
   */
  public int run(CopyOptions options, Target target, Terminal terminal, boolean json)
      throws InterruptedException {
    if (afterRevision != null && afterRevision < 0) {
      throw CommandFailure.usage("--after must not be negative.", "");
    }
    Consumer<String> notes = terminal::printErr;
    Terminal textTerminal = json ? terminal.stderrOnly() : terminal;
    EtcdFollower follower = null;
    try (EtcdEndpoint from = connectToSource(notes);
        EtcdEndpoint destination = new EtcdEndpoint(target.url(), target.tls(), notes)) {
      destination.useToken(target.token());
      EtcdCopy copy = new EtcdCopy(from, destination, options.prefix(), notes);
      copy.begin(
          afterRevision == null ? 0 : afterRevision,
          options.prune()
              ? Existing.PRUNE
              : options.overwrite() ? Existing.OVERWRITE : Existing.KEEP,
          !options.once());
      EtcdCopy.Pass initial =
          afterRevision == null ? copyAll(copy, textTerminal) : new EtcdCopy.Pass();
      EtcdCopy.Pass last = initial;
      if (!options.once() || afterRevision != null) {
        follower = new EtcdFollower(copy, afterRevision == null ? initial.revision : afterRevision);
        if (!options.once()) {
          follow(follower, textTerminal);
        }
        last = follower.finish(POLL_INTERVAL);
        textTerminal.line(
            (last.isEqual() ? "Equal as of revision %d." : "Copied up to revision %d.")
                .formatted(last.revision));
      }
      copy.end();
      CopyReport report = report(last, options.overwrite(), terminal);
      if (json) {
        terminal.line(
            Json.text(document(initial, last, follower == null ? 0 : follower.changes())));
      }
      return report.isComplete() ? ExitCode.DONE : ExitCode.FAILED;
    } catch (CopyException e) {
      throw CommandFailure.failed(
          "The copy failed: " + e.getMessage() + ".",
          follower == null
              ? advice(e)
              : "To resume, add --after " + follower.copiedRevision() + ".",
          e);
    }
  }

  private static String advice(CopyException failure) {
    return switch (failure.code()) {
      case UNAVAILABLE ->
          "For a source with TLS use https://, with --etcd-ca, --etcd-cert and --etcd-key.";
      case UNAUTHENTICATED, PERMISSION_DENIED, INVALID_ARGUMENT ->
          failure.isTooLarge()
              ? ""
              : "The source takes --etcd-user, and this cluster an admin's token or certificate.";
      default -> "";
    };
  }

  private static EtcdCopy.Pass copyAll(EtcdCopy copy, Terminal textTerminal)
      throws CopyException, InterruptedException {
    // Copies the keys that changed after revision 0, that is, all keys.
    EtcdCopy.Pass pass = copy.synchronise(0);
    textTerminal.line(
        "%,d keys copied, as of revision %d%s%s%s"
            .formatted(
                pass.copied,
                pass.revision,
                CopyReport.formatCount(pass.equal, "equal"),
                CopyReport.formatCount(pass.expired, "expired"),
                CopyReport.formatCount(pass.deleted, "deleted")));
    return pass;
  }

  private static void follow(EtcdFollower follower, Terminal textTerminal)
      throws CopyException, InterruptedException {
    StopSignals signals = StopSignals.install();
    textTerminal.line("Changes follow. Ctrl-C copies the last ones and exits.");
    long reported = 0;
    while (!signals.isRequested()) {
      follower.follow(POLL_INTERVAL);
      if (follower.changes() > reported) {
        reported = follower.changes();
        textTerminal.line(
            "changes: %,d, up to revision %d".formatted(reported, follower.copiedRevision()));
      }
    }
  }

  /** Accounts for what the last pass found. {@code --overwrite} accepts a target's further keys. */
  private static CopyReport report(EtcdCopy.Pass last, boolean overwrites, Terminal terminal) {
    CopyReport report = new CopyReport("not imported", terminal::printErr);
    report.count(CopyOutcome.KEPT, last.changed + (overwrites ? 0 : last.extra));
    String examples = String.join(", ", last.examples);
    if (!report.isComplete()) {
      report.printNotice(
          "error: the stores differ: %,d keys are only in this cluster, and %,d are missing or different here. For example: %s"
              .formatted(last.extra, last.changed, examples));
      report.printNotice(
          "       Unless programs use this cluster already, copy again with --overwrite or --prune, and without --after.");
    } else if (last.extra > 0) {
      report.printNotice(
          "note: %,d keys are only in this cluster, and stay. For example: %s"
              .formatted(last.extra, examples));
    }
    return report;
  }

  private static Map<String, @Nullable Object> document(
      EtcdCopy.Pass initial, EtcdCopy.Pass last, long changes) {
    return Json.object(
        "copied", initial.copied,
        "changes", changes,
        "leased", last.leased,
        "revision", last.revision,
        "equal", last.isEqual(),
        "onlyHere", last.extra,
        "changedHere", last.changed);
  }

  private EtcdEndpoint connectToSource(Consumer<String> notes) {
    URI from = ClusterOption.parseUrl(url);
    if (from.getUserInfo() != null) {
      throw CommandFailure.usage(
          "--etcd takes no user or password in its URL.", "Use --etcd-user.");
    }
    if (user == null && passwordFile != null) {
      throw CommandFailure.usage("--etcd-password-file needs --etcd-user.", "");
    }
    String password = user == null ? "" : password();
    EtcdEndpoint source = new EtcdEndpoint(from, sourceTls(from), notes);
    if (user != null) {
      source.usePassword(user, password);
    }
    return source;
  }

  private String password() {
    if (passwordFile == null) {
      String password = System.getenv("ETCDCTL_PASSWORD");
      if (password == null) {
        throw CommandFailure.usage(
            "--etcd-user needs --etcd-password-file, or ETCDCTL_PASSWORD.", "");
      }
      return password;
    }
    try {
      return TextFile.read(passwordFile).lines().findFirst().orElse("");
    } catch (IOException e) {
      throw CommandFailure.usage(
          "--etcd-password-file: %s cannot be read: %s"
              .formatted(passwordFile, TextFile.describeFailure(e)),
          "");
    }
  }

  private @Nullable SslContext sourceTls(URI from) {
    if (authorities == null && certificate == null && key == null) {
      return null;
    }
    if (!EtcdEndpoint.usesTls(from) || (certificate == null) != (key == null)) {
      throw CommandFailure.usage(
          "Certificates need --etcd https://..., and --etcd-cert goes with --etcd-key.", "");
    }
    try {
      SslContextBuilder tls = GrpcSslContexts.forClient();
      if (authorities != null) {
        tls.trustManager(Pem.certificates(authorities));
      }
      if (certificate != null && key != null) {
        tls.keyManager(ClientKey.read(key), Pem.certificates(certificate));
      }
      return tls.build();
    } catch (IOException e) {
      throw CommandFailure.usage(String.valueOf(e.getMessage()), "");
    }
  }
}
