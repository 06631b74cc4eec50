package dev.flotilla.balancer.etcd.server;

import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.etcd.FastPathCall;
import dev.flotilla.client.routing.TraceParent;
import io.grpc.Deadline;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The parsed HTTP/2 headers of an etcd call that is eligible for {@link GrpcFastPath}. */
record FastPathHeaders(
    FastPathCall.Method<?> method,
    @Nullable String token,
    @Nullable Deadline deadline,
    boolean needsLeader,
    @Nullable TraceParent trace) {

  /** Parses the headers of ordinary calls, and leaves unusual or invalid ones to grpc-java. */
  static final class Reader {
    private static final AsciiString GRPC_PROTO = AsciiString.cached("application/grpc+proto");
    private static final AsciiString ENCODING = AsciiString.cached("grpc-encoding");
    private static final AsciiString TOKEN = AsciiString.cached("token");
    private static final AsciiString HAS_LEADER = AsciiString.cached("hasleader");
    private static final AsciiString TRACE_PARENT = AsciiString.cached(TraceParent.PARENT_HEADER);
    private static final AsciiString TRACE_STATE = AsciiString.cached(TraceParent.STATE_HEADER);

    private final Map<AsciiString, FastPathCall.Method<?>> byPath = new HashMap<>();
    private final AccessControl access;

    Reader(List<FastPathCall.Method<?>> methods, AccessControl access) {
      this.access = access;
      for (FastPathCall.Method<?> method : methods) {
        byPath.put(new AsciiString("/" + method.descriptor().getFullMethodName()), method);
      }
    }

    /** Returns the parsed headers, or null if grpc-java must handle the call. */
    @Nullable FastPathHeaders read(Http2Headers headers) {
      CharSequence path = headers.path();
      FastPathCall.Method<?> method = path == null ? null : byPath.get(AsciiString.of(path));
      if (method == null || !isOrdinary(headers)) {
        return null;
      }
      CharSequence timeout = headers.get(CallTimeouts.HEADER);
      long nanos = CallTimeouts.parseNanos(timeout);
      Deadline deadline = nanos > 0 ? Deadline.after(nanos, TimeUnit.NANOSECONDS) : null;
      String token = token(headers);
      // The fast path cannot wait for the refresh that a JWT with an unknown signing key needs.
      boolean awaitsJwtKeys =
          token != null && !access.rules().isAuthDisabled() && access.awaitJwtKeys(token) != null;
      if (awaitsJwtKeys || (timeout != null && deadline == null)) {
        return null;
      }
      return new FastPathHeaders(
          method,
          token,
          deadline,
          AsciiString.contentEquals("true", headers.get(HAS_LEADER)),
          TraceParent.of(headers.get(TRACE_PARENT), headers.get(TRACE_STATE)));
    }

    private static boolean isOrdinary(Http2Headers headers) {
      CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
      CharSequence encoding = headers.get(ENCODING);
      return HttpMethod.POST.asciiName().contentEquals(headers.method())
          && (GrpcFrames.CONTENT_TYPE.contentEquals(type) || GRPC_PROTO.contentEquals(type))
          && (encoding == null || AsciiString.contentEquals("identity", encoding))
          && headers.get(HttpHeaderNames.CONNECTION) == null;
    }

    private static @Nullable String token(Http2Headers headers) {
      CharSequence token = headers.get(TOKEN);
      CharSequence sent = token == null ? headers.get(HttpHeaderNames.AUTHORIZATION) : token;
      return sent == null ? null : sent.toString();
    }
  }
}
