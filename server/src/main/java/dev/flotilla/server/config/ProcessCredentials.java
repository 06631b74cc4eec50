package dev.flotilla.server.config;

import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.text.Failures;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.common.tls.Pem;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.ServerException.Reason;
import java.io.IOException;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;

/** Loads the TLS certificates or the secret that the cluster file configures for a process. */
public final class ProcessCredentials {
  /** The name of the operator's certificate, which the CLI uses. */
  public static final String ADMIN = "admin";

  public static final String BALANCER = "balancer";

  /** The name of the certificate of the process that takes backups. */
  public static final String BACKUP = "backup";

  public static final String NO_ADMIN_ADVICE =
      "A server has no admin key. Run this command on the machine where the certificates were created.";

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
   * Loads the credentials of a process such as {@code n1} or {@code balancer/b1}, or returns null
   * without TLS. Throws a {@link ServerException} if a file is missing or invalid.
   */
  public static @Nullable Credentials load(ClusterConfig config, String name) {
    ClusterConfig.Tls tls = config.security().tls();
    if (tls == null) {
      return null;
    }
    if (tls.crl() != null && Files.notExists(tls.crl())) {
      throw new ServerException(
          Reason.CONFIGURATION,
          "tls.crl: there is no file " + tls.crl() + ", so revoked certificates would be accepted.",
          "Correct the setting, or remove it if no certificate is revoked.");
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
          "The certificate of " + name + " cannot be used: " + Failures.describe(e) + ".",
          advice(config, tls, name, e),
          e);
    }
  }

  /** Returns the secret that takes the place of certificates, or null with TLS. */
  public static @Nullable ClusterSecret secret(ClusterConfig config) {
    if (config.security().tls() != null) {
      return null;
    }
    return config.security().secretFile() == null
        ? ClusterSecret.followOwn(config.secretFile())
        : ClusterSecret.follow(config.secretFile());
  }

  private static String advice(
      ClusterConfig config, ClusterConfig.Tls tls, String name, IOException failure) {
    Installation installation = Installations.of(config);
    boolean isServer =
        installation.usesSystemd()
            && Installation.CLUSTER_FILE
                .resolveSibling(ClusterConfig.Tls.DIRECTORY)
                .equals(tls.directory());
    if (isServer && name.equals(ADMIN)) {
      return Pem.isAccessDenied(failure) ? "Repeat the command with sudo." : NO_ADMIN_ADVICE;
    }
    if (!Pem.isAccessDenied(failure)) {
      return "Make it with flotilla cert create " + name + ", where ca.key is, and copy it here.";
    }
    if (isServer && !Failures.processUser().equals(Installation.SERVICE_USER)) {
      return "Repeat the command with sudo -u " + Installation.SERVICE_USER + ".";
    }
    return isServer
        ? "As root on this machine: chown %1$s %2$s/* && chgrp %1$s %2$s"
            .formatted(Installation.SERVICE_USER, ShellWords.quote(tls.directory()))
        : permissionDeniedAdvice();
  }

  /**
   * Returns the certificate for a command that only reads the cluster's status: the admin's, or
   * else that of a node whose key is on this machine.
   */
  public static String observer(ClusterConfig config) {
    ClusterConfig.Tls tls = config.security().tls();
    if (tls == null || Files.exists(tls.files(ADMIN).key())) {
      return ADMIN;
    }
    return config.nodes().stream()
        .map(ClusterConfig.Node::name)
        .filter(node -> Files.isReadable(tls.files(node).key()))
        .findFirst()
        .orElse(ADMIN);
  }

  /** Loads a named balancer's own certificate, or the shared one if only that exists. */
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
