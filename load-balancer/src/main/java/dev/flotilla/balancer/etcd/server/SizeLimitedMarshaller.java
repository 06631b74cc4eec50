package dev.flotilla.balancer.etcd.server;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.etcd.MethodPrivileges;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * A gRPC marshaller that limits the request size of unauthenticated methods before parsing. The
 * general limit of two megabytes would allow a million fields, each of which becomes an object.
 */
record SizeLimitedMarshaller<Q>(MethodDescriptor.Marshaller<Q> parser)
    implements MethodDescriptor.Marshaller<Q> {
  private static final int MAX_BYTES = 16 << 10;

  static ServerServiceDefinition limit(ServerServiceDefinition service) {
    ServerServiceDefinition.Builder limited =
        ServerServiceDefinition.builder(service.getServiceDescriptor().getName());
    service.getMethods().forEach(method -> limited.addMethod(limit(method)));
    return limited.build();
  }

  private static <Q, A> ServerMethodDefinition<Q, A> limit(
      ServerMethodDefinition<Q, A> definition) {
    MethodDescriptor<Q, A> method = definition.getMethodDescriptor();
    if (method.getFullMethodName().equals(WatchGrpc.getWatchMethod().getFullMethodName())) {
      // A watch stream opens even with an invalid token, so its parser needs protection too.
      return ServerMethodDefinition.create(
          method.toBuilder()
              .setRequestMarshaller(new KnownFieldsMarshaller<>(method.getRequestMarshaller()))
              .build(),
          definition.getServerCallHandler());
    }
    return MethodPrivileges.of(method) == Privilege.ANYONE
        ? ServerMethodDefinition.create(
            method.toBuilder()
                .setRequestMarshaller(new SizeLimitedMarshaller<>(method.getRequestMarshaller()))
                .build(),
            definition.getServerCallHandler())
        : definition;
  }

  @Override
  public InputStream stream(Q request) {
    return parser.stream(request);
  }

  @Override
  public Q parse(InputStream request) {
    byte[] bytes;
    try {
      bytes = request.readNBytes(MAX_BYTES + 1);
    } catch (IOException e) {
      throw Status.INVALID_ARGUMENT
          .withDescription("the request cannot be read")
          .withCause(e)
          .asRuntimeException();
    }
    if (bytes.length > MAX_BYTES) {
      throw Status.INVALID_ARGUMENT
          .withDescription("etcdserver: request is too large")
          .asRuntimeException();
    }
    return parser.parse(new ByteArrayInputStream(bytes));
  }

  /** Parses a request of any size, and discards unknown fields instead of allocating them. */
  private record KnownFieldsMarshaller<Q>(MethodDescriptor.Marshaller<Q> delegate)
      implements MethodDescriptor.Marshaller<Q> {
    @Override
    public InputStream stream(Q request) {
      return delegate.stream(request);
    }

    @Override
    @SuppressWarnings("unchecked") // a message's parser makes messages of its type
    public Q parse(InputStream request) {
      Message empty = (Message) delegate.parse(InputStream.nullInputStream());
      try {
        return (Q) DiscardUnknownFieldsParser.wrap(empty.getParserForType()).parseFrom(request);
      } catch (InvalidProtocolBufferException e) {
        throw Status.INVALID_ARGUMENT
            .withDescription("the request cannot be read")
            .withCause(e)
            .asRuntimeException();
      }
    }
  }
}
