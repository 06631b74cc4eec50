package dev.flotilla.launcher.certs;

import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Creates the token of the user {@code root} at the first start of {@code flotilla up --secure}.
 * From then on, every request needs a token or a certificate. The cluster stores only the hash; the
 * token goes to a file that only its owner can read.
 */
public final class RootToken {
  /** How long to keep trying. The metadata group may elect its leader later than the others. */
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static final long POLL_MILLIS = 100;

  private RootToken() {}

  /**
   * Enables access control and writes the token file. Does nothing if the file exists, even if
   * access control was disabled later.
   *
   * @return a warning if the token could not be created
   */
  public static Optional<String> createIfMissing(ClusterConfig config)
      throws IOException, InterruptedException {
    ClusterConfig.Tls tls = config.security().tls();
    if (tls == null || !isMissing(config)) {
      return Optional.empty();
    }
    try (Credentials operator = Credentials.load(tls.files(ProcessCredentials.ADMIN))) {
      HttpApi balancer =
          new HttpApi(
              URI.create(config.scheme() + config.balancer().advertise()),
              TIMEOUT,
              operator.sslContext());
      Attempt last =
          Poller.SYSTEM.poll(
              () -> enableAccessControl(balancer),
              attempt -> !attempt.token.isEmpty(),
              TIMEOUT,
              POLL_MILLIS);
      if (last.token.isEmpty()) {
        return Optional.of(warning(last.problem));
      }
      new CertificateDirectory(tls.directory())
          .write(ProcessFile.ROOT_TOKEN, last.token + "\n", /* secret= */ true);
      return Optional.empty();
    }
  }

  /**
   * Waits for the token file, which a background {@code flotilla up} process creates as soon as the
   * cluster is available.
   *
   * @return a warning if the file does not appear in time
   */
  public static Optional<String> await(ClusterConfig config, Poller poller)
      throws InterruptedException {
    return poller.until(() -> !isMissing(config), TIMEOUT.multipliedBy(3), POLL_MILLIS)
        ? Optional.empty()
        : Optional.of(warning("see flotilla logs up"));
  }

  private static boolean isMissing(ClusterConfig config) {
    ClusterConfig.Tls tls = config.security().tls();
    return tls != null
        // If an access file is configured, the users come from that file.
        && config.balancer().access() == null
        && !Files.exists(tls.directory().resolve(ProcessFile.ROOT_TOKEN));
  }

  private static String warning(String problem) {
    return "warning: no token was created, so clients need certificates: "
        + problem
        + ". To make one: flotilla access recover";
  }

  private record Attempt(String token, String problem) {}

  private static Attempt enableAccessControl(HttpApi balancer) {
    try {
      HttpApi.Response reply = balancer.post("/api/access", Map.of("action", "enable"));
      if (reply.status() == 200 && !reply.document().hasNonNull("token")) {
        // Access was enabled before, but that token never reached its file.
        reply =
            balancer.post("/api/access", Map.of("action", "add-token", "user", AccessRules.ROOT));
      }
      return new Attempt(reply.document().path("token").asString(""), reply.detail());
    } catch (CommandFailure e) {
      return new Attempt("", e.text());
    }
  }
}
