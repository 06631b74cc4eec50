package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.redis.syntax.PackedStrings;
import dev.flotilla.redis.view.CommandError;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Asks the other balancers about their Redis connections and statistics. A request and an answer
 * are compressed lists of strings. Each call costs commits in the metadata group, so those who poll
 * share calls. Thread-safe.
 */
final class OtherBalancers {
  /** What a balancer may ask. The names are the wire format. */
  enum Request {
    LIST,
    KILL,
    UNBLOCK,
    STATISTICS,
    RESET_STATISTICS
  }

  /** Sends a request to all other balancers, and returns their answers. */
  interface Transport {
    CompletableFuture<List<ByteString>> callOthers(String caller, ByteString request);
  }

  private static final int MAX_REQUEST_BYTES = 16 << 10;
  private static final long LIST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long COUNTS_MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Libraries send INFO when they connect, so it must not wait for a silent balancer. */
  private static final long COUNTS_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final RouterEnvironment environment;
  private volatile Transport transport = (_, _) -> CompletableFuture.completedFuture(List.of());

  /** Completes when the next call of {@link #list} may start. */
  private CompletableFuture<?> listTurn = CompletableFuture.allOf();

  /** The call of {@link #list} that waits for its turn, or null. */
  private @Nullable CompletableFuture<List<ByteString>> nextList;

  private Statistics.Sums sums = new Statistics.Sums();
  private CompletableFuture<Boolean> countsAwaited = CompletableFuture.completedFuture(true);
  private CompletableFuture<?> countsCall = CompletableFuture.allOf();
  private long countsNanos;

  OtherBalancers(RouterEnvironment environment) {
    this.environment = environment;
    this.countsNanos = environment.ticker().nanoTime() - COUNTS_MAX_AGE_NANOS;
  }

  void connect(Transport callOthers) {
    transport = callOthers;
  }

  /** Decodes a request, passes it to the handler, and encodes its answer. */
  static CompletableFuture<ByteString> serve(
      ByteString request,
      BiFunction<Request, List<ByteString>, CompletableFuture<List<ByteString>>> handler) {
    List<ByteString> fields = decode(request);
    return handler
        .apply(Request.valueOf(fields.getFirst().toStringUtf8()), fields.subList(1, fields.size()))
        .thenApplyAsync(OtherBalancers::encode); // off the event loops, as a list may be long
  }

  /**
   * Returns the fields of all answers, or fails with a {@link CommandError}. The user is null for a
   * call that users share, which no user's calls can then keep out.
   */
  CompletableFuture<List<ByteString>> call(
      @Nullable String user, Request request, List<ByteString> fields) {
    if (fields.stream().mapToLong(field -> field.size() + 1).sum() > MAX_REQUEST_BYTES) {
      throw new CommandError("ERR the arguments exceed the limit of 16 KiB");
    }
    List<ByteString> all = new ArrayList<>(fields);
    all.addFirst(ByteString.copyFromUtf8(request.name()));
    CompletableFuture<List<ByteString>> answers =
        transport
            .callOthers(user == null ? "shared" : "user " + user, encode(all))
            .exceptionally(failure -> {
              // A balancer that has not answered may still close or unblock connections.
              String code = request == Request.LIST ? "TRYAGAIN " : "TIMEOUT ";
              throw new CommandError(
                  code + Objects.requireNonNullElse(failure.getCause(), failure).getMessage());
            });
    Function<List<ByteString>, List<ByteString>> decodeAll =
        each -> each.stream().flatMap(answer -> decode(answer).stream()).toList();
    return answers.isDone() ? answers.thenApply(decodeAll) : answers.thenApplyAsync(decodeAll);
  }

  /**
   * Returns the answers to a LIST that starts after this call, and that other callers may share.
   */
  synchronized CompletableFuture<List<ByteString>> list() {
    CompletableFuture<List<ByteString>> shared = nextList;
    if (shared == null) {
      CompletableFuture<Boolean> turn = new CompletableFuture<>();
      shared = turn.thenCompose(_ -> startList());
      nextList = shared;
      var _ = listTurn.thenRun(() -> turn.complete(true));
    }
    return shared;
  }

  private synchronized CompletableFuture<List<ByteString>> startList() {
    nextList = null;
    CompletableFuture<List<ByteString>> answers = call(null, Request.LIST, List.of());
    if (!answers.isDone()) {
      listTurn = CompletableFuture.allOf(answers.handle((_, _) -> true), after(LIST_PAUSE_NANOS));
    }
    return answers;
  }

  /** Returns sums that are at most a second old, or after a short wait the last known ones. */
  synchronized CompletableFuture<Statistics> statistics() {
    Statistics.Sums current = sums;
    long now = environment.ticker().nanoTime();
    if (countsCall.isDone() && now - countsNanos >= COUNTS_MAX_AGE_NANOS) {
      countsNanos = now;
      countsCall = call(null, Request.STATISTICS, List.of()).thenAccept(current::update);
      if (!countsCall.isDone()) {
        CompletableFuture<Boolean> awaited = after(COUNTS_WAIT_NANOS);
        var _ = countsCall.whenComplete((_, _) -> awaited.complete(true));
        countsAwaited = awaited;
      }
    }
    return countsAwaited.thenApply(_ -> current.latest());
  }

  /** Forgets the statistics, including those of a call that is in flight. */
  synchronized void forgetStatistics() {
    sums = new Statistics.Sums();
    countsCall = CompletableFuture.allOf();
    countsNanos = environment.ticker().nanoTime() - COUNTS_MAX_AGE_NANOS;
  }

  private CompletableFuture<Boolean> after(long nanos) {
    CompletableFuture<Boolean> due = new CompletableFuture<>();
    environment.timer().after(nanos, () -> due.complete(true));
    return due;
  }

  private static ByteString encode(List<ByteString> fields) {
    ByteString.Output bytes = ByteString.newOutput();
    try (OutputStream out = new DeflaterOutputStream(bytes)) {
      PackedStrings.pack(fields).writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException("a write to memory failed", e);
    }
    return bytes.toByteString();
  }

  /** A balancer without a Redis port gives an empty answer. */
  private static List<ByteString> decode(ByteString message) {
    if (message.isEmpty()) {
      return List.of();
    }
    try (InputStream in = new InflaterInputStream(message.newInput())) {
      return PackedStrings.unpack(ByteString.readFrom(in));
    } catch (IOException e) {
      throw new UncheckedIOException("a balancer's message is damaged", e);
    }
  }
}
