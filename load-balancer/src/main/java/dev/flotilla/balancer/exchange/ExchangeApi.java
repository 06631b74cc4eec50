package dev.flotilla.balancer.exchange;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.balancer.watch.KeyFeeds;
import dev.flotilla.client.exchange.CallFormat;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.proto.exchange.v1.Answer;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.exchange.v1.ExchangeHeader;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Serves {@code POST /v1/exchange}, in which the Java client sends a batch of protobuf calls (an
 * exchange). A call reads, writes or watches either the sharded keys or an etcd keyspace.
 *
 * <p>The calls run concurrently, and each response is written as soon as it is ready. Until then, a
 * call holds a permit, so a client that reads slowly delays only its own calls.
 */
public final class ExchangeApi {
  /**
   * A client fails over after a second without response headers, and the outcome of its writes is
   * then unknown. It retries after a refusal.
   */
  private static final long MEMORY_TIMEOUT_NANOS = 500_000_000L;

  private final KvService service;
  private final ExchangeCalls calls;
  private final ExchangeWatches watches;

  public ExchangeApi(
      KvService service, MvccService mvccService, MergingScan scanner, KeyFeeds feeds) {
    this.service = service;
    this.watches = new ExchangeWatches(feeds);
    this.calls =
        new ExchangeCalls(service, scanner, new ExchangeKeyspaces(service, mvccService), watches);
  }

  public Route route() {
    return Route.data("POST", CallFormat.PATH, CallFormat.MAX_BODY_BYTES, this::exchange)
        .withMemoryTimeout(_ -> MEMORY_TIMEOUT_NANOS);
  }

  private record Body(ExchangeHeader header, List<Call> calls) {}

  private CompletableFuture<WebResponse> exchange(WebRequest request) {
    if (!CallFormat.CONTENT_TYPE.equals(request.header("Content-Type"))) {
      throw HttpProblem.refused(
          415, "UNSUPPORTED_MEDIA_TYPE", "an exchange is " + CallFormat.CONTENT_TYPE);
    }
    request.requireUnconditional();
    Body body = parse(request.body());
    String cluster = service.layout().clusterId();
    if (!body.header.getClusterId().isEmpty() && !body.header.getClusterId().equals(cluster)) {
      throw HttpProblem.conflict("it belongs to another cluster, '" + cluster + "'");
    }
    return CompletableFuture.completedFuture(respond(request, body));
  }

  private WebResponse respond(WebRequest request, Body body) {
    String user = ExchangeCalls.user(request.permit());
    // The client names the user that it expects to be, because retries are deduplicated per user.
    // If another user was authenticated, execute nothing and report that user.
    if (body.header.hasUser() && !body.header.getUser().equals(user)) {
      return stream(Answer.newBuilder().setOtherUser(user).build()::writeDelimitedTo);
    }
    if (body.calls.size() == 1 && body.calls.getFirst().hasWatch()) {
      return watches.open(request, body.calls.getFirst().getWatch());
    }
    long arrivedNanos = System.nanoTime() - request.permit().clientWait().memoryNanos();
    return stream(out -> run(request.permit(), body.calls, arrivedNanos, out));
  }

  /** Returns a streaming response that tells reverse proxies not to buffer it. */
  private static WebResponse stream(WebResponse.Stream answers) {
    return ExchangeWatches.unbuffered().stream(CallFormat.CONTENT_TYPE, answers);
  }

  private static Body parse(byte[] bytes) {
    ExtensionRegistryLite none = ExtensionRegistryLite.getEmptyRegistry();
    CodedInputStream in = CodedInputStream.newInstance(bytes);
    try {
      ExchangeHeader header = in.readMessage(ExchangeHeader.parser(), none);
      List<Call> calls = new ArrayList<>();
      do {
        if (calls.size() == CallFormat.MAX_CALLS) {
          throw HttpProblem.badRequest(
              "an exchange has at most " + CallFormat.MAX_CALLS + " calls");
        }
        calls.add(in.readMessage(Call.parser(), none));
      } while (!in.isAtEnd());
      return new Body(header, calls);
    } catch (IOException e) {
      throw HttpProblem.badRequest("the body is not a header and calls in protobuf");
    }
  }

  private record RunningCall(int index, Permit permit, CompletableFuture<Answer.Builder> answer) {}

  private void run(Permit batch, List<Call> all, long arrivedNanos, OutputStream out)
      throws IOException {
    Set<RunningCall> running = new HashSet<>();
    BlockingQueue<RunningCall> completed = new LinkedBlockingQueue<>(all.size());
    int started = 0;
    try {
      for (int written = 0; written < all.size(); written++) {
        while (started < all.size()) {
          // The batch's own permit covers one call at a time. Each further one needs admission.
          Permit permit = running.isEmpty() ? batch.sequentialChild() : batch.tryConcurrentChild();
          if (permit == null) {
            break; // continue after a call completes
          }
          long elapsedNanos = System.nanoTime() - arrivedNanos;
          RunningCall call =
              new RunningCall(
                  started, permit, calls.execute(all.get(started), permit, elapsedNanos));
          running.add(call);
          var _ = call.answer.whenComplete((_, _) -> completed.add(call));
          started++;
        }
        if (completed.isEmpty()) {
          out.flush();
        }
        RunningCall next = completed.take();
        next.answer.join().setCall(next.index).build().writeDelimitedTo(out);
        running.remove(next);
        next.permit.close();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the server is closing", e);
    } finally {
      // A call counts as in flight until it is answered, even if its answer is discarded.
      running.forEach(call -> call.answer.whenComplete((_, _) -> call.permit.close()));
    }
  }
}
