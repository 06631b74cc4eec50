package dev.flotilla.backup.plugins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ArchiveException.Reason;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.format.Retries;
import dev.flotilla.backup.plugin.S3Settings;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.backup.storage.TargetException;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.raft.env.Clock;
import dev.flotilla.testing.MockS3;
import dev.flotilla.testing.MockS3.Answer;
import dev.flotilla.testing.MockS3.Mode;
import dev.flotilla.testing.MockS3.Service;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.exception.RetryableException;

/**
 * Tests the responses that vary between S3-compatible services, using a mock on loopback. Retry
 * delays are simulated.
 */
final class S3TargetTest {
  private static final byte[] CONTENT = {1, 2, 3};

  private final List<String> log = new ArrayList<>();
  private Duration waited = Duration.ZERO;
  private MockS3 s3;
  private ObjectStore store;

  @BeforeEach
  void start() throws IOException {
    s3 = new MockS3();
    store = open(s3.endpoint());
  }

  @AfterEach
  void stop() {
    s3.close();
  }

  private static S3Settings settings(URI endpoint) {
    S3Settings.Credentials login = new S3Settings.AccessKey("id", "secret", null);
    return new S3Settings(MockS3.BUCKET, "db/", "r", endpoint, true, login);
  }

  private ObjectStore open(URI endpoint) throws IOException {
    return open(settings(endpoint));
  }

  private ObjectStore open(S3Settings settings) throws IOException {
    Clock clock =
        new Clock() {
          @Override
          public long nanoTime() {
            return waited.toNanos();
          }

          @Override
          public long wallMillis() {
            return waited.toMillis();
          }
        };
    return new ObjectStore(
        S3Target.open(settings),
        null,
        new Retries(clock, pause -> waited = waited.plus(pause), log::add));
  }

  private void failNext(int count, Answer answer) {
    AtomicInteger left = new AtomicInteger(count);
    s3.fault = _ -> left.getAndDecrement() > 0 ? answer : null;
  }

