package dev.flotilla.launcher.archive;

import dev.flotilla.backup.format.Encryption;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.plugin.BackupPlugins;
import dev.flotilla.backup.plugin.S3Settings;
import dev.flotilla.backup.storage.DirectoryTarget;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.common.text.DidYouMean;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.options.ClusterOption;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The command-line options for accessing and decrypting a target, which is a local directory or an
 * S3 prefix. The location itself is a parameter of the command that includes these options.
 */
public final class TargetOptions {
  public static final String TARGET_HELP = "A directory, or s3://BUCKET/PREFIX.";

  private static final String KEY_VARIABLE = "FLOTILLA_BACKUP_KEY";
  private static final String TOKEN_FILE_VARIABLE = "AWS_WEB_IDENTITY_TOKEN_FILE";

  private static final Pattern S3_URL =
      Pattern.compile("s3://([A-Za-z0-9][A-Za-z0-9._-]{1,254})(?:/+(.*?))?/*");

  /** The source of the S3 credentials. The constants are option values, hence lower case. */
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
      description =
          "Uses virtual-hosted-style URLs, with the bucket in the host name instead of the path.")
  private boolean virtualHost;

  @Option(
      names = "--s3-credentials",
      paramLabel = "SOURCE",
      description =
          "The source of credentials: environment (AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE), or the role of the instance or the container. Default: environment.")
  private CredentialSource credentials = CredentialSource.environment;

  @Option(
      names = "--s3-sse",
      paramLabel = "ALGORITHM",
      description =
          "Requests server-side encryption of each upload, where a policy requires it: AES256, aws:kms or aws:kms:dsse. Default: FLOTILLA_BACKUP_SSE if set.")
  private @Nullable String sse;

  @Option(
      names = "--s3-sse-kms-key",
      paramLabel = "KEY",
      description =
          "The id or ARN of the KMS key for server-side encryption. Without --s3-sse, it implies aws:kms. Default: FLOTILLA_BACKUP_SSE_KMS_KEY if set.")
  private @Nullable String kmsKey;

  @Spec private CommandSpec command = CommandSpec.create();

  private final Map<String, String> environment;
  private final Path workingDirectory;

  public TargetOptions() {
    this(System.getenv());
  }

  public TargetOptions(Map<String, String> environment) {
    this(environment, Path.of(""));
  }

  public TargetOptions(Map<String, String> environment, Path workingDirectory) {
    this.environment = environment;
    this.workingDirectory = workingDirectory;
  }

  public static boolean isS3(String target) {
    return target.startsWith("s3://");
  }

  public Optional<Path> keyFile() {
    return Optional.ofNullable(key).or(() -> env(KEY_VARIABLE).map(Path::of));
  }

  /**
   * Loads the encryption key and opens the target, without writing anything.
   *
   * @throws CommandFailure if the target, an option or the key file is invalid
   */
  public OpenArchive open(String target) {
    return open(target, /* forWriting= */ false);
  }

  /** Like {@link #open(String)}, but a folder must be one in which new backups may be made. */
  public OpenArchive openForWriting(String target) {
    for (String name : List.of("FLOTILLA_BACKUP_SSE", "FLOTILLA_BACKUP_SSE_KMS_KEY")) {
      if (environment.containsKey(name) && env(name).isEmpty()) {
        throw CommandFailure.usage(
            name + " is empty, so the backup would not be encrypted as intended.",
            "Give it a value, or unset it.");
      }
    }
    return open(target, /* forWriting= */ true);
  }

  /** Fails if a variable was meant to name the key, but is empty or misspelt. */
  public void refuseFailedKeyVariable() {
    for (String name : environment.keySet()) {
      if (name.matches("(?i)FLOT.*(BACKUP.?KEY|ENCRYPT).*")
          || DidYouMean.editDistance(name, KEY_VARIABLE) <= 2) {
        throw CommandFailure.usage(
            (name.equals(KEY_VARIABLE) ? name + " is empty" : "There is no variable " + name)
                + ", so the backup would not be encrypted.",
            "Name the key file in " + KEY_VARIABLE + ", or add --no-encryption.");
      }
    }
  }

  private OpenArchive open(String target, boolean forWriting) {
    Target directory = isS3(target) ? null : openDirectory(target, forWriting);
    if (directory == null) {
      TargetSyntax.check(target);
      var _ = s3Settings(target); // Fails before the S3 and encryption plugins are loaded.
    }
    Optional<Path> keyFile = keyFile();
    if (directory != null && keyFile.isEmpty()) {
      return new OpenArchive(directory, null);
    }
    BackupPlugins plugins = PluginLoader.load();
    try {
      Encryption encryption = keyFile.isEmpty() ? null : plugins.encryption(keyFile.get());
      return new OpenArchive(
          directory == null ? openBucket(plugins, target) : directory, encryption);
    } catch (IOException e) {
      throw BackupFailures.of(e);
    }
  }

  /**
   * Opens a local target. Backups that already are in a directory whose name or place is refused
   * can be read, with a warning, but no more are written there.
   */
  private Target openDirectory(String target, boolean forWriting) {
    try {
      TargetSyntax.check(target);
      checkUnusedS3Options(target, forWriting);
      String resolvedPath =
          new DirectoryTarget(workingDirectory.resolve(target)).canonicalLocation();
      TargetNesting.requireOutsideNodes(Path.of(resolvedPath));
      TargetNesting.requireOutsideGenerations(
          resolvedPath, location -> new DirectoryTarget(Path.of(location)));
    } catch (CommandFailure rejection) {
      if (forWriting
          || target.isBlank()
          || !TargetNesting.hasGenerations(workingDirectory, target)) {
        throw rejection;
      }
      warn(
          "The local folder %s is used, because it has backups. It takes no new ones: %s %s"
              .formatted(
                  workingDirectory.resolve(target).toAbsolutePath(),
                  rejection.text(),
                  rejection.advice()));
    }
    return new DirectoryTarget(workingDirectory.resolve(target));
  }

  /**
   * Checks for S3 options that were given with a local target. Usually only warns, because a script
   * may pass them unconditionally. Fails if the target, such as {@code acme/db}, could be a bucket
   * with {@code s3://} left out, unless it is an existing directory that is only read.
   */
  private void checkUnusedS3Options(String target, boolean forWriting) {
    List<String> s3Options =
        arguments().stream()
            .filter(argument -> argument.startsWith("--s3-"))
            .map(argument -> argument.split("=", 2)[0])
            .toList();
    if (s3Options.isEmpty()) {
      return;
    }
    String mismatch =
        "%s %s for S3, but '%s' names a local folder."
            .formatted(String.join(", ", s3Options), s3Options.size() == 1 ? "is" : "are", target);
    if (!target.matches("[./].*")
        && (forWriting || !Files.isDirectory(workingDirectory.resolve(target)))) {
      throw CommandFailure.usage(
          mismatch,
          "Write %s for a bucket, or %s for a folder."
              .formatted(ShellWords.quote("s3://" + target), ShellWords.quote("./" + target)));
    }
    warn(mismatch + " The folder is used.");
  }

  private void warn(String text) {
    command.commandLine().getErr().println("warning: " + OneLine.printable(text));
  }

  private Target openBucket(BackupPlugins plugins, String target) throws IOException {
    S3Settings s3 = s3Settings(target);
    TargetNesting.Opener opener = location -> plugins.s3(s3.withPrefix(prefix(location)));
    TargetNesting.requireOutsideGenerations(s3.location(), opener);
    // Release 0.3.0 kept doubled slashes, which Amazon S3 treats as a different prefix. Use the
    // unnormalized prefix if the backups are there.
    if (!prefix(target).equals(s3.prefix())
        && TargetNesting.listDirectories(target, opener).stream()
            .anyMatch(ObjectNames.GENERATION.asMatchPredicate())
        && TargetNesting.listDirectories(s3.location(), opener).isEmpty()) {
      return opener.open(target);
    }
    return plugins.s3(s3);
  }

  private static Matcher s3Url(String target) {
    Matcher url = S3_URL.matcher(target);
    if (!url.matches()) {
      throw TargetSyntax.invalidTarget(target, "");
    }
    return url;
  }

  private static String prefix(String target) {
    String path = s3Url(target).group(2);
    return path == null || path.isEmpty() ? "" : path + "/";
  }

  public S3Settings s3Settings(String target) {
    if (target.contains("?")) {
      throw TargetSyntax.invalidTarget(
          target, "Use --s3-region and --s3-endpoint instead of a query.");
    }
    String bucket = s3Url(target).group(1);
    String prefix = prefix(target).replaceAll("/+", "/");
    if (prefix.matches("(.*/)?\\.\\.?/.*")) {
      throw TargetSyntax.invalidTarget(target, "Write the prefix without . and ..");
    }
    Optional<URI> server =
        Optional.ofNullable(endpoint)
            .or(() -> env("AWS_ENDPOINT_URL_S3"))
            .or(() -> env("AWS_ENDPOINT_URL"))
            .map(TargetOptions::parseEndpoint);
    server.ifPresent(url -> requireNoBucket(url, bucket));
    String chosenRegion =
        optionOrEnv(region, "AWS_REGION")
            .or(() -> server.map(_ -> "us-east-1"))
            .orElseThrow(() ->
                CommandFailure.usage(
                    "The region of " + target + " is not known.",
                    "Name it with --s3-region, or another server with --s3-endpoint."));
    return new S3Settings(
        bucket,
        prefix,
        chosenRegion,
        server.orElse(null),
        server.isPresent() && !virtualHost,
        login(server),
        new S3Settings.NetworkSettings(
            env("AWS_CA_BUNDLE").orElse(""),
            envInEitherCase("http_proxy"),
            envInEitherCase("https_proxy"),
            envInEitherCase("no_proxy")),
        serverSideEncryption());
  }

  private S3Settings.@Nullable ServerSideEncryption serverSideEncryption() {
    String kmsKeyId = optionOrEnv(kmsKey, "FLOTILLA_BACKUP_SSE_KMS_KEY").orElse(null);
    Optional<String> configured = optionOrEnv(sse, "FLOTILLA_BACKUP_SSE");
    if (configured.isEmpty() && kmsKeyId == null) {
      return null;
    }
    String requested = configured.orElse("aws:kms");
    String algorithm =
        Stream.of("AES256", "aws:kms", "aws:kms:dsse")
            .filter(requested::equalsIgnoreCase)
            .findFirst()
            .orElseThrow(() ->
                CommandFailure.usage(
                    "--s3-sse: expected AES256, aws:kms or aws:kms:dsse, found " + requested, ""));
    if (kmsKeyId != null && algorithm.equals("AES256")) {
      throw CommandFailure.usage(
          "--s3-sse AES256 takes no --s3-sse-kms-key.", "Write aws:kms, or leave out the key.");
    }
    return new S3Settings.ServerSideEncryption(algorithm, kmsKeyId);
  }

  private Optional<String> optionOrEnv(@Nullable String option, String variable) {
    return Optional.ofNullable(option).filter(text -> !text.isBlank()).or(() -> env(variable));
  }

  /** Parses an endpoint URL. The scheme is required, as a default of plain HTTP would surprise. */
  private static URI parseEndpoint(String url) {
    if (url.matches(".*[@?#].*")) {
      throw CommandFailure.usage(
          "--s3-endpoint: expected a URL without a user or a query.",
          "Credentials go into AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.");
    }
    int scheme = url.indexOf("://");
    if (scheme < 0) {
      throw CommandFailure.usage(
          "--s3-endpoint: expected https://HOST or http://HOST, found " + url,
          "Write https://" + url);
    }
    return ClusterOption.parseUrl(
        url.substring(0, scheme).toLowerCase(Locale.ROOT)
            + url.substring(scheme).replaceFirst("/+$", ""));
  }

  /**
   * Rejects an endpoint whose path starts with the bucket name, as in URLs copied from a provider's
   * web console. Other paths are allowed, because a gateway may need them.
   */
  private static void requireNoBucket(URI server, String bucket) {
    if ((server.getPath() + "/").startsWith("/" + bucket + "/")) {
      throw CommandFailure.usage(
          "--s3-endpoint: " + server + " names the bucket a second time.",
          "Write %s://%s as the endpoint.".formatted(server.getScheme(), server.getAuthority()));
    }
  }

  private S3Settings.Credentials login(Optional<URI> server) {
    return switch (credentials) {
      case instance -> S3Settings.Role.INSTANCE;
      case container -> S3Settings.Role.CONTAINER;
      case environment ->
          env("AWS_ACCESS_KEY_ID").isEmpty() && env(TOKEN_FILE_VARIABLE).isPresent()
              ? webIdentity(server)
              : new S3Settings.AccessKey(
                  requireEnv("AWS_ACCESS_KEY_ID"),
                  requireEnv("AWS_SECRET_ACCESS_KEY"),
                  env("AWS_SESSION_TOKEN").orElse(null));
    };
  }

  /**
   * Returns web identity credentials. The STS endpoint defaults to the S3 endpoint if that is not
   * Amazon's, so that a token meant for another server is never sent to Amazon.
   */
  private S3Settings.Credentials webIdentity(Optional<URI> server) {
    return new S3Settings.WebIdentity(
        requireEnv("AWS_ROLE_ARN"),
        env("AWS_ROLE_SESSION_NAME").orElse("flotilla-backup"),
        requireEnv(TOKEN_FILE_VARIABLE),
        env("AWS_ENDPOINT_URL_STS")
            .map(TargetOptions::parseEndpoint)
            .or(() -> server.filter(url -> !url.getHost().endsWith(".amazonaws.com")))
            .orElse(null));
  }

  private String requireEnv(String name) {
    return env(name)
        .orElseThrow(() ->
            CommandFailure.usage(
                "There are no credentials for S3: " + name + " is not set.",
                "Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or choose a role with --s3-credentials."));
  }

  /**
   * Returns an environment variable without surrounding whitespace, or empty if it is unset or
   * blank. Values from Kubernetes Secrets or env files often end with a line break.
   */
  private Optional<String> env(String name) {
    return Optional.ofNullable(environment.get(name))
        .map(String::strip)
        .filter(value -> !value.isEmpty());
  }

  private String envInEitherCase(String name) {
    return env(name).or(() -> env(name.toUpperCase(Locale.ROOT))).orElse("");
  }

  /** Returns the options that were set, as arguments for a child process. */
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
    if (sse != null) {
      arguments.add("--s3-sse=" + sse);
    }
    if (kmsKey != null) {
      arguments.add("--s3-sse-kms-key=" + kmsKey);
    }
    return arguments;
  }
}
