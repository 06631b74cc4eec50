package dev.flotilla.raft.transport;

import static dev.flotilla.common.tls.CertificateIdentity.Role.ADMIN;
import static dev.flotilla.common.tls.CertificateIdentity.Role.BACKUP;
import static dev.flotilla.common.tls.CertificateIdentity.Role.BALANCER;
import static dev.flotilla.common.tls.CertificateIdentity.Role.CLIENT;
import static dev.flotilla.common.tls.CertificateIdentity.Role.MONITOR;
import static dev.flotilla.common.tls.CertificateIdentity.Role.NODE;

import dev.flotilla.common.net.CallAttributes;
import dev.flotilla.common.net.LocalCaller;
import dev.flotilla.common.tls.CertificateIdentity;
import dev.flotilla.common.tls.CertificateIdentity.Role;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.client.v1.AuthenticationGrpc;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.control.v1.ControlGrpc;
import dev.flotilla.proto.health.v1.HeartbeatsGrpc;
import dev.flotilla.proto.load.v1.LoadBoardsGrpc;
import dev.flotilla.proto.raft.v1.PeerGrpc;
import dev.flotilla.proto.recovery.v1.RecoveryGrpc;
import dev.flotilla.proto.restore.v1.RestoreGrpc;
import dev.flotilla.proto.source.v1.BackupSourceGrpc;
import dev.flotilla.proto.source.v1.CutsGrpc;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes calls to a node. With TLS the caller's certificate determines its role, and methods
 * missing from the table are denied. Without TLS the {@link SecretCheck} decides, and only local
 * callers may change the node and its groups, unless the configuration trusts the network.
 */
final class MethodAccess implements ServerInterceptor {
  static final Map<String, Set<Role>> ROLES =
      Map.ofEntries(
          allow(PeerGrpc.getMessagesMethod(), NODE),
          allow(PeerGrpc.getBulkMethod(), NODE),
          allow(PeerGrpc.getPulsesMethod(), NODE),
          // Nodes are clients too: leaders record their groups' members in the metadata group.
          allow(ClientGrpc.getExchangeMethod(), NODE, BALANCER, ADMIN, CLIENT),
          // Control accepts privileged commands, such as the steps of a slot migration.
          allow(ControlGrpc.getExchangeMethod(), NODE),
          allow(HeartbeatsGrpc.getExchangeMethod(), NODE, BALANCER),
          allow(LoadBoardsGrpc.getPostMethod(), BALANCER),
          allow(LoadBoardsGrpc.getReadMethod(), BALANCER, ADMIN),
          allow(ClientGrpc.getLayoutMethod(), NODE, BALANCER, ADMIN, CLIENT, MONITOR, BACKUP),
          allow(
              AuthenticationGrpc.getChallengeMethod(),
              NODE,
              BALANCER,
              ADMIN,
              CLIENT,
              MONITOR,
              BACKUP),
          // The driver runs on a node, and needs to read the status and change members.
          allow(AdminGrpc.getStatusMethod(), NODE, BALANCER, ADMIN, CLIENT, MONITOR, BACKUP),
          allow(AdminGrpc.getRecordDeletionMethod(), NODE, BALANCER, ADMIN, CLIENT),
          allow(AdminGrpc.getRecordAccessRecoveryMethod(), NODE, BALANCER, ADMIN),
          allow(AdminGrpc.getTransferLeadershipMethod(), BALANCER, ADMIN),
          allow(AdminGrpc.getChangeMembersMethod(), NODE, BALANCER, ADMIN),
          allow(AdminGrpc.getRaiseFormatMethod(), BALANCER, ADMIN),
          allow(RestoreGrpc.getBeginMethod(), BALANCER, ADMIN),
          allow(RestoreGrpc.getWriteMethod(), BALANCER, ADMIN),
          allow(RestoreGrpc.getSealMethod(), BALANCER, ADMIN),
          allow(RestoreGrpc.getFoundMethod(), BALANCER, ADMIN),
          allow(RestoreGrpc.getDiscardMethod(), BALANCER, ADMIN),
          allow(RestoreGrpc.getListSeedsMethod(), BALANCER, ADMIN),
          allow(RecoveryGrpc.getInspectMethod(), BALANCER, ADMIN),
          allow(RecoveryGrpc.getReadSlotsMethod(), BALANCER, ADMIN),
          allow(RecoveryGrpc.getCopyReplicaMethod(), BALANCER, ADMIN),
          allow(RecoveryGrpc.getReadCopyMethod(), BALANCER, ADMIN),
          allow(RecoveryGrpc.getDropCopyMethod(), BALANCER, ADMIN),
          allow(RecoveryGrpc.getStopReplicaMethod(), BALANCER, ADMIN),
          allow(CutsGrpc.getHoldMethod(), NODE),
          allow(CutsGrpc.getReleaseMethod(), NODE),
          allow(BackupSourceGrpc.getTakeCutMethod(), BACKUP, ADMIN),
          allow(BackupSourceGrpc.getReadLogMethod(), BACKUP, ADMIN),
          allow(BackupSourceGrpc.getReadRecordMethod(), BACKUP, ADMIN),
          allow(BackupSourceGrpc.getUpdateRecordMethod(), BACKUP, ADMIN),
          // A balancer streams a checkpoint for etcd's snapshot call.
          allow(BackupSourceGrpc.getOpenCheckpointMethod(), BACKUP, ADMIN, BALANCER),
          allow(BackupSourceGrpc.getDigestCheckpointMethod(), BACKUP, ADMIN, BALANCER),
          allow(BackupSourceGrpc.getReadCheckpointMethod(), BACKUP, ADMIN, BALANCER),
          allow(BackupSourceGrpc.getKeepCheckpointMethod(), BACKUP, ADMIN, BALANCER),
          allow(BackupSourceGrpc.getCloseCheckpointMethod(), BACKUP, ADMIN, BALANCER),
          // On Kubernetes, operators call Bootstrap from a balancer's pod, with its certificate.
          allow(AdminGrpc.getBootstrapMethod(), BALANCER, ADMIN));

