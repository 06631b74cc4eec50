package dev.flotilla.launcher.data;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.launcher.CommandFailure;
import dev.flotilla.launcher.ExitCode;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.terminal.Terminal;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "import",
    description = {
      "Imports the output of flotilla export, or copies keys from etcd.",
      "",
      "From an export: restores each key's value, revision and remaining TTL, and skips expired",
      "keys. Repeating an import is safe; existing keys then get newer revisions. An incomplete",
      "export is refused. The lines of flotilla scan --values -o json are read too.",
      "",
      "With --etcd: copies all keys, then replicates changes while clients migrate. Ctrl-C",
      "copies the last changes and exits. Keys with a lease are skipped; their owners recreate",
      "them."
    },
    footer = {
      "  flotilla import all.jsonl",
      "  zcat users.jsonl.gz | flotilla import --if-absent",
      "  flotilla import --etcd http://10.0.0.5:2379",
      "  flotilla import --etcd http://10.0.0.5:2379 --prefix config/ --once"
    })
public final class ImportCommand implements Callable<Integer> {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final int PORT = 2_379;
  private static final int MAX_MESSAGE_BYTES = 64 << 20;

  @Mixin private ClientOptions options = new ClientOptions();

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description = "An export. Default, and for -: standard input.")
  private @Nullable Path file;

  @Option(names = "--if-absent", description = "Leaves keys that exist as they are.")
  private boolean ifAbsent;

  @Option(names = "--partial", description = "Accepts a part of an export, and empty input.")
  private boolean partial;

  @ArgGroup(exclusive = false, heading = "%nCopying an etcd:%n")
  private @Nullable EtcdSource etcd;

  static final class EtcdSource {
    @Option(
        names = "--etcd",
        required = true,
        paramLabel = "URL",
        description = "Where to copy from, as http://host:2379.")
    private String url = "";

    @Option(
        names = "--to",
        paramLabel = "URL",
        description = "This cluster's port for etcd's clients. Default: that of the cluster.")
    private @Nullable String to;

    @Option(
        names = "--prefix",
        paramLabel = "PREFIX",
        description = "Copies only keys with this prefix. Default: all.")
    private String prefix = "";

    @Option(names = "--once", description = "Copies the current keys and exits.")
    private boolean once;

    @Option(
        names = "--after",
        paramLabel = "REV",
        description =
            "Resumes after this revision. An interrupted copy prints the revision to use.")
    private @Nullable Long after;
  }

  /** The last revision copied; null until the initial copy is complete. */
  private @Nullable Long copiedRevision;

  private final Terminal terminal;

  public ImportCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    return etcd == null ? readFile() : copyEtcd(etcd);
  }

  private int readFile() throws IOException {
    try (FlotillaClient client = options.connect(terminal)) {
      FileImport.Counts keys =
          new FileImport(client::executeAll, ifAbsent)
              .read(file, ValueInput::standardInput, partial);
      options.print(
          terminal,
          keys,
          "%,d keys written%s%s"
              .formatted(
                  keys.written(),
                  keys.kept() == 0 ? "" : ", %,d kept as they were".formatted(keys.kept()),
                  keys.expired() == 0 ? "" : ", %,d expired".formatted(keys.expired())));
      return ExitCode.DONE;
    }
  }

  private int copyEtcd(EtcdSource from) throws InterruptedException {
    if (file != null || ifAbsent) {
      throw CommandFailure.usage("--etcd takes neither a file nor --if-absent.", "");
    }
    options.warnOfUnusedToken(terminal);
    URI to = ClusterOption.parse(target(from));
    SslContext tls = usesTls(to) ? options.grpcContext() : null;
    // --ca and --cert belong to this cluster, so the source does not get them.
    ManagedChannel source = channel(ClusterOption.parse(from.url), null);
    ManagedChannel target = channel(to, tls);
    try {
      copy(from, new EtcdCopy(source, target, from.prefix));
      return ExitCode.DONE;
    } catch (StatusException | IllegalStateException e) {
      throw CommandFailure.failed(
          "The copy failed: " + e.getMessage() + ".",
          copiedRevision == null
              ? "The copied keys are intact. Repeat the command to start over."
              : "To resume, add --after "
                  + copiedRevision
                  + "; if that history is gone, begin again.",
          e);
    } finally {
      source.shutdownNow();
      target.shutdownNow();
    }
  }

  private void copy(EtcdSource from, EtcdCopy copy) throws StatusException, InterruptedException {
    long revision = from.after == null ? copyAll(copy) : from.after;
    copiedRevision = revision;
    if (from.once && from.after == null) {
      return;
    }
    EtcdCopy.Follower follower = copy.new Follower(revision);
    try {
      if (!from.once) {
        follow(copy, follower);
      }
      terminal.line("Equal as of revision %d.".formatted(follower.finish(POLL_INTERVAL)));
    } finally {
      copiedRevision = follower.seen();
    }
  }

  private long copyAll(EtcdCopy copy) throws StatusException {
    long revision =
        copy.copyAll(() -> {
          if (copy.copied() % 100_000 < 1_000 && copy.copied() >= 100_000) {
            terminal.line("%,d keys so far".formatted(copy.copied()));
          }
        });
    terminal.line(
        "%,d keys copied, as of revision %d; %,d with a lease left out"
            .formatted(copy.copied(), revision, copy.leased()));
    return revision;
  }

  private void follow(EtcdCopy copy, EtcdCopy.Follower follower)
      throws StatusException, InterruptedException {
    StopSignals signals = StopSignals.install();
    terminal.line("Changes follow. Ctrl-C copies the last ones and exits.");
    long reported = 0;
    while (!signals.isRequested()) {
      follower.follow(POLL_INTERVAL);
      if (copy.changes() > reported) {
        reported = copy.changes();
        terminal.line("changes: %,d, up to revision %d".formatted(reported, follower.seen()));
      }
    }
  }

  private String target(EtcdSource from) {
    if (from.to != null) {
      return from.to;
    }
    Optional<URI> balancer = options.cluster().balancer();
    if (balancer.isPresent()) {
      return balancer.get().getScheme() + "://" + balancer.get().getHost() + ":" + PORT;
    }
    ClusterConfig config = options.cluster().config();
    ClusterConfig.Endpoint ours = config.balancer().etcd();
    if (ours == null) {
      throw CommandFailure.failed("This cluster has no port for etcd's clients.", "");
    }
    return config.scheme() + ours.advertise();
  }

  private static boolean usesTls(URI uri) {
    return "https".equals(uri.getScheme());
  }

  private static ManagedChannel channel(URI uri, @Nullable SslContext tls) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(uri.getHost(), uri.getPort() < 0 ? PORT : uri.getPort())
            .maxInboundMessageSize(MAX_MESSAGE_BYTES);
    if (tls != null) {
      builder.sslContext(tls);
    }
    return (usesTls(uri) ? builder : builder.usePlaintext()).build();
  }
}
