package dev.flotilla.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.flotilla.common.net.CallAttributes;
import dev.flotilla.common.net.Network;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.ReplyBatch;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.raft.ClientChannel;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ClientServiceTest {
  /** A certificate for the identity {@code flotilla://c1/client/orders}. */
  private static final String CERTIFICATE =
      """
      -----BEGIN CERTIFICATE-----
      MIIBoDCCAUegAwIBAgIUXh9VGq8CK97PcLeP8CFXCCxFyKcwCgYIKoZIzj0EAwIw
      ETEPMA0GA1UEAwwGb3JkZXJzMCAXDTI2MTIyMDA0NTAwMFoYDzIxMjYxMTI2MDQ1
      MDAwWjARMQ8wDQYDVQQDDAZvcmRlcnMwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
      AAR9PxmjrItY3MT89sl6qzjfhqMM9GCACzKJaUmMqIFed/J1J9Mith5olQR3VQEb
      X+j+gEpKRGucV6EKAVZBgujMo3sweTAdBgNVHQ4EFgQUG8W6d84FCdODaGEpzhqj
      NgvWck4wHwYDVR0jBBgwFoAUG8W6d84FCdODaGEpzhqjNgvWck4wDwYDVR0TAQH/
      BAUwAwEB/zAmBgNVHREEHzAdhhtmbG90aWxsYTovL2MxL2NsaWVudC9vcmRlcnMw
      CgYIKoZIzj0EAwIDRwAwRAIgfsBBp5PL/eBH6cGWYoDT3hOOTiKSGWDRkYV1Jj8V
      54MCIFWT1wNWW73Ac85yeY1z/IHVDui4Gh+hTqEysRHa4USb
      -----END CERTIFICATE-----
      """;

  private static final int DATA = 1;
  private static final int META = 2;
  private static final int NOT_READY = 3;

  private static final ClusterLayout LAYOUT = ClusterLayout.newBuilder().setClusterId("c1").build();

  private static final CallRules RULES =
      new CallRules() {
        @Override
        public @Nullable String rejectionReason(Request request, int level, boolean privileged) {
          return privileged || request.getGroup() != META ? null : "not for programs";
        }

        @Override
        public @Nullable String retryReason(Request request) {
          return request.getGroup() == NOT_READY ? "not yet" : null;
        }
      };

  private final Network network = new Network(1);
  private final List<Request> submitted = new CopyOnWriteArrayList<>();
  private final List<Reply> replies = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    network.close();
  }

  @Test
  void aClientCertificateMaySendCommandsToDataGroupsButNotToMeta() throws Exception {
    send(program(), command(1, DATA), command(2, META), query(3, DATA));

    assertThat(submitted).extracting(Request::getId).containsExactly(1L, 3L);
    await().until(() -> !replies.isEmpty());
    assertThat(replies).extracting(Reply::getId).containsExactly(2L);
  }

  @Test
  void aPostponedRequestGetsAnErrorThatClientsRetry() {
    send(Attributes.EMPTY, command(1, NOT_READY), command(2, DATA), command(3, 0));

    assertThat(submitted).extracting(Request::getId).containsExactly(2L);
    await().until(() -> replies.size() == 2);
    assertThat(replies)
        .extracting(Reply::getError)
        .containsExactly(ErrorCode.ERROR_CODE_OVERLOADED, ErrorCode.ERROR_CODE_MALFORMED);
  }

  private Attributes program() throws Exception {
    Certificate certificate =
        CertificateFactory.getInstance("X.509")
            .generateCertificate(
                new ByteArrayInputStream(CERTIFICATE.getBytes(StandardCharsets.US_ASCII)));
    SSLSession session =
        (SSLSession)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {SSLSession.class},
                (_, _, _) -> new Certificate[] {certificate});
    return Attributes.newBuilder().set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session).build();
  }

  @Test
  void withoutCertificatesEverybodyIsTrusted() {
    send(Attributes.EMPTY, command(1, DATA), command(2, META));

    assertThat(submitted).extracting(Request::getId).containsExactly(1L, 2L);
  }

  private static Request command(long id, int group) {
    return Request.newBuilder().setId(id).setGroup(group).setCommand(ByteString.EMPTY).build();
  }

  private static Request query(long id, int group) {
    return Request.newBuilder().setId(id).setGroup(group).setQuery(ByteString.EMPTY).build();
  }

  /** Sends a batch as gRPC would. */
  @SuppressWarnings("unchecked") // the service's own method has these types
  private ClientService send(Attributes connection, Request... requests) {
    PassiveNode node =
        new PassiveNode() {
          @Override
          public void submit(ClientChannel channel, RequestBatch batch) {
            submitted.addAll(batch.getRequestsList());
          }
        };
    ClientService service =
        new ClientService(() -> LAYOUT, node, network, RULES, HealthSource.NONE);
    ServerCallHandler<RequestBatch, ReplyBatch> handler =
        (ServerCallHandler<RequestBatch, ReplyBatch>)
            service
                .bindService()
                .getMethod(ClientGrpc.getExchangeMethod().getFullMethodName())
                .getServerCallHandler();
    new CallAttributes()
        .interceptCall(new Exchange(connection), new Metadata(), handler)
        .onMessage(
            RequestBatch.newBuilder().setClusterId("c1").addAllRequests(List.of(requests)).build());
    return service;
  }

  private final class Exchange extends ServerCall<RequestBatch, ReplyBatch> {
    private final Attributes connection;

    Exchange(Attributes connection) {
      this.connection = connection;
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(ReplyBatch batch) {
      replies.addAll(batch.getRepliesList());
    }

    @Override
    public void close(Status status, Metadata trailers) {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public Attributes getAttributes() {
      return connection;
    }

    @Override
    public MethodDescriptor<RequestBatch, ReplyBatch> getMethodDescriptor() {
      return ClientGrpc.getExchangeMethod();
    }
  }
}