  /**
   * Methods restricted to local callers without TLS. Bootstrap is exempt, because it cannot replace
   * an existing group with an empty one. The call affects only nodes without data, and the group
   * that they create needs every voter's vote to elect its first leader. A voter that still has
   * data refuses its vote.
   */
  private static final Set<String> LOCAL_ONLY_METHODS =
      Set.of(
          RestoreGrpc.getBeginMethod().getFullMethodName(),
          RestoreGrpc.getWriteMethod().getFullMethodName(),
          RestoreGrpc.getSealMethod().getFullMethodName(),
          RestoreGrpc.getFoundMethod().getFullMethodName(),
          RestoreGrpc.getDiscardMethod().getFullMethodName(),
          RecoveryGrpc.getCopyReplicaMethod().getFullMethodName(),
          RecoveryGrpc.getReadCopyMethod().getFullMethodName(),
          RecoveryGrpc.getDropCopyMethod().getFullMethodName(),
          RecoveryGrpc.getStopReplicaMethod().getFullMethodName(),
          AdminGrpc.getRaiseFormatMethod().getFullMethodName(),
          AdminGrpc.getTransferLeadershipMethod().getFullMethodName(),
          AdminGrpc.getChangeMembersMethod().getFullMethodName());

  private static final Set<Role> CONFIGURING_ROLES = Set.of(NODE, BALANCER, ADMIN);

  private final String cluster;
  private final boolean adminFromAnywhere;
  private final CallRules rules;

  /**
   * Creates the interceptor. With {@code adminFromAnywhere}, callers without a certificate may
   * change the node and its groups from other machines.
   */
  MethodAccess(String cluster, boolean adminFromAnywhere, CallRules rules) {
    this.rules = rules;
    this.cluster = cluster;
    this.adminFromAnywhere = adminFromAnywhere;
  }

  private static Map.Entry<String, Set<Role>> allow(MethodDescriptor<?, ?> method, Role... roles) {
    return Map.entry(method.getFullMethodName(), Set.of(roles));
  }

