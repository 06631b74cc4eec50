package dev.flotilla.backup.plugins;

import dev.flotilla.backup.plugin.S3Settings;
import dev.flotilla.common.text.TextEncoding;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.client.builder.SdkSyncClientBuilder;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleWithWebIdentityCredentialsProvider;
import software.amazon.awssdk.services.sts.model.AssumeRoleWithWebIdentityRequest;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * Builds and owns the AWS SDK clients for one S3 backup location. The region, the credentials and
 * the defaults mode are always set explicitly, and no profile is read, because the SDK's default
 * lookup of each may query the cloud's metadata service. The SDK's retries are disabled, because a
 * lease lets only one backup process write to the location, and the process must check before each
 * attempt that it still holds that lease.
 */
final class S3Clients implements AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofMinutes(3);

  private final S3Settings settings;
  private final Duration readTimeout;
  private final List<SdkAutoCloseable> opened = new ArrayList<>();
  private final S3Client s3;

  S3Clients(S3Settings settings, Duration readTimeout) throws IOException {
    this.settings = settings;
    this.readTimeout = readTimeout;
    s3 =
        configure(S3Client.builder(), settings.endpoint(), settings.bucket() + ".s3")
            .credentialsProvider(credentials())
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(service ->
                service.pathStyleAccessEnabled(settings.pathStyle()).chunkedEncodingEnabled(false))
            .build();
    opened.add(s3);
  }

  S3Client s3() {
    return s3;
  }

  /**
   * Applies the settings that the S3 and STS clients share.
   *
   * @param awsHostPrefix the prefix of the AWS host name, used if {@code endpoint} is null
   */
  private <B extends AwsClientBuilder<B, ?> & SdkSyncClientBuilder<B, ?>> B configure(
      B builder, @Nullable URI endpoint, String awsHostPrefix) throws IOException {
    Region region = Region.of(settings.region());
    URI server = endpoint;
    if (server == null) {
      // The URI is only matched against NO_PROXY. A bucket name may contain "_", a host name not.
      server =
          URI.create(
              "https://%s.%s.amazonaws.com".formatted(awsHostPrefix, region).replace('_', '-'));
    } else {
      builder.endpointOverride(server);
    }
    Apache5HttpClient.Builder http =
        Apache5HttpClient.builder()
            .connectionTimeout(CONNECT_TIMEOUT)
            .socketTimeout(readTimeout)
            .proxyConfiguration(Proxies.configurationFor(server, settings.networkOptions()));
    if (!settings.networkOptions().caBundle().isEmpty()) {
      TrustManager[] trusted = loadTrustManagers(Path.of(settings.networkOptions().caBundle()));
      http.tlsTrustManagersProvider(() -> trusted);
    }
    return builder
        .region(region)
        .defaultsMode(DefaultsMode.STANDARD)
        .httpClientBuilder(http)
        .overrideConfiguration(overrides ->
            overrides
                .defaultProfileFile(ProfileFile.aggregator().build())
                .retryStrategy(AwsRetryStrategy.doNotRetry())
                .apiCallAttemptTimeout(ATTEMPT_TIMEOUT));
  }

  /** Loads a CA bundle. As in the AWS tools, its certificates replace the default trust store. */
  private static TrustManager[] loadTrustManagers(Path file) throws IOException {
    try (InputStream in = new ByteArrayInputStream(TextEncoding.toUtf8(Files.readAllBytes(file)))) {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (Certificate certificate :
          CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        store.setCertificateEntry("authority " + store.size(), certificate);
      }
      if (store.size() == 0) {
        throw new CertificateException("it is empty");
      }
      TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(store);
      return trust.getTrustManagers();
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException(
          "AWS_CA_BUNDLE names " + file + ", which is not a readable file of certificates", e);
    }
  }

  private AwsCredentialsProvider credentials() throws IOException {
    return switch (settings.credentials()) {
      case S3Settings.AccessKey key ->
          StaticCredentialsProvider.create(
              key.token() == null
                  ? AwsBasicCredentials.create(key.id(), key.secret())
                  : AwsSessionCredentials.create(key.id(), key.secret(), key.token()));
      case S3Settings.WebIdentity identity -> webIdentityCredentials(identity);
      case S3Settings.Role.INSTANCE -> InstanceProfileCredentialsProvider.create();
      case S3Settings.Role.CONTAINER -> ContainerCredentialsProvider.builder().build();
    };
  }

  private AwsCredentialsProvider webIdentityCredentials(S3Settings.WebIdentity identity)
      throws IOException {
    StsClient sts =
        configure(StsClient.builder(), identity.endpoint(), "sts")
            .credentialsProvider(AnonymousCredentialsProvider.create())
            .build();
    opened.add(sts);
    return StsAssumeRoleWithWebIdentityCredentialsProvider.builder()
        .stsClient(sts)
        .refreshRequest(() ->
            AssumeRoleWithWebIdentityRequest.builder()
                .roleArn(identity.role())
                .roleSessionName(identity.session())
                .webIdentityToken(readToken(Path.of(identity.tokenFile())))
                .build())
        .build();
  }

  /** Called for each renewal, because the platform rotates the web identity token. */
  private static String readToken(Path file) {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1).strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    opened.forEach(SdkAutoCloseable::close);
  }
}
