package dev.flotilla.launcher.connect;

import dev.flotilla.common.net.ConnectFailure;
import dev.flotilla.common.text.Failures;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.HostPort;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import javax.net.ssl.SSLException;

/** Explains why a command could not connect to a balancer. */
final class ConnectErrors {
  private ConnectErrors() {}

  static CommandFailure of(URI server, IOException failure) {
    ConnectFailure known = ConnectFailure.of(failure).orElse(null);
    if (known == null && failure instanceof ConnectException) {
      return CommandFailure.failed(
          "Nothing listens at " + server + ".", startAdvice(server), failure);
    }
    return CommandFailure.failed(
        "There is no %sconnection to %s: %s"
            .formatted(
                failure instanceof SSLException ? "encrypted " : "",
                server,
                known == null ? Failures.describe(failure) : "it " + known.text() + "."),
        "Nothing was sent." + (known == null ? "" : " " + advice(known)),
        failure);
  }

  static String startAdvice(URI server) {
    boolean isLocal =
        HostPort.parse(server.getHost() + ":1").filter(HostPort::isLoopback).isPresent();
    return isLocal
        ? "Start a cluster with: flotilla up (or say which cluster with --cluster)."
        : "Check the address. With the cluster file, flotilla status says how to start a balancer.";
  }

  static String advice(ConnectFailure failure) {
    return switch (failure) {
      case UNKNOWN_HOST -> "Look for a typing error, and for the name in /etc/hosts or DNS.";
      case EXPIRED, REVOKED, OWN_EXPIRED -> "See flotilla cert renew --help.";
      case NOT_YET_VALID -> "Check this machine's clock.";
      case WRONG_ADDRESS ->
          "Use an address that flotilla cert list shows, or see flotilla cert create --address.";
      case NO_TLS -> "Use http:// instead of https://.";
      case UNTRUSTED -> "To trust another authority: --ca FILE";
      case OWN_REJECTED -> "Check that it is valid, with flotilla cert list.";
    };
  }
}
