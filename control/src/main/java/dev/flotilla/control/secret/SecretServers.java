package dev.flotilla.control.secret;

import com.google.protobuf.ByteString;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.text.Failures;
import dev.flotilla.control.cluster.ClusterAdmin;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.proto.admin.v1.StatusRequest;
import io.grpc.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Asks a cluster's servers about the secret. The methods block, and take the nodes' addresses by
 * name.
 *
 * @param admin calls the nodes with {@code secret}
 * @param pause waits for a number of nanoseconds
 */
public record SecretServers(
    ClusterSecret secret, ClusterAdmin admin, LongSupplier nanoTime, LongConsumer pause) {
  /** Long enough for all servers to read a new file, and shorter than etcdctl's timeout. */
  private static final long PATIENCE_NANOS = Duration.ofSeconds(4).toNanos();

  private static final long PAUSE_NANOS = Duration.ofMillis(50).toNanos();
  private static final String MANUAL = " See docs/operate/security.md#without-tls";

  public SecretServers(ClusterSecret secret, ClusterAdmin admin) {
    this(secret, admin, System::nanoTime, LockSupport::parkNanos);
  }

  /** Creates this machine's secret if it has none, or throws a {@link SecretException}. */
  public void createSecret() {
    try {
      secret.createIfAbsent();
    } catch (IOException e) {
      throw new SecretException(
          ("Without TLS, access control needs the same secret on every server, and %s cannot be"
                      + " read or created here: %s. Create that file with the output of: openssl"
                      + " rand -hex 32, or name a copy with FLOTILLA_SECRET_FILE.")
                  .formatted(secret.file(), Failures.describe(e))
              + MANUAL);
    }
  }

  /** Throws a {@link SecretException} unless every server has this machine's secret. */
  public void requireEverywhere(Map<String, String> nodes) {
    createSecret();
    ByteString id = Objects.requireNonNull(secret.current()).id();
    SecretSurvey survey =
        await(nodes, each -> each.silentNodes().isEmpty() && each.serversWithout(id).isEmpty());
    if (!survey.serversWithout(id).isEmpty()) {
      throw new SecretException(
          ("Without TLS, access control needs the same secret on every server. Copy %s from this"
                      + " machine into the data directory of %s, for their user only. No restart is"
                      + " needed.")
                  .formatted(secret.file(), String.join(", ", survey.serversWithout(id)))
              + MANUAL);
    }
    if (!survey.silentNodes().isEmpty()) {
      throw new SecretException(
          ("Without TLS, every node must learn that access control is on, and there is no answer"
                  + " from %s. Start each node, or remove it from the cluster.")
              .formatted(String.join(", ", survey.silentNodes())));
    }
  }

  /** Waits until the nodes require the secret, or no longer do. Returns those that are late. */
  List<String> awaitRequired(Map<String, String> nodes, boolean required) {
    return await(nodes, each -> each.nodesNotAt(required).isEmpty()).nodesNotAt(required);
  }

  /** Returns whether a running balancer has access control by {@code balancer.access}. */
  public boolean anyBalancerHasAccessFile(Map<String, String> nodes) {
    return survey(nodes, PATIENCE_NANOS).anyBalancerHasAccessFile();
  }

  private SecretSurvey await(Map<String, String> nodes, Predicate<SecretSurvey> isDone) {
    long deadline = nanoTime.getAsLong() + PATIENCE_NANOS;
    while (true) {
      SecretSurvey survey = survey(nodes, PATIENCE_NANOS / 2);
      if (isDone.test(survey) || nanoTime.getAsLong() - deadline >= 0) {
        return survey;
      }
      pause.accept(PAUSE_NANOS);
    }
  }

  private SecretSurvey survey(Map<String, String> nodes, long timeoutNanos) {
    Deadline deadline = Deadline.after(timeoutNanos, TimeUnit.NANOSECONDS);
    Map<String, CompletableFuture<NodeAnswer>> calls = new TreeMap<>();
    nodes.forEach((name, address) ->
        calls.put(name, admin.status(address, StatusRequest.getDefaultInstance(), deadline)));
    SortedMap<String, NodeAnswer> answers = new TreeMap<>();
    calls.forEach((name, call) -> answers.put(name, call.join()));
    return new SecretSurvey(answers);
  }
}
