package dev.flotilla.launcher.archive;

import dev.flotilla.backup.format.Encryption;
import dev.flotilla.backup.plugin.BackupPlugins;
import dev.flotilla.backup.plugin.S3Settings;
import dev.flotilla.backup.storage.FolderTarget;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.server.node.LogFiles;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** How to reach and decrypt a backup target. The command itself takes the folder or URL. */
public final class TargetOptions {
  public static final String TARGET_HELP = "A folder, or s3://BUCKET/PREFIX.";

  private static final Pattern S3_URL =
      Pattern.compile("s3://([A-Za-z0-9][A-Za-z0-9._-]{1,254})(?:/+(.*?))?/*");

  /** Where the credentials for S3 come from. */
  public enum CredentialSource {
    environment,
    instance,
    container
  }

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description =
          "The key that encrypts the backups, from flotilla backup key create. Default: FLOTILLA_BACKUP_KEY if set.")
  private @Nullable Path key;

  @Option(
      names = "--s3-endpoint",
      paramLabel = "URL",
      description = "An S3 server other than Amazon's. Default: AWS_ENDPOINT_URL if set.")
  private @Nullable String endpoint;

  @Option(
      names = "--s3-region",
      paramLabel = "REGION",
      description =
          "The bucket's region. Default: AWS_REGION if set, else us-east-1 with an endpoint.")
  private @Nullable String region;

  @Option(
      names = "--s3-virtual-host",
      description = "Names the bucket in the endpoint's host name instead of its path.")
  private boolean virtualHost;

  @Option(
      names = "--s3-credentials",
      paramLabel = "SOURCE",
      description =
          "environment (AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY), or the role of the instance or the container. Default: environment.")
  private CredentialSource credentials = CredentialSource.environment;

  private final Map<String, String> environment;

  public TargetOptions() {
    this(System.getenv());
  }

  public TargetOptions(Map<String, String> environment) {
    this.environment = environment;
  }

  public static boolean isS3(String target) {
    return target.startsWith("s3://");
  }

  public Optional<Path> keyFile() {
    return Optional.ofNullable(key).or(() -> variable("FLOTILLA_BACKUP_KEY").map(Path::of));
  }

  /**
   * Loads the key and prepares the target, without calling it yet.
   *
   * @throws CommandFailure when an option or the key file is wrong
   */
  public OpenArchive open(String target) {
    LogFiles.printOnlyWarnings();
    if (target.isBlank() || (!isS3(target) && target.matches("[A-Za-z][A-Za-z0-9+]*:/.*"))) {
      throw badTarget(target);
    }
    S3Settings s3 = isS3(target) ? s3Settings(target) : null;
    Optional<Path> keyFile = keyFile();
    if (s3 == null && keyFile.isEmpty()) {
      return new OpenArchive(new FolderTarget(Path.of(target)), null);
    }
    BackupPlugins plugins = PluginLoader.load();
    try {
      Encryption encryption = keyFile.isEmpty() ? null : plugins.encryption(keyFile.get());
      return new OpenArchive(
          s3 == null ? new FolderTarget(Path.of(target)) : plugins.s3(s3), encryption);
    } catch (IOException e) {
      throw BackupFailures.of(e);
    }
  }

  public S3Settings s3Settings(String target) {
    Matcher url = S3_URL.matcher(target);
    if (!url.matches()) {
      throw badTarget(target);
    }
    String prefix = url.group(2) == null || url.group(2).isEmpty() ? "" : url.group(2) + "/";
    Optional<URI> server =
        Optional.ofNullable(endpoint)
            .or(() -> variable("AWS_ENDPOINT_URL"))
            .map(TargetOptions::server);
    String chosenRegion =
        Optional.ofNullable(region)
            .filter(name -> !name.isBlank())
            .or(() -> variable("AWS_REGION"))
            .or(() -> server.map(_ -> "us-east-1"))
            .orElseThrow(() ->
                CommandFailure.usage(
                    "The region of " + target + " is not known.",
                    "Name it with --s3-region, or another server with --s3-endpoint."));
    return new S3Settings(
        url.group(1),
        prefix,
        chosenRegion,
        server.orElse(null),
        server.isPresent() && !virtualHost,
        login());
  }

  /** A default of plain HTTP would be a surprise here. */
  private static URI server(String url) {
    if (!url.contains("://")) {
      throw CommandFailure.usage(
          "--s3-endpoint: expected https://HOST or http://HOST, found " + url, "");
    }
    return ClusterOption.parse(url);
  }

  private S3Settings.Login login() {
    return switch (credentials) {
      case instance -> S3Settings.Role.INSTANCE;
      case container -> S3Settings.Role.CONTAINER;
      case environment ->
          new S3Settings.AccessKey(
              required("AWS_ACCESS_KEY_ID"),
              required("AWS_SECRET_ACCESS_KEY"),
              variable("AWS_SESSION_TOKEN").orElse(null));
    };
  }

  private String required(String name) {
    return variable(name)
        .orElseThrow(() ->
            CommandFailure.usage(
                "There are no credentials for S3: " + name + " is not set.",
                "Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or choose a role with --s3-credentials."));
  }

  private Optional<String> variable(String name) {
    return Optional.ofNullable(environment.get(name)).filter(value -> !value.isBlank());
  }

  private static CommandFailure badTarget(String target) {
    return CommandFailure.usage(
        "Expected a folder or s3://BUCKET/PREFIX, found '" + target + "'.", "");
  }

  /** The options as they were given, for a command that this one starts. */
  public List<String> arguments() {
    List<String> arguments = new ArrayList<>();
    if (key != null) {
      arguments.add("--key=" + key.toAbsolutePath());
    }
    if (endpoint != null) {
      arguments.add("--s3-endpoint=" + endpoint);
    }
    if (region != null) {
      arguments.add("--s3-region=" + region);
    }
    if (virtualHost) {
      arguments.add("--s3-virtual-host");
    }
    if (credentials != CredentialSource.environment) {
      arguments.add("--s3-credentials=" + credentials);
    }
    return arguments;
  }
}
