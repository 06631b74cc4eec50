package dev.flotilla.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.tls.CertificateIdentity;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.control.v1.ControlGrpc;
import dev.flotilla.proto.load.v1.LoadBoardsGrpc;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class MethodAccessTest {
  private static final InetAddress HERE = address(10, 0, 0, 1);
  private static final InetAddress ELSEWHERE = address(10, 0, 0, 2);

  @Test
  void aRemoteCallerMayOnlyRead() {
    assertThat(answers(false, ELSEWHERE, AdminGrpc.getTransferLeadershipMethod()))
        .containsExactly(Status.Code.PERMISSION_DENIED);
    assertThat(answers(false, ELSEWHERE, AdminGrpc.getChangeMembersMethod()))
        .containsExactly(Status.Code.PERMISSION_DENIED);
    assertThat(answers(false, ELSEWHERE, AdminGrpc.getStatusMethod())).isEmpty();
  }

  @Test
  void aCallerThatIsOnThisMachineMayChangeTheNode() {
    for (InetAddress caller : List.of(HERE, InetAddress.getLoopbackAddress())) {
      assertThat(answers(false, caller, AdminGrpc.getTransferLeadershipMethod())).isEmpty();
    }
  }

  @Test
  void aTrustedNetworkIsAMatterOfConfiguration() {
    assertThat(answers(true, ELSEWHERE, AdminGrpc.getChangeMembersMethod())).isEmpty();
  }

  /**
   * With cert-manager, no pod has an operator's certificate, so the docs bootstrap the cluster from
   * a balancer's pod.
   */
  @Test
  void aBalancerCertificateMayBootstrapButAClientCertificateMayNot() {
    assertThat(MethodAccess.ROLES.get(AdminGrpc.getBootstrapMethod().getFullMethodName()))
        .contains(CertificateIdentity.Role.BALANCER)
        .doesNotContain(CertificateIdentity.Role.CLIENT);
  }

  @Test
  void onlyBalancersAndAdminsMayReadLoadBoards() {
    assertThat(MethodAccess.ROLES.get(LoadBoardsGrpc.getReadMethod().getFullMethodName()))
        .containsOnly(CertificateIdentity.Role.BALANCER, CertificateIdentity.Role.ADMIN);
  }

  @Test
  void onlyNodesSendCommandsOfTheControlPlane() {
    assertThat(MethodAccess.ROLES.get(ControlGrpc.getExchangeMethod().getFullMethodName()))
        .containsExactly(CertificateIdentity.Role.NODE);
  }

  @Test
  void anotherMachineMayAskForTheChangeThatTheControlPlaneHasOrdered() {
    CallRules firstGroup =
        new CallRules() {
          @Override
          public boolean hasPlannedChanges() {
            return true;
          }

          @Override
          public boolean isPlanned(ChangeMembersRequest change) {
            return change.getGroup() == 1;
          }
        };
    List<Status.Code> closed = new ArrayList<>();
    List<Integer> reached = new ArrayList<>();
    for (int group = 1; group <= 2; group++) {
      new MethodAccess("c1", false, firstGroup)
          .interceptCall(
              new Call<>(address(192, 0, 2, 77), AdminGrpc.getChangeMembersMethod(), closed),
              new Metadata(),
              (_, _) ->
                  new ServerCall.Listener<ChangeMembersRequest>() {
                    @Override
                    public void onMessage(ChangeMembersRequest change) {
                      reached.add(change.getGroup());
                    }
                  })
          .onMessage(ChangeMembersRequest.newBuilder().setGroup(group).build());
    }
    assertThat(reached).containsExactly(1);
    assertThat(closed).containsExactly(Status.Code.PERMISSION_DENIED);
  }

  /** How the call was closed; empty when it reached the service. */
  private static <Q, A> List<Status.Code> answers(
      boolean anywhere, InetAddress caller, MethodDescriptor<Q, A> method) {
    List<Status.Code> closed = new ArrayList<>();
    List<String> reached = new ArrayList<>();
    new MethodAccess("c1", anywhere, CallRules.NONE)
        .interceptCall(
            new Call<>(caller, method, closed),
            new Metadata(),
            (call, headers) -> {
              reached.add(call.getMethodDescriptor().getFullMethodName());
              return new ServerCall.Listener<Q>() {};
            });
    assertThat(reached).hasSize(closed.isEmpty() ? 1 : 0);
    return closed;
  }

  private static InetAddress address(int... bytes) {
    try {
      byte[] address = new byte[bytes.length];
      for (int i = 0; i < bytes.length; i++) {
        address[i] = (byte) bytes[i];
      }
      return InetAddress.getByAddress(address);
    } catch (java.net.UnknownHostException e) {
      throw new AssertionError(e);
    }
  }

  private static final class Call<Q, A> extends ServerCall<Q, A> {
    private final Attributes attributes;
    private final MethodDescriptor<Q, A> method;
    private final List<Status.Code> closed;

    Call(InetAddress caller, MethodDescriptor<Q, A> method, List<Status.Code> closed) {
      this.attributes =
          Attributes.newBuilder()
              .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, new InetSocketAddress(caller, 50_000))
              .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, new InetSocketAddress(HERE, 7_001))
              .build();
      this.method = method;
      this.closed = closed;
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(A message) {}

    @Override
    public void close(Status status, Metadata trailers) {
      closed.add(status.getCode());
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public Attributes getAttributes() {
      return attributes;
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
      return method;
    }
  }
}
