package dev.flotilla.backup.plugins;

import dev.flotilla.backup.plugin.S3Settings;
import dev.flotilla.backup.storage.IgnoredFiles;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.backup.storage.TargetException;
import dev.flotilla.backup.storage.TargetException.Kind;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.OptionalObjectAttributes;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/** A {@link Target} under a prefix of a bucket. Uses only what every S3 server supports. */
final class S3Target implements Target {
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
  private static final int MAX_PAGE_ATTEMPTS = 4;

  /** The minimum age at which Intelligent-Tiering moves an object to an archive tier. */
  private static final Duration MIN_ARCHIVE_TIER_AGE = Duration.ofDays(90);

  private final S3Clients clients;
  private final S3Client client;
  private final S3Settings settings;

  /** Whether the server has ever responded, which rules out a wrong address. */
  private volatile boolean hasResponded;

  /** Whether the last put needed {@code If-None-Match}, as a bucket policy can require. */
  private volatile boolean needsConditionalPut;

  private S3Target(S3Clients clients, S3Settings settings) {
    this.clients = clients;
    this.settings = settings;
    client = clients.s3();
  }

  static S3Target open(S3Settings settings) throws IOException {
    return open(settings, READ_TIMEOUT);
  }

  static S3Target open(S3Settings settings, Duration readTimeout) throws IOException {
    try {
      return new S3Target(new S3Clients(settings, readTimeout), settings);
    } catch (SdkException | IllegalArgumentException e) {
      throw S3Failures.of(e, /* hasResponded= */ false);
    }
  }

  /** Uploads an object. Fails with {@code PROTECTED} if the bucket forbids replacing it. */
  @Override
  public void put(String name, byte[] content) throws IOException {
    var _ =
        call(() -> {
          boolean triedConditional = needsConditionalPut;
          Optional<S3Exception> refusal = tryPut(name, content, triedConditional);
          if (refusal.isEmpty()) {
            return true;
          }
          S3Exception e = refusal.get();
          if (triedConditional ? e.statusCode() == 412 : S3Failures.isDenied(e)) {
            Optional<S3Exception> secondRefusal = tryPut(name, content, !triedConditional);
            if (secondRefusal.isEmpty()) {
              needsConditionalPut = !triedConditional;
              return true;
            }
            e = triedConditional ? secondRefusal.get() : e;
          }
          if (S3Failures.isLocked(e) || has(name)) {
            throw new TargetException(
                Kind.PROTECTED, S3Failures.describe(e) + ". The object may not be replaced", e);
          }
          throw new IOException(missingPermissionMessage(e, "s3:PutObject") + sseAdvice(), e);
        });
  }

  /**
   * Returns a hint about server-side encryption for a denied put. The response does not distinguish
   * a missing permission from a policy that requires an encryption header.
   */
  private String sseAdvice() {
    return settings.sse() == null
        ? ". If a policy demands server-side encryption, ask for it with --s3-sse"
        : ". A policy may also demand another --s3-sse or --s3-sse-kms-key";
  }

  /**
   * Uploads an object. Returns the error if a permission or a bucket rule forbids the put, or if
   * the server does not implement conditional puts.
   */
  private Optional<S3Exception> tryPut(String name, byte[] content, boolean onlyIfAbsent) {
    S3Settings.ServerSideEncryption sse = settings.sse();
    try {
      client.putObject(
          request ->
              request
                  .bucket(settings.bucket())
                  .key(key(name))
                  .contentMD5(md5(content))
                  .serverSideEncryption(sse == null ? null : sse.algorithm())
                  .ssekmsKeyId(sse == null ? null : sse.kmsKey())
                  .ifNoneMatch(onlyIfAbsent ? "*" : null),
          RequestBody.fromContentProvider(
              () -> new ByteArrayInputStream(content), content.length, "application/octet-stream"));
      return Optional.empty();
    } catch (S3Exception e) {
      if (S3Failures.isDenied(e)
          || S3Failures.isLocked(e)
          || (onlyIfAbsent && e.statusCode() == 501)) {
        return Optional.of(e);
      }
      throw e;
    }
  }