  private static void assertFails(ThrowingCallable call, Reason reason, String... words) {
    assertThatThrownBy(call)
        .hasMessageContainingAll(words)
        .isInstanceOfSatisfying(
            ArchiveException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }

  @Test
  void serverErrorsThrottlingAndResetsAreRetried() throws IOException {
    List<Answer> answers =
        new ArrayList<>(
            List.of(
                Answer.INTERNAL,
                Answer.RESET,
                new Answer(400, "RequestTimeout", "Your socket connection was idle."),
                new Answer(502, "", "<html>Bad Gateway</html>"),
                new Answer(404, "", "404 page not found")));
    for (Service service : Service.values()) {
      answers.add(service.busy);
    }
    assertThat(store.directories()).isEmpty();
    for (Answer answer : answers) {
      failNext(4, answer);
      store.put("g/a", CONTENT);
    }
    failNext(4, Answer.CUT_OFF);
    assertThat(store.get("g/a")).isEqualTo(CONTENT);
    failNext(4, Answer.INTERNAL);
    assertThat(store.list("g/")).hasSize(1);
    failNext(4, Answer.INTERNAL);
    store.delete("g/a");
    assertThat(s3.objects).isEmpty();
  }

  /** The AWS SDK retries these error codes regardless of the HTTP status. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "ThrottlingException",
        "ThrottledException",
        "RequestThrottled",
        "RequestThrottledException",
        "TooManyRequestsException",
        "RequestLimitExceeded",
        "BandwidthLimitExceeded",
        "LimitExceededException",
        "PriorRequestNotComplete",
        "RequestTimeoutException",
        "InternalError"
      })
  void aTransientErrorWithStatus400IsRetried(String code) throws IOException {
    failNext(6, new Answer(400, code, "Try again."));
    store.put("g/a", CONTENT);
    failNext(6, new Answer(400, code, "Try again."));
    assertThat(store.get("g/a")).isEqualTo(CONTENT);
  }

  @Test
  void aRequestRateQuotaIsRetriedAndNotTreatedAsAFullBucket() throws IOException {
    failNext(2, new Answer(400, "ThrottlingException", "QuotaExceeded: requests per second."));
    store.put("g/a", CONTENT);
    assertThat(s3.objects).hasSize(1);
  }

  @Test
  void theSdksRetryableExceptionIsClassifiedAsTransient() {
    assertThat(S3Failures.of(RetryableException.create("The checksum differs."), true))
        .isInstanceOfSatisfying(
            TargetException.class,
            e -> assertThat(e.kind()).isEqualTo(TargetException.Kind.TRANSIENT));
  }

  @Test
  void aListingThatIsCutOffIsRepeated() throws IOException {
    store.put("g/a", CONTENT);
    failNext(2, Answer.CUT_OFF);
    assertThat(store.list("g/")).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"RequestTimeTooSkewed", "RequestExpired", "RequestInTheFuture"})
  void aClockSkewErrorIsRetriedAndThenReported(String code) throws IOException {
    failNext(1, new Answer(400, code, "Wrong time."));
    store.put("g/a", CONTENT);
    s3.fault = _ -> new Answer(400, code, "Wrong time.");
    assertFails(() -> store.put("g/a", CONTENT), Reason.UNAVAILABLE, "this machine's clock");
  }

  @Test
  void retriesLastFiveMinutesAndThenNameTheServicesCode() {
    s3.fault = _ -> Service.AMAZON.busy;
    assertFails(() -> store.put("g/a", CONTENT), Reason.UNAVAILABLE, "SlowDown", "attempts in 30");
    assertThat(waited).isBetween(Duration.ofMinutes(5), Duration.ofSeconds(310));
    assertThat(log).hasSizeBetween(5, 11).allMatch(line -> line.contains("SlowDown"));
  }

  @Test
  void aRetryEndsWithTheWritersLease() {
    s3.fault = _ -> Answer.INTERNAL;
    ObjectStore.LeaseCheck lease =
        () -> {
          if (waited.toSeconds() >= 1) {
            throw new SourceException(SourceException.Reason.LEASE_LOST, "lost");
          }
        };
    assertThatThrownBy(() -> store.delete("g/a", lease)).isInstanceOf(SourceException.class);
    assertThat(waited).isLessThan(Duration.ofSeconds(2));
  }

  @Test
  void aServerIsWaitedForOnlyIfItHasAnsweredBefore() throws IOException {
    assertThat(store.directories()).isEmpty();
    s3.close();
    assertThatThrownBy(open(s3.endpoint())::directories).hasMessageContaining("Connection refused");
    assertThat(waited).isLessThan(Duration.ofSeconds(1));
    assertThatThrownBy(store::directories).hasMessageContaining("Connection refused");
    assertThat(waited).isGreaterThan(Duration.ofMinutes(5));
  }

  @Test
  void aLongListingSurvivesAnErrorOnEveryPage() throws IOException {
    for (int i = 0; i < 5; i++) {
      s3.objects.put("db/g/" + i, CONTENT);
    }
    s3.pageSize = 1;
    AtomicInteger requests = new AtomicInteger();
    s3.fault = _ -> requests.incrementAndGet() % 2 == 0 ? Answer.INTERNAL : null;
    assertThat(store.list("g/")).hasSize(5);
  }

  @Test
  void absenceIsRecognizedHoweverItIsAnswered() throws IOException {
    s3.service = Service.GCS;
    s3.modes.add(Mode.HIDES_ABSENCE);
    s3.objects.put("db/g/ab", CONTENT);
    store.delete("g/a");
    assertFails(() -> store.get("g/a"), Reason.MISSING, "is missing");
  }

  @Test
  void aPolicyThatDemandsServerSideEncryptionCanBeMet() throws IOException {
    s3.fault =
        request ->
            request.action().equals("PUT")
                    && !request.headers().containsKey("x-amz-server-side-encryption")
                ? Answer.DENIED
                : null;
    assertFails(() -> store.put("g/a", CONTENT), Reason.UNAVAILABLE, "s3:PutObject", "--s3-sse");

    var kms = new S3Settings.ServerSideEncryption("aws:kms", "alias/backups");
    ObjectStore asking = open(settings(s3.endpoint()).withSse(kms).withPrefix("other/"));
    asking.put("g/a", CONTENT);
    var headers = s3.requests.getLast().headers();
    assertThat(headers.getFirst("x-amz-server-side-encryption")).isEqualTo("aws:kms");
    assertThat(headers.getFirst("x-amz-server-side-encryption-aws-kms-key-id"))
        .isEqualTo("alias/backups");
    assertThat(asking.get("g/a")).isEqualTo(CONTENT);
  }

  @Test
  void aMissingEncryptionHeaderErrorSuggestsTheSseOption() {
    s3.fault = _ -> new Answer(400, "InvalidArgument", "requires x-amz-server-side-encryption");
    assertFails(() -> store.put("g/a", CONTENT), Reason.UNAVAILABLE, "InvalidArgument", "--s3-sse");
  }

  @Test
  void aKmsAccessDenialNamesTheKmsPermission() throws IOException {
    store.put("g/a", CONTENT);
    Answer denied =
        new Answer(403, "AccessDenied", "User is not authorized to perform: kms:Decrypt");
    s3.fault = request -> request.action().equals("LIST") ? null : denied;
    assertFails(() -> store.get("g/a"), Reason.UNAVAILABLE, "kms:GenerateDataKey");
    assertFails(() -> store.put("g/b", CONTENT), Reason.UNAVAILABLE, "kms:GenerateDataKey");
  }

  @Test
  void badCredentialsAndAMissingBucketSayWhatToDo() {
    s3.fault = _ -> new Answer(400, "ExpiredToken", "The provided token has expired.");
    assertFails(
        () -> store.put("g/a", CONTENT),
        Reason.UNAVAILABLE,
        "ExpiredToken",
        "AWS_SESSION_TOKEN",
        "--s3-credentials");
    s3.fault = _ -> new Answer(400, "InvalidToken", "The provided token is malformed.");
    assertFails(store::directories, Reason.UNAVAILABLE, "AWS_SESSION_TOKEN");
    s3.fault = _ -> new Answer(403, "InvalidAccessKeyId", "No such key id.");
    assertFails(store::directories, Reason.UNAVAILABLE, "AWS_ACCESS_KEY_ID", "--s3-endpoint");
    s3.fault = _ -> new Answer(403, "SignatureDoesNotMatch", "Check your key.");
    assertFails(store::directories, Reason.UNAVAILABLE, "AWS_SECRET_ACCESS_KEY");
    s3.fault = _ -> new Answer(404, "NoSuchBucket", "The specified bucket does not exist");
    assertFails(store::directories, Reason.UNAVAILABLE, "Create the bucket");
    assertThat(waited).isZero();
  }

  @Test
  void aMissingRightIsNamedAtOnce() throws IOException {
    store.put("g/a", CONTENT);
    s3.fault = request -> request.action().equals("LIST") ? null : Answer.DENIED;
    assertFails(() -> store.get("g/a"), Reason.UNAVAILABLE, "AccessDenied", "s3:GetObject");
    assertFails(() -> store.put("g/b", CONTENT), Reason.UNAVAILABLE, "s3:PutObject");
    assertFails(() -> store.delete("g/a"), Reason.PROTECTED, "s3:DeleteObject");
    s3.fault = _ -> Answer.DENIED;
    assertFails(() -> store.get("g/b"), Reason.UNAVAILABLE, "s3:ListBucket");
    s3.fault = _ -> new Answer(403, "InvalidAccessKeyId", "No such key id.");
    assertFails(() -> store.delete("g/a"), Reason.UNAVAILABLE, "InvalidAccessKeyId");
    assertThat(waited).isZero();
  }

  @Test
  void eachServicesRefusalToChangeAnObjectIsRecognized() throws IOException {
    s3.modes.addAll(List.of(Mode.WRITE_ONCE, Mode.OBJECT_LOCK));
    for (Service service : Service.values()) {
      s3.service = service;
      String name = "g/" + service;
      failNext(1, Answer.CUT_OFF);
      store.put(name, CONTENT);
      assertFails(() -> store.put(name, new byte[1]), Reason.PROTECTED, service.locked.code());
      assertFails(() -> store.delete(name), Reason.PROTECTED, service.locked.code());
    }
  }

  @Test
  void aPolicyThatDemandsConditionalPutsGetsThem() throws IOException {
    s3.modes.add(Mode.CONDITIONAL_PUTS);
    store.put("g/a", CONTENT);
    store.put("g/b", CONTENT);
    assertThat(s3.keysOf("PUT")).containsExactly("db/g/a", "db/g/a", "db/g/b");
    assertFails(() -> store.put("g/a", new byte[1]), Reason.PROTECTED, "AccessDenied");
    s3.modes.clear();
    store.put("g/a", new byte[1]);
  }

  @Test
  void anArchivedObjectIsMarkedAndItsClassIsNamed() throws IOException {
    for (String name : List.of("DEEP_ARCHIVE", "GLACIER", "GLACIER_IR", "INTELLIGENT_TIERING")) {
      store.put("g/" + name, CONTENT);
      s3.classes.put("db/g/" + name, name);
    }
    s3.thawed.add("db/g/GLACIER");
    assertThat(store.list("g/"))
        .map(object -> object.archiveClass() + " " + object.isInColdStorage())
        .containsExactly(
            "DEEP_ARCHIVE true", "GLACIER false", " false", "INTELLIGENT_TIERING true");
    assertFails(
        () -> store.get("g/DEEP_ARCHIVE"),
        Reason.ARCHIVED,
        "InvalidObjectState",
        "class DEEP_ARCHIVE");
  }

  @Test
  void aBucketAtItsQuotaIsFull() {
    for (Answer answer :
        List.of(
            new Answer(507, "XMinioStorageFull", "The minimum free drive threshold is reached."),
            new Answer(403, "QuotaExceeded", ""),
            new Answer(403, "AccessDenied", "Cannot upload files, storage cap exceeded."))) {
      s3.fault = _ -> answer;
      assertThatThrownBy(() -> store.put("g/a", CONTENT))
          .isInstanceOfSatisfying(ArchiveException.class, e -> assertThat(e.isFull()).isTrue());
    }
  }

  @Test
  void aWebPageIsNotTakenForAnEmptyBucket() {
    s3.fault = _ -> new Answer(200, "", "<html><body>Sign in</body></html>");
    assertThatThrownBy(store::directories).hasMessageContaining("web page");
  }

  @Test
  void foldersMarkersAndOtherProgramsFilesAreNotListed() throws IOException {
    for (String key :
        List.of("", "g/", "g/log_$folder$", "g/.DS_Store", "g/@eaDir/a", "/x", "g/a")) {
      s3.objects.put("db/" + key, new byte[0]);
    }
    assertThat(store.list("")).map(Target.ObjectInfo::name).containsExactly("g/a");
    assertThat(store.directories()).containsExactly("g");
  }

  @Test
  void canonicalLocationIncludesTheEndpoint() {
    assertThat(store.canonicalLocation()).isEqualTo("s3://acme/db at " + s3.endpoint());
  }
}
