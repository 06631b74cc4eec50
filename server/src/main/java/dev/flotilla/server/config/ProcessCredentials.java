package dev.flotilla.server.config;

import dev.flotilla.server.ServerException;
import dev.flotilla.server.ServerException.Reason;
import dev.flotilla.tls.Credentials;
import dev.flotilla.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;

/** Loads the TLS certificates that the cluster file configures for a process. */
public final class ProcessCredentials {
  /** The name of the operator's certificate, which the CLI uses. */
  public static final String ADMIN = "admin";

  public static final String BALANCER = "balancer";

  /** The name of the certificate of the process that takes backups. */
  public static final String BACKUP = "backup";

  static {
    // Disable session tickets: a resumed session skips the certificate check, so a revoked client
    // could reconnect. The JDK reads these properties once, before the first connection.
    System.setProperty("jdk.tls.server.newSessionTicketCount", "0");
    System.setProperty("jdk.tls.server.enableSessionTicketExtension", "false");
    // TLS 1.2 could change a connection's certificate after it has been checked.
    System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
  }

  private ProcessCredentials() {}

  /**
   * Loads the credentials, or returns null if the cluster does not use TLS.
   *
   * @param name the process's name, such as {@code n1} or {@code balancer/b1}
   * @throws ServerException if a file is missing or invalid
   */
  public static @Nullable Credentials load(ClusterConfig config, String name) {
    ClusterConfig.Tls tls = config.security().tls();
    if (tls == null) {
      return null;
    }
    try {
      Credentials credentials = Credentials.load(tls.files(name.replace('/', '-')));
      if (tls.minVersion() == ClusterConfig.TlsVersion.TLS_1_2) {
        credentials.allowTls12();
      }
      return credentials;
    } catch (IOException e) {
      throw new ServerException(
          Reason.CONFIGURATION,
          "The certificate of " + name + " cannot be used: " + e.getMessage() + ".",
          Pem.isAccessDenied(e)
              ? permissionDeniedAdvice()
              : "Make it with flotilla cert create "
                  + name
                  + ", where ca.key is, and copy it here.",
          e);
    }
  }

  /**
   * Loads a named balancer's own certificate, or the certificate that all balancers may share if
   * only that exists.
   */
  public static @Nullable Credentials loadBalancer(ClusterConfig config) {
    String name = config.balancer().name();
    ClusterConfig.Tls tls = config.security().tls();
    if (name == null || tls == null) {
      return load(config, BALANCER);
    }
    boolean onlyShared =
        !Files.exists(tls.files(BALANCER + "-" + name).certificate())
            && Files.exists(tls.files(BALANCER).certificate());
    return load(config, onlyShared ? BALANCER : BALANCER + "/" + name);
  }

  /** Returns the advice to show when file permissions prevent reading a certificate or key. */
  public static String permissionDeniedAdvice() {
    return "Keep the file, and let the user %s read it and its folder."
        .formatted(System.getProperty("user.name"));
  }
}
