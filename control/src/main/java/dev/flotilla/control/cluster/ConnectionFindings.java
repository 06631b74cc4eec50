package dev.flotilla.control.cluster;

import dev.flotilla.common.net.ConnectFailure;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.Finding.Runbook;
import dev.flotilla.control.cluster.Installation.Remedy;
import java.util.List;
import java.util.Optional;

/** Explains why a node or balancer that may be running cannot be reached. */
final class ConnectionFindings {
  private final Installation installation;

  ConnectionFindings(Installation installation) {
    this.installation = installation;
  }

  /** Returns why the node cannot be reached, unless starting it is the remedy. */
  Optional<ConnectFailure> failureOf(ClusterView.Node node) {
    return node.connectFailure().filter(installation::isNoSignOfAStop);
  }

  Finding of(String process, List<String> groups, ConnectFailure failure) {
    Remedy remedy = remedy(failure);
    return new Finding(
        Severity.WARN,
        groups,
        List.of(process),
        Phrase.of("{it|each} ").then(failure.text()),
        Phrase.plain(remedy.text()),
        remedy.commands(),
        failure == ConnectFailure.UNKNOWN_HOST ? Runbook.NODE_DOWN : Runbook.CERTIFICATE,
        0);
  }

  Remedy remedy(ConnectFailure failure) {
    return switch (failure) {
      case EXPIRED, OWN_EXPIRED, REVOKED, WRONG_ADDRESS -> installation.renewCertificates();
      case UNKNOWN_HOST -> advice("check the name in DNS or /etc/hosts, here and on all machines");
      case NOT_YET_VALID ->
          advice("check the clocks of this machine and of the one that issued the certificate");
      case NO_TLS -> advice("use the same setting tls in the cluster files here and there");
      case UNTRUSTED -> advice("compare ca.crt and the cluster's name here and there");
      case OWN_REJECTED ->
          advice("check that it is not revoked, and compare ca.crt and the clocks here and there");
    };
  }

  private static Remedy advice(String text) {
    return new Remedy(text, List.of());
  }
}
