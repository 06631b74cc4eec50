package dev.flotilla.raft.transport;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts calls that the server ended with an error: malformed or oversized messages, unknown
 * methods, peers of other clusters. Cancelled calls do not count, nor do errors inside a normal
 * reply.
 */
final class RefusedCalls extends ServerStreamTracer.Factory {
  private final Map<Status.Code, AtomicLong> counts = new EnumMap<>(Status.Code.class);
  private final ServerStreamTracer tracer =
      new ServerStreamTracer() {
        @Override
        public void streamClosed(Status status) {
          AtomicLong count = counts.get(status.getCode());
          if (count != null) {
            count.incrementAndGet();
          }
        }
      };

  RefusedCalls() {
    for (Status.Code code : Status.Code.values()) {
      if (code != Status.Code.OK && code != Status.Code.CANCELLED) {
        counts.put(code, new AtomicLong());
      }
    }
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return tracer;
  }

  /** Returns the counts by status code. Every countable code is present from the start. */
  Map<Status.Code, AtomicLong> counts() {
    return Collections.unmodifiableMap(counts);
  }
}