  /** Returns the {@code Content-MD5}, which reveals corruption and is required by Object Lock. */
  private static String md5(byte[] content) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has MD5", e);
    }
  }

  private static String missingPermissionMessage(S3Exception denial, String permission) {
    return S3Failures.describe(denial)
        + (S3Failures.concernsKms(denial)
            ? ". This needs the rights kms:GenerateDataKey and kms:Decrypt for the key, besides "
            : ". This needs the right ")
        + permission;
  }

  @Override
  public Optional<byte[]> get(String name) throws IOException {
    return call(() -> {
      try {
        return Optional.of(
            client.getObject(
                request -> request.bucket(settings.bucket()).key(key(name)),
                (response, body) -> read(name, response.contentLength(), body)));
      } catch (S3Exception e) {
        if (S3Failures.code(e).equals("InvalidObjectState")) {
          throw archivedException(name, e);
        }
        // With a list permission limited to a prefix, S3 reports a missing object as denied.
        if (isNotFound(name, e) || (S3Failures.isDenied(e) && findInListing(name).isEmpty())) {
          return Optional.empty();
        }
        if (S3Failures.isDenied(e)) {
          throw new IOException(missingPermissionMessage(e, "s3:GetObject"), e);
        }
        throw e;
      }
    });
  }

  /** Confirms a 404 without {@code NoSuchKey} by a listing, as it may come from a proxy. */
  private boolean isNotFound(String name, S3Exception e) throws IOException {
    String code = S3Failures.code(e);
    return e.statusCode() == 404
        && (code.equals("NoSuchKey")
            || (!code.equals("NoSuchBucket") && findInListing(name).isEmpty()));
  }

  private TargetException archivedException(String name, S3Exception e) throws IOException {
    return new TargetException(
        Kind.ARCHIVED,
        "%s. It is in the storage class %s, so have the service restore it first"
            .formatted(
                S3Failures.describe(e),
                findInListing(name).map(S3Object::storageClassAsString).orElse("of an archive")),
        e);
  }

  /** Reports a truncated body as a connection failure, not as a damaged object. */
  private static byte[] read(String name, @Nullable Long length, InputStream body)
      throws IOException {
    if (length == null || length > MAX_OBJECT_BYTES) {
      throw new IllegalArgumentException(
          name + " has no size, or is larger than any object of a backup");
    }
    byte[] content = new byte[length.intValue()];
    if (body.readNBytes(content, 0, content.length) < content.length) {
      throw new IOException("the answer has ended early");
    }
    return content;
  }

  /**
   * Checks for the object with a HEAD request, and with a listing if that fails. A listing costs
   * ten times as much, but HEAD errors carry no error code.
   */
  @Override
  public boolean has(String name) throws IOException {
    return call(() -> {
      try {
        var _ = head(key(name));
        return true;
      } catch (S3Exception _) {
        return findInListing(name).isPresent();
      }
    });
  }

  private HeadObjectResponse head(String key) {
    return client.headObject(request -> request.bucket(settings.bucket()).key(key));
  }

  private Optional<S3Object> findInListing(String name) throws IOException {
    return fetchPage(request -> request.prefix(key(name)).maxKeys(1)).contents().stream()
        .filter(object -> object.key().equals(key(name)))
        .findFirst();
  }

  @Override
  public List<ObjectInfo> list(String prefix) throws IOException {
    List<ObjectInfo> objects = listObjects(request -> request.prefix(key(prefix)));
    if (objects.stream().noneMatch(ObjectInfo::isInColdStorage)) {
      return objects;
    }
    try {
      return listObjects(request ->
          request
              .prefix(key(prefix))
              .optionalObjectAttributes(OptionalObjectAttributes.RESTORE_STATUS));
    } catch (IOException e) {
      if (e instanceof TargetException) {
        throw e;
      }
      return objects; // few services support RESTORE_STATUS
    }
  }

  private List<ObjectInfo> listObjects(Consumer<ListObjectsV2Request.Builder> query)
      throws IOException {
    List<ObjectInfo> objects = new ArrayList<>();
    for (ListObjectsV2Response page : fetchPages(query)) {
      for (S3Object object : page.contents()) {
        String name = name(object.key());
        // Skip the entries that file managers and S3 browsers add.
        if (!object.key().endsWith("/") && !IgnoredFiles.matches(name)) {
          boolean temporarilyRestored =
              object.restoreStatus() != null
                  && Boolean.FALSE.equals(object.restoreStatus().isRestoreInProgress());
          objects.add(
              new ObjectInfo(name, object.size(), archiveClass(object), temporarilyRestored));
        }
      }
    }
    objects.sort(Comparator.comparing(ObjectInfo::name));
    return objects;
  }

  private String archiveClass(S3Object object) throws IOException {
    String name = String.valueOf(object.storageClassAsString());
    boolean archived =
        switch (name) {
          case "GLACIER", "DEEP_ARCHIVE" -> true;
          case "INTELLIGENT_TIERING" ->
              object.lastModified() != null
                  && object.lastModified().plus(MIN_ARCHIVE_TIER_AGE).isBefore(Instant.now())
                  && call(() -> isInArchiveTier(object.key()));
          default -> false;
        };
    return archived ? name : "";
  }

  private boolean isInArchiveTier(String key) {
    try {
      return head(key).archiveStatusAsString() != null;
    } catch (S3Exception e) {
      if (e.statusCode() == 403 || e.statusCode() == 404) {
        return false; // the object was deleted after the listing
      }
      throw e;
    }
  }

  @Override
  public List<String> directories() throws IOException {
    return fetchPages(request -> request.prefix(settings.prefix()).delimiter("/")).stream()
        .flatMap(page -> page.commonPrefixes().stream())
        .map(prefix -> name(prefix.prefix()))
        .filter(name -> !name.isEmpty() && !IgnoredFiles.matches(name))
        .map(name -> name.replace("/", ""))
        .sorted()
        .toList();
  }

  private List<ListObjectsV2Response> fetchPages(Consumer<ListObjectsV2Request.Builder> query)
      throws IOException {
    List<ListObjectsV2Response> pages = new ArrayList<>(List.of(fetchPage(query)));
    Set<String> tokens = new HashSet<>();
    while (Boolean.TRUE.equals(pages.getLast().isTruncated())) {
      String token = pages.getLast().nextContinuationToken();
      if (token == null || !tokens.add(token)) {
        throw new IOException("the server does not continue a long listing (ListObjectsV2)");
      }
      pages.add(fetchPageWithRetries(query.andThen(request -> request.continuationToken(token))));
    }
    return pages;
  }

  /** If every error restarted the listing, a long listing would never finish. */
  private ListObjectsV2Response fetchPageWithRetries(Consumer<ListObjectsV2Request.Builder> query)
      throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return fetchPage(query);
      } catch (TargetException e) {
        if (attempt == MAX_PAGE_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private ListObjectsV2Response fetchPage(Consumer<ListObjectsV2Request.Builder> query)
      throws IOException {
    return call(() -> {
      ListObjectsV2Response page;
      try {
        page = client.listObjectsV2(query.andThen(request -> request.bucket(settings.bucket())));
      } catch (S3Exception e) {
        if (S3Failures.isDenied(e)) {
          throw new IOException(
              missingPermissionMessage(e, "s3:ListBucket for the prefix " + key("*")), e);
        }
        if (S3Failures.code(e).equals("NoSuchKey")) {
          throw new IOException(
              S3Failures.describe(e) + ". The endpoint must not name a bucket", e);
        }
        throw e;
      }
      String type = page.sdkHttpResponse().firstMatchingHeader("Content-Type").orElse("");
      if (page.name() == null && type.startsWith("text/html")) {
        throw new IOException("the endpoint answers with a web page, not as an S3 server");
      }
      if (settings.endpoint() != null
          && !settings.endpoint().getPath().isEmpty()
          && page.name() != null
          && !page.name().equals(settings.bucket())) {
        throw new IOException(
            "the endpoint's path names the bucket " + page.name() + ". Leave it out");
      }
      return page;
    });
  }

  @Override
  public void delete(String name) throws IOException {
    var _ =
        call(() -> {
          try {
            client.deleteObject(request -> request.bucket(settings.bucket()).key(key(name)));
          } catch (S3Exception e) {
            if (S3Failures.isLocked(e)) {
              throw new TargetException(Kind.PROTECTED, S3Failures.describe(e), e);
            }
            if (S3Failures.isDenied(e)) {
              throw new TargetException(
                  Kind.PROTECTED, missingPermissionMessage(e, "s3:DeleteObject"), e);
            }
            if (!isNotFound(name, e)) {
              throw e;
            }
          }
          return true;
        });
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
  public String canonicalLocation() {
    return location() + (settings.endpoint() == null ? "" : " at " + settings.endpoint());
  }

  @Override
  public void close() {
    clients.close();
  }

  private interface Call<R> {
    R run() throws IOException;
  }

  private <R> R call(Call<R> request) throws IOException {
    try {
      R result = request.run();
      hasResponded = true;
      return result;
    } catch (SdkException | UncheckedIOException | IllegalArgumentException e) {
      throw S3Failures.of(e, hasResponded);
    }
  }
}
