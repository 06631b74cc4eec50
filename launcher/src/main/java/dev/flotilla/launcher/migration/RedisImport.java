package dev.flotilla.launcher.migration;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.text.TextFile;
import dev.flotilla.tls.Pem;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options of {@code flotilla import --redis}, and the checks before it writes. They are no
 * group of picocli's, whose errors would quote the URL with its password.
 */
public final class RedisImport {
  /** A field of INFO that only this product has. */
  private static final String OUR_FIELD = "flotilla_version";

  @Option(
      names = "--redis",
      paramLabel = "URL",
      description =
          "Where to copy from, as redis://user:password@host:6379, or rediss:// for TLS."
              + " With /N at its end, only that database is copied.")
  private @Nullable String url;

  @Option(
      names = "--redis-password-file",
      paramLabel = "FILE",
      description = "A file with the source's password, which keeps it out of the process list.")
  private @Nullable Path passwordFile;

  @Option(
      names = "--redis-ca",
      paramLabel = "FILE",
      description = "The source's certificate authorities. Default: the system's.")
  private @Nullable Path authorities;

  @Option(
      names = "--redis-cert",
      paramLabel = "FILE",
      description = "Your certificate for the source.")
  private @Nullable Path certificate;

  @Option(names = "--redis-key", paramLabel = "FILE", description = "The key of --redis-cert.")
  private @Nullable Path key;

  @Option(
      names = "--redis-shard",
      description = "Copies the slots of one master of a Redis Cluster. Run it for each master.")
  private boolean shard;

  @Option(
      names = "--overwrite",
      description = "Copies a Redis into databases that have keys, and replaces those of one name.")
  private boolean overwrite;

  /**
   * This cluster's port for Redis's clients.
   *
   * @param tls is asked only for a rediss URL; null = the system's authorities are trusted
   */
  public record Target(String url, Supplier<@Nullable SSLContext> tls, @Nullable String token) {}

  public boolean hasSource() {
    return url != null;
  }

  public boolean isGiven() {
    return shard
        || overwrite
        || Stream.<@Nullable Object>of(url, passwordFile, authorities, certificate, key)
            .anyMatch(Objects::nonNull);
  }

  /**
   * @param signals is called when only changes remain to be copied
   * @return the exit code
   * @throws CommandFailure when the copy is refused or cannot go on
   */
  public int run(
      CopyOptions options,
      Target into,
      Terminal terminal,
      boolean json,
      Supplier<StopSignals> signals)
      throws InterruptedException {
    RedisAddress from = source();
    try (RedisEndpoint source = new RedisEndpoint(from, sourceTls(from));
        RedisEndpoint target = target(into)) {
      int maxValueBytes = checkTarget(target);
      source.expectStringsOf(maxValueBytes);
      target.expectStringsOf(maxValueBytes);
      SourceState first = new SourceState(source.info(), source.connections());
      RedisScope scope =
          new RedisScope(from.database(), options.prefix(), checkSource(source, first));
      if (!options.once()) {
        checkNotifications(source, terminal);
      }
      RedisCopy copy =
          new RedisCopy(source, target, scope, first, maxValueBytes, terminal::problem);
      int used = copy.usedDatabase();
      if (used >= 0 && !overwrite && !options.prune()) {
        throw CommandFailure.failed(
            "This cluster has keys in database %d already.".formatted(used),
            "--overwrite replaces those that the source has too. --prune also deletes the others.");
      }
      terminal.whenInterrupted("Some keys may be copied. To begin again, add --overwrite.");
      RedisMigration migration = new RedisMigration(copy, scope, options.prune(), terminal, json);
      if (options.once()) {
        migration.copyAll(false);
        return migration.finish(RedisChanges.Batch::new, used >= 0);
      }
      try (RedisChanges changes = new RedisChanges(source, scope)) {
        changes.subscribe();
        migration.copyAll(true);
        migration.follow(changes, signals.get());
        return migration.finish(changes::take, used >= 0);
      }
    } catch (IOException e) {
      throw CommandFailure.failed(
          "The copy failed: " + e.getMessage() + ".",
          "For a server with TLS use rediss://. The source's authority goes into --redis-ca.",
          e);
    } catch (CopyException e) {
      String message = String.valueOf(e.getMessage()).replaceFirst("\\.$", "");
      throw CommandFailure.failed("The copy failed: " + message + ".", advice(message), e);
    }
  }

  private static String advice(String failure) {
    if (failure.matches(".*refused (INFO|SELECT|SCAN).*")) {
      return "A copy needs +@read +info +select at the source, and no proxy that withholds them.";
    }
    return failure.matches(".*(NOAUTH|NOPERM|login).*")
        ? "The source takes a password in its URL, and this cluster a token or a certificate."
        : "";
  }

