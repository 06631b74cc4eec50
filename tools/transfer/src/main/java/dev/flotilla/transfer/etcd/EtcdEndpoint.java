package dev.flotilla.transfer.etcd;

import dev.flotilla.proto.etcd.v3.AuthGrpc;
import dev.flotilla.proto.etcd.v3.AuthenticateRequest;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import dev.flotilla.transfer.TransferException;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.ssl.SslContext;
import java.net.URI;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a store with etcd's API, which authenticates as needed. Once the store has
 * responded, calls are retried while it restarts or has no leader, so that must be safe.
 */
public final class EtcdEndpoint implements AutoCloseable {
  /** A limit that exceeds etcd's largest value, but fits the heap of a command-line tool. */
  private static final int MAX_MESSAGE_BYTES = 16 << 20;

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration MAX_OUTAGE = Duration.ofMinutes(5);
  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  private static final ClientInterceptor DEADLINE_INTERCEPTOR =
      new ClientInterceptor() {
        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(
            MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
          return next.newCall(method, options.withDeadlineAfter(CALL_TIMEOUT));
        }
      };

  public interface Call<T> {
    T invoke(Channel channel) throws StatusException;
  }

  private final URI url;
  private final ManagedChannel channel;
  private final Consumer<String> log;
  private @Nullable AuthenticateRequest password;
  private @Nullable String token;
  private @Nullable ResponseHeader latestHeader;
  private boolean hasResponded;

  /** Creates a connection. For https, a null {@code tls} trusts the system's authorities. */
  public EtcdEndpoint(URI url, @Nullable SslContext tls, Consumer<String> log) {
    if (url.getPort() < 0) {
      throw TransferException.usage(url + " has no port.", "Add it, as in http://host:2379.");
    }
    this.url = url;
    this.log = log;
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(url.getHost(), url.getPort())
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            .keepAliveTime(CALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    if (!usesTls(url)) {
      builder.usePlaintext();
    } else if (tls != null) {
      builder.sslContext(tls);
    }
    this.channel = builder.build();
  }

  public static boolean usesTls(URI url) {
    return "https".equals(url.getScheme());
  }

  public void usePassword(String user, String secret) {
    password = AuthenticateRequest.newBuilder().setName(user).setPassword(secret).build();
  }

  public void useToken(@Nullable String authToken) {
    token = authToken;
  }

  /** Returns a channel for streaming calls, which have no deadline and fail without a leader. */
  public Channel channel() {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    if (token != null) {
      headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    }
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /**
   * Reads a range. Fails if the store has been replaced or rolled back since its previous response,
   * because it may then lack keys.
   */
  public RangeResponse range(RangeRequest.Builder range)
      throws CopyException, InterruptedException {
    RangeResponse response = call(to -> KVGrpc.newBlockingV2Stub(to).range(range.build()));
    ResponseHeader header = response.getHeader();
    if (latestHeader != null
        && (header.getClusterId() != latestHeader.getClusterId()
            || header.getRevision() < latestHeader.getRevision())) {
      throw new CopyException(url + " is now another store, or was restored from a backup");
    }
    latestHeader = header;
    return response;
  }

  public <T> T call(Call<T> call) throws CopyException, InterruptedException {
    long startNanos = System.nanoTime();
    for (int attempt = 1; ; attempt++) {
      try {
        logIn();
        T response = call.invoke(ClientInterceptors.intercept(channel(), DEADLINE_INTERCEPTOR));
        hasResponded = true;
        return response;
      } catch (StatusException reported) {
        StatusException e = mapConnectionLoss(reported);
        boolean loginExpired = password != null && token != null && isLoginExpired(e.getStatus());
        // A wrong address fails immediately, but an error from etcd itself is worth retrying.
        hasResponded |= String.valueOf(e.getStatus().getDescription()).startsWith("etcdserver:");
        if (!hasResponded
            || !(loginExpired || isTemporary(e.getStatus()))
            || System.nanoTime() - startNanos > MAX_OUTAGE.toNanos()) {
          throw new CopyException(describe(e), e);
        }
        if (loginExpired) {
          token = null;
        } else if (attempt == 1) {
          log.accept(
              "%s; trying again for up to %d minutes"
                  .formatted(describe(e), MAX_OUTAGE.toMinutes()));
        }
        Thread.sleep(RETRY_DELAY);
        channel.resetConnectBackoff();
      }
    }
  }

  private void logIn() throws StatusException {
    if (password != null && token == null) {
      Channel limited = ClientInterceptors.intercept(channel, DEADLINE_INTERCEPTOR);
      token = AuthGrpc.newBlockingV2Stub(limited).authenticate(password).getToken();
    }
  }

  /** Maps a connection lost while sending, which gRPC calls UNKNOWN or INTERNAL, to UNAVAILABLE. */
  private static StatusException mapConnectionLoss(StatusException failure) {
    Throwable cause = failure.getCause();
    return cause instanceof ClosedChannelException || cause instanceof Http2Exception
        ? Status.UNAVAILABLE.withDescription("connection lost").withCause(cause).asException()
        : failure;
  }

  private static boolean isLoginExpired(Status status) {
    return status.getCode() == Status.Code.UNAUTHENTICATED
        || String.valueOf(status.getDescription())
            .matches(".*revision (of auth store|in header) is old.*");
  }

  private static boolean isTemporary(Status status) {
    return switch (status.getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED -> true;
      case RESOURCE_EXHAUSTED ->
          String.valueOf(status.getDescription()).contains("too many requests");
      default -> false;
    };
  }

  private String describe(StatusException failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    String cause =
        root instanceof StatusException || root.getMessage() == null
            ? ""
            : ": " + root.getMessage();
    return String.valueOf(failure.getMessage()).lines().findFirst().orElse("")
        + cause
        + " ("
        + url
        + ")";
  }

  @Override
  public String toString() {
    return url.toString();
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