  /** Returns the caller of the call that is starting on this thread, for the audit log. */
  static String caller() {
    Attributes call = CallAttributes.current();
    String address = String.valueOf(call.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    List<CertificateIdentity> identities = identities(call);
    return identities.isEmpty() ? address : identities.getFirst() + " " + address;
  }

  /** Names the caller without the port, so all connections of a program have one name. */
  static String callerWithoutPort() {
    Attributes call = CallAttributes.current();
    String host =
        call.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress remote
            ? remote.getHostString()
            : "unknown";
    List<CertificateIdentity> identities = identities(call);
    return identities.isEmpty() ? host : identities.getFirst() + "@" + host;
  }

  /** Returns the identities in the caller's certificate, or an empty list without TLS. */
  static List<CertificateIdentity> identities(Attributes call) {
    return CertificateIdentity.of(call.get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
  }

  /** Returns whether the peer's certificate identifies it as this node. Always true without TLS. */
  static boolean isNode(Attributes call, String cluster, int node) {
    return call.get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null
        || identities(call).contains(CertificateIdentity.node(cluster, node));
  }

  /**
   * Returns whether the caller may write to the metadata group. The {@code CLIENT} role may not,
   * because it could grant itself operator permissions. Always true without TLS.
   */
  static boolean mayConfigure(Attributes call, String cluster) {
    return call.get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null
        || hasRole(identities(call), cluster, CONFIGURING_ROLES);
  }

  private static boolean hasRole(
      List<CertificateIdentity> caller, String cluster, Set<Role> roles) {
    return caller.stream()
        .anyMatch(each -> each.cluster().equals(cluster) && roles.contains(each.role()));
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    String method = call.getMethodDescriptor().getFullMethodName();
    @Nullable SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    Optional<String> denial =
        session == null
            ? denialByAddress(method, call.getAttributes())
            : denialByRole(method, CertificateIdentity.of(session));
    if (denial.isEmpty()) {
      return next.startCall(call, headers);
    }
    Status denied = Status.PERMISSION_DENIED.withDescription(denial.get());
    boolean isChange = method.equals(AdminGrpc.getChangeMembersMethod().getFullMethodName());
    if (session == null && isChange && rules.hasPlannedChanges()) {
      return onlyIfPlanned(call, next.startCall(call, headers), denied);
    }
    call.close(denied, new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /**
   * Allows a membership change only if the control plane has planned it. Without certificates, a
   * driver on another machine can be recognized only by what it requests.
   */
  private <Q> ServerCall.Listener<Q> onlyIfPlanned(
      ServerCall<Q, ?> call, ServerCall.Listener<Q> service, Status denied) {
    return new ForwardingServerCallListener<>() {
      private ServerCall.Listener<Q> next = service;

      @Override
      protected ServerCall.Listener<Q> delegate() {
        return next;
      }

      @Override
      public void onMessage(Q message) {
        boolean planned = message instanceof ChangeMembersRequest change && rules.isPlanned(change);
        if (!planned && next.equals(service)) {
          next = new ServerCall.Listener<>() {};
          call.close(denied, new Metadata());
        }
        super.onMessage(message);
      }
    };
  }

  private Optional<String> denialByAddress(String method, Attributes call) {
    @Nullable SocketAddress remote = call.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    @Nullable SocketAddress local = call.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR);
    return LOCAL_ONLY_METHODS.contains(method)
            && !adminFromAnywhere
            && !LocalCaller.isLocal(remote, local)
        ? Optional.of(
            "this node accepts admin commands from its own machine only;"
                + " call from there, or set admin: any in its cluster file")
        : Optional.empty();
  }

  private Optional<String> denialByRole(String method, List<CertificateIdentity> caller) {
    Set<Role> roles = ROLES.getOrDefault(method, Set.of());
    if (hasRole(caller, cluster, roles)) {
      return Optional.empty();
    }
    return Optional.of(
        "%s of cluster %s is for %s; the certificate is of %s"
            .formatted(
                method,
                cluster,
                roles.isEmpty()
                    ? "nobody"
                    : roles.stream().map(Role::toString).sorted().collect(Collectors.joining(", ")),
                caller.isEmpty()
                    ? "nobody: it names no flotilla://CLUSTER/ROLE/NAME"
                    : caller.stream()
                        .map(CertificateIdentity::toString)
                        .collect(Collectors.joining(", "))));
  }
}