  private static RedisEndpoint target(Target into) {
    RedisAddress to = RedisAddress.parse("--to", into.url());
    if (to.database() != null) {
      throw CommandFailure.usage("--to takes no database.", "Each database keeps its number.");
    }
    return new RedisEndpoint(
        to.password() == null ? to.withLogin("default", into.token()) : to,
        to.tls() ? into.tls().get() : null);
  }

  /** Returns the size of its largest value. */
  private static int checkTarget(RedisEndpoint target) throws IOException, CopyException {
    // Both usually have the port 6379, and the source must never be written.
    if (!target.info().containsKey(OUR_FIELD)) {
      throw CommandFailure.failed(
          target + " is not a Redis port of Flotilla.", "Name this cluster's port with --to.");
    }
    Reply limit = target.in(0).call("CONFIG", "GET", "proto-max-bulk-len");
    return Integer.parseInt(RedisReplies.text(RedisReplies.item(limit, 1)));
  }

  /** Returns its slots, if it is a part of a Redis Cluster. */
  private @Nullable BitSet checkSource(RedisEndpoint source, SourceState state)
      throws IOException, CopyException {
    Map<String, String> info = state.info();
    if (info.containsKey(OUR_FIELD)) {
      throw CommandFailure.failed(
          source + " is a Redis port of Flotilla.", "Copy its keys with flotilla export.");
    }
    if ("sentinel".equals(info.get("redis_mode")) || "sentinel".equals(info.get("server_mode"))) {
      throw CommandFailure.failed(source + " is a Sentinel.", "Name the master that it watches.");
    }
    if (state.lacksItsMaster()) {
      throw CommandFailure.failed(RedisSource.NO_MASTER, RedisSource.NO_MASTER_ADVICE);
    }
    if (!"1".equals(info.get("cluster_enabled"))) {
      return null;
    }
    BitSet slots = RedisScope.ownSlots(source.clusterNodes());
    if (!shard || slots.isEmpty()) {
      throw CommandFailure.failed(
          "%s is one node of a Redis Cluster, with %,d of its 16,384 slots."
              .formatted(source, slots.cardinality()),
          "Run one copy with --redis-shard for each master. They may run at the same time.");
    }
    return slots;
  }

  private static void checkNotifications(RedisEndpoint source, Terminal terminal)
      throws IOException, CopyException {
    String flags = source.setting("notify-keyspace-events");
    if (flags == null) {
      terminal.problem(
          "warning: the source does not tell whether it sends keyspace notifications. Without"
              + " them, changes are copied only after Ctrl-C.");
    } else if (!RedisChanges.areReported(flags)) {
      throw CommandFailure.failed(
          "The source does not report its changes: notify-keyspace-events is \"%s\"."
              .formatted(flags),
          "Add the letters EA to that setting, or stop the writers and copy with --once.");
    }
  }

  private RedisAddress source() {
    RedisAddress from = RedisAddress.parse("--redis", Objects.requireNonNull(url));
    if (passwordFile == null) {
      return from;
    }
    try {
      // Without a colon, what stands before the @ is the user here.
      String user = from.user().isEmpty() ? Objects.toString(from.password(), "") : from.user();
      if (url.matches("[^@]*//[^@]*:[^@].*@.*")) {
        throw CommandFailure.usage("The URL has a password, and so has --redis-password-file.", "");
      }
      return from.withLogin(user, TextFile.read(passwordFile).lines().findFirst().orElse(""));
    } catch (IOException e) {
      throw CommandFailure.usage(
          "--redis-password-file: %s cannot be read: %s".formatted(passwordFile, TextFile.why(e)),
          "");
    }
  }

  private @Nullable SSLContext sourceTls(RedisAddress from) {
    if (authorities == null && certificate == null && key == null) {
      return null;
    }
    if (!from.tls() || (certificate == null) != (key == null)) {
      throw CommandFailure.usage(
          "Certificates need --redis rediss://..., and --redis-cert goes with --redis-key.", "");
    }
    try {
      SslContextBuilder tls = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
      if (authorities != null) {
        tls.trustManager(Pem.certificates(authorities));
      }
      if (certificate != null && key != null) {
        tls.keyManager(ClientKey.read(key), Pem.certificates(certificate));
      }
      return ((JdkSslContext) tls.build()).context();
    } catch (IOException e) {
      throw CommandFailure.usage(String.valueOf(e.getMessage()), "");
    }
  }
}
