package dev.flotilla.backup.plugins;

import dev.flotilla.backup.plugin.S3Settings;
import dev.flotilla.backup.storage.Target;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.UnknownHostException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** A prefix of a bucket as a target. It uses only the calls that every S3 server has. */
final class S3Target implements Target {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofMinutes(3);

  private final S3Client client;
  private final S3Settings settings;

  private S3Target(S3Client client, S3Settings settings) {
    this.client = client;
    this.settings = settings;
  }

  /**
   * The region, the credentials and the defaults mode are always set, and no profile is read. For
   * each of them the SDK's own search may end at the cloud's metadata address.
   */
  static S3Target open(S3Settings settings) throws IOException {
    return call(() -> {
      S3ClientBuilder builder =
          S3Client.builder()
              .region(Region.of(settings.region()))
              .credentialsProvider(credentials(settings.login()))
              .defaultsMode(DefaultsMode.STANDARD)
              .overrideConfiguration(overrides ->
                  overrides
                      .defaultProfileFile(ProfileFile.aggregator().build())
                      .apiCallAttemptTimeout(ATTEMPT_TIMEOUT))
              .httpClientBuilder(
                  UrlConnectionHttpClient.builder()
                      .connectionTimeout(CONNECT_TIMEOUT)
                      .socketTimeout(READ_TIMEOUT))
              .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
              .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
              .serviceConfiguration(s3 ->
                  s3.pathStyleAccessEnabled(settings.pathStyle()).chunkedEncodingEnabled(false));
      if (settings.endpoint() != null) {
        builder.endpointOverride(settings.endpoint());
      }
      return new S3Target(builder.build(), settings);
    });
  }

  private static AwsCredentialsProvider credentials(S3Settings.Login login) {
    return switch (login) {
      case S3Settings.AccessKey key ->
          StaticCredentialsProvider.create(
              key.token() == null
                  ? AwsBasicCredentials.create(key.id(), key.secret())
                  : AwsSessionCredentials.create(key.id(), key.secret(), key.token()));
      case S3Settings.Role.INSTANCE -> InstanceProfileCredentialsProvider.create();
      case S3Settings.Role.CONTAINER -> ContainerCredentialsProvider.builder().build();
    };
  }

  @Override
  public void put(String name, byte[] content) throws IOException {
    var _ =
        call(() ->
            client.putObject(
                request ->
                    request.bucket(settings.bucket()).key(key(name)).contentMD5(md5(content)),
                RequestBody.fromContentProvider(
                    () -> new ByteArrayInputStream(content),
                    content.length,
                    "application/octet-stream")));
  }

  /** With it the server refuses an object that was damaged on the way. */
  private static String md5(byte[] content) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has MD5", e);
    }
  }

  @Override
  public Optional<byte[]> get(String name) throws IOException {
    return call(() -> {
      try {
        return Optional.of(
            client.getObject(
                request -> request.bucket(settings.bucket()).key(key(name)),
                (response, body) -> read(name, response.contentLength(), body)));
      } catch (NoSuchKeyException e) {
        return Optional.empty();
      }
    });
  }

  /** An answer that ends early is a failure of the connection, not damage of the object. */
  private static byte[] read(String name, @Nullable Long length, InputStream body)
      throws IOException {
    if (length == null || length > MAX_OBJECT_BYTES) {
      throw new IOException(name + " has no size, or is larger than any object of a backup");
    }
    byte[] content = new byte[length.intValue()];
    if (body.readNBytes(content, 0, content.length) < content.length) {
      throw new IOException("the answer has ended early");
    }
    return content;
  }

  @Override
  public List<Listed> list(String folder) throws IOException {
    return call(() ->
        client
            .listObjectsV2Paginator(
                request -> request.bucket(settings.bucket()).prefix(key(folder)))
            .contents()
            .stream()
            .filter(object -> !object.key().endsWith("/"))
            .map(object -> new Listed(name(object.key()), object.size()))
            .sorted(Comparator.comparing(Listed::name))
            .toList());
  }

  @Override
  public List<String> folders() throws IOException {
    return call(() ->
        client
            .listObjectsV2Paginator(request ->
                request.bucket(settings.bucket()).prefix(settings.prefix()).delimiter("/"))
            .commonPrefixes()
            .stream()
            .map(folder -> name(folder.prefix()).replace("/", ""))
            .sorted()
            .toList());
  }

  @Override
  public void delete(String name) throws IOException {
    var _ =
        call(
            () -> client.deleteObject(request -> request.bucket(settings.bucket()).key(key(name))));
  }

  private String key(String name) {
    return settings.prefix() + name;
  }

  private String name(String key) {
    return key.substring(settings.prefix().length());
  }

  @Override
  public String location() {
    return settings.location();
  }

  @Override
  public void close() {
    client.close();
  }

  private static <R> R call(Supplier<R> request) throws IOException {
    try {
      return request.get();
    } catch (S3Exception e) {
      var details = e.awsErrorDetails();
      throw new IOException(
          details == null || details.errorCode() == null
              ? "the server answers with status " + e.statusCode()
              : "the server answers " + details.errorCode() + ": " + details.errorMessage(),
          e);
    } catch (SdkException | UncheckedIOException | IllegalArgumentException e) {
      Throwable cause = e;
      while (cause.getCause() != null) {
        cause = cause.getCause();
      }
      throw new IOException(
          cause instanceof UnknownHostException
              ? "unknown host " + cause.getMessage()
              : cause.getMessage(),
          e);
    }
  }
}
