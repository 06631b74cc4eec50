package dev.flotilla.client;

import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.coordinator.AttemptQueue;
import dev.flotilla.client.discovery.DiscoveryException;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.queue.QueueEvents;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.client.routing.scan.RangeDelete;
import dev.flotilla.client.routing.scan.RangeDelete.Progress;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.tls.CertificateFiles;
import dev.flotilla.common.tls.Credentials;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections and threads behind a {@link FlotillaClient}, shared with the clients that {@link
 * FlotillaClient#withTimeout} derives. Traces, sends and awaits requests.
 */
final class ClientRuntime implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FlotillaClient.class);

  /** How long a blocking call keeps waiting for a response after its deadline. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Network network;
  private final @Nullable Credentials credentials;
  private final ThreadTimer timer;
  private final RequestTracer tracer;

  private final AttemptQueue transactionQueue;

  private final Set<Pending> pending = ConcurrentHashMap.newKeySet();

  final ClusterPath path;
  final TaskLoop loop;

  /** This client's leases and locks, which are revoked when it closes. */
  final OpenLeases leases = new OpenLeases(this::isClientThread);

  final HeldLocks heldLocks = new HeldLocks();
  final LocalWaiters lockWaiters = new LocalWaiters();
  final Set<Worker> workers = ConcurrentHashMap.newKeySet();

  private volatile boolean closed;

  /** A request that awaits its response. The client's own failures have group and term 0. */
  private record Pending(boolean isWrite, Consumer<KvAnswer.Failed> answer) {
    void abandon() {
      answer.accept(
          KvAnswer.Failed.unanswered(
              0, 0, FailureCode.UNAVAILABLE, isWrite, "the client was closed"));
    }
  }

  /**
   * Starts the threads and discovers the cluster.
   *
   * @throws IllegalArgumentException when an address is malformed
   * @throws NotAppliedException when no cluster is found
   */
  ClientRuntime(ConnectionSettings settings, RequestTracer tracer) {
    this.tracer = tracer;
    ClusterSecret secret = loadSecret(settings.secretFile());
    this.credentials = load(settings.files());
    this.network = new Network(1).with(credentials).withSecret(secret);
    this.timer = new ThreadTimer("flotilla-client-timer");
    this.loop =
        new TaskLoop(
            this::runOnLoop, new RouterEnvironment(System::nanoTime, timer, new SecureRandom()));
    RouterEvents events = hasMicrometer() ? ClientMeters.global() : RouterEvents.NONE;
    try {
      this.path =
          settings.usesBalancers(credentials)
              ? BalancerPath.open(settings, credentials, network, loop, events)
              : DirectPath.open(settings, credentials, network, loop, events);
    } catch (ExecutionException e) {
      stopThreads();
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw new NotAppliedException(
          cause instanceof DiscoveryException failure && failure.needsLogin()
              ? Outcome.Reason.INVALID
              : Outcome.Reason.UNAVAILABLE,
          String.valueOf(cause.getMessage()));
    } catch (InterruptedException e) {
      stopThreads();
      Thread.currentThread().interrupt();
      throw new NotAppliedException(Outcome.Reason.UNAVAILABLE, "interrupted while connecting");
    } catch (RuntimeException e) {
      stopThreads();
      throw e;
    }
    this.transactionQueue = new AttemptQueue(timer, path.shardedKeys()::wanRttNanos);
  }

  /** Runs a task on the network's only event loop, so tasks never run concurrently. */
  private void runOnLoop(Runnable task) {
    try {
      network.nextLoop().execute(task);
    } catch (RejectedExecutionException e) {
      if (!closed) {
        onLoopEnded();
      }
    }
  }

  /**
   * Ends the workers, which would otherwise keep the JVM alive without running any job. The timer
   * continues, because it reports the loss of locks.
   */
  private void onLoopEnded() {
    closed = true;
    pending.forEach(Pending::abandon);
    LOG.error(
        "The client and its workers are closed, because its event loop has ended, usually after an"
            + " OutOfMemoryError");
  }

  QueueEvents queueEvents(String queue) {
    return hasMicrometer() ? ClientMeters.ofQueue(queue) : QueueEvents.NONE;
  }

  private static boolean hasMicrometer() {
    return isClassPresent("io.micrometer.core.instrument.Metrics");
  }

  private static boolean isClassPresent(String className) {
    try {
      Class<?> type = Class.forName(className, false, ClientRuntime.class.getClassLoader());
      // The library may be on the class path while the client is on the module path.
      ClientRuntime.class.getModule().addReads(type.getModule());
      return true;
    } catch (ClassNotFoundException e) {
      return false;
    }
  }

  private static @Nullable Credentials load(@Nullable CertificateFiles files) {
    try {
      return files == null ? null : Credentials.load(files);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static @Nullable ClusterSecret loadSecret(@Nullable Path file) {
    try {
      return file == null ? null : ClusterSecret.load(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void stopThreads() {
    closed = true;
    timer.close();
    network.close();
    if (credentials != null) {
      credentials.close();
    }
  }

  CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    return execute(request, options, tracer);
  }

  private CompletableFuture<KvAnswer> execute(
      KvRequest request, CallOptions untraced, RequestTracer requestTracer) {
    TracedCall traced = TracedCall.begin(requestTracer, request.op().text(), request.isWrite());
    CallOptions options = TracedCall.options(traced, untraced);
    CompletableFuture<KvAnswer> answer =
        switch (request) {
          case KvRequest.Scan scan -> path.page(scan, options);
          case KvRequest.Read get -> path.read(get, options);
          default -> path.shardedKeys().execute(request, options);
        };
    if (traced != null) {
      traced.endAfter(List.of(answer));
    }
    return failOnClose(request.isWrite(), answer, answer::complete);
  }

  /** Executes a request of the public API, whose scans bring values of every size. */
  CompletableFuture<KvAnswer> executeWhole(KvRequest request, CallOptions options) {
    if (!(request instanceof KvRequest.Scan scan) || scan.maxValueBytes() == 0) {
      return execute(request, options);
    }
    long startNanos = System.nanoTime();
    return execute(scan, options)
        .thenCompose(answer -> {
          CallOptions left = options.remainingAfter(System.nanoTime() - startNanos);
          return answer instanceof KvAnswer.Keys page
              ? OmittedValues.addTo(page, read -> execute(read, left))
              : CompletableFuture.completedFuture(answer);
        });
  }

  /** Adds the name of the group to a failure that is caused by the group, and may pass. */
  KvAnswer withGroupName(KvAnswer answer) {
    return answer instanceof KvAnswer.Failed failed ? withGroupName(failed) : answer;
  }

  private KvAnswer.Failed withGroupName(KvAnswer.Failed failed) {
    return path.shardedKeys()
        .layout()
        .group(failed.group())
        .filter(group -> failed.code().retryable())
        .map(group ->
            new KvAnswer.Failed(
                failed.group(),
                failed.term(),
                failed.code(),
                failed.outcome(),
                failed.message() + " (group " + group.name() + ")",
                failed.cause()))
        .orElse(failed);
  }

  /**
   * Starts requests together, so that their writes can be batched into shared Raft commands.
   *
   * @param single executes a request that is not batched
   */
  List<CompletableFuture<KvAnswer>> executeAll(
      List<KvRequest> requests,
      CallOptions options,
      BiFunction<KvRequest, CallOptions, CompletableFuture<KvAnswer>> single) {
    // With an identity, request i needs its own sequence number, but a shared Raft command has only
    // one. So the loop below starts such writes one by one.
    List<KvRequest> writes =
        options.identity() == null
            ? requests.stream().filter(KvRequest::isWrite).toList()
            : List.of();
    TracedCall traced =
        writes.isEmpty() ? null : TracedCall.begin(tracer, Op.BATCH.text(), /* writes= */ true);
    List<CompletableFuture<KvAnswer>> written =
        path.shardedKeys().executeAll(writes, TracedCall.options(traced, options));
    if (traced != null) {
      traced.endAfter(written);
    }
    var unused =
        failOnClose(
            /* isWrite= */ true,
            CompletableFuture.allOf(written.toArray(CompletableFuture[]::new)),
            closing -> written.forEach(answer -> answer.complete(closing)));
    Iterator<CompletableFuture<KvAnswer>> next = written.iterator();
    List<CompletableFuture<KvAnswer>> answers = new ArrayList<>(requests.size());
    for (KvRequest request : requests) {
      answers.add(
          request.isWrite() && next.hasNext()
              ? next.next()
              : single.apply(request, options.withSeqOffset(answers.size())));
    }
    return answers;
  }

  CompletableFuture<MvccAnswer> execute(MvccRequest request, CallOptions options) {
    boolean isWrite = request instanceof MvccRequest.Execute;
    TracedCall traced =
        TracedCall.begin(tracer, isWrite ? "keyspace_write" : "keyspace_read", isWrite);
    CompletableFuture<MvccAnswer> answer =
        path.keyspaces().execute(request, TracedCall.options(traced, options));
    if (traced != null) {
      traced.endAfter(List.of(answer));
    }
    return failOnClose(isWrite, answer, answer::complete);
  }

  /** Returns {@code answer}, and calls {@code abandon} if the client closes first. */
  private <A> CompletableFuture<A> failOnClose(
      boolean isWrite, CompletableFuture<A> answer, Consumer<KvAnswer.Failed> abandon) {
    if (!answer.isDone()) {
      Pending waiting = new Pending(isWrite, abandon);
      pending.add(waiting);
      answer.whenComplete((done, failure) -> pending.remove(waiting));
      if (closed) {
        waiting.abandon();
      }
    }
    return answer;
  }

  /** Completes the future when the client closes, unless the future is already done. */
  void completeOnClose(CompletableFuture<Void> end) {
    failOnClose(/* isWrite= */ false, end, closing -> end.complete(null));
  }

  boolean isClosed() {
    return closed;
  }

  /**
   * Returns the id of the group that stores a keyspace. The metadata group is an MVCC store too,
   * but does not count.
   *
   * @param name the group's name, or null for the first keyspace
   * @throws NotAppliedException when the cluster has no such keyspace
   */
  int keyspace(@Nullable String name) {
    for (GroupView group : path.shardedKeys().layout().groups()) {
      boolean keyspace = group.kind() == GroupKind.MVCC && !group.isMeta();
      if (keyspace && (name == null || group.name().equals(name))) {
        return group.id();
      }
    }
    throw new NotAppliedException(
        Outcome.Reason.INVALID,
        "the cluster has no group of the kind mvcc"
            + (name == null ? ", which would hold these keys" : " named " + name));
  }

  /** Returns the names of the groups with user data that fail to commit a probe in time. */
  List<String> unavailableGroups(CallOptions options) {
    checkMayBlock();
    CompletableFuture<Boolean> refreshed = path.refreshGroups(options);
    boolean reached =
        await(
            failOnClose(/* isWrite= */ false, refreshed, closing -> refreshed.complete(false)),
            options,
            why -> false);
    Map<String, CompletableFuture<Boolean>> failed = new TreeMap<>();
    for (GroupView group : path.shardedKeys().groups()) {
      // No request needs a group that is still bootstrapping, or has given all its slots away.
      if (!group.isMeta() && (group.kind() == GroupKind.MVCC || group.slots() > 0)) {
        failed.put(
            group.name(),
            reached
                ? execute(new KvRequest.WriteProbe(group.id()), options)
                    .thenApply(KvAnswer.Failed.class::isInstance)
                : CompletableFuture.completedFuture(true));
      }
    }
    failed.values().removeIf(probe -> !await(probe, options, ignored -> true));
    return List.copyOf(failed.keySet());
  }

  /**
   * Returns the position of a watch on sharded keys that begins now. Throws {@link
   * NotAppliedException} when a group did not answer in time.
   */
  WatchPosition currentPosition(KeyInterval keys, CallOptions options) {
    checkMayBlock();
    return await(
            queryPosition(keys, /* afterLocks= */ false, options),
            options,
            why -> ClusterPath.positionTimedOut())
        .orElseThrow();
  }

  /** Calls {@link ClusterPath#currentWatchPosition}, and completes by the deadline. */
  CompletableFuture<Outcome<WatchPosition>> queryPosition(
      KeyInterval keys, boolean afterLocks, CallOptions options) {
    CompletableFuture<Outcome<WatchPosition>> position =
        path.currentWatchPosition(keys, afterLocks, options);
    Runnable giveUp = () -> position.complete(ClusterPath.positionTimedOut());
    RouterEnvironment.Cancellable timeout =
        timer.after(options.timeoutNanos() + GRACE_NANOS, giveUp);
    var unused = position.thenRun(timeout::cancel);
    return failOnClose(/* isWrite= */ false, position, closing -> giveUp.run());
  }

  /** Deletes the sharded keys of a range, one page of keys per step, and returns their number. */
  long delete(KeyInterval keys, CallOptions options) {
    if (options.identity() != null) {
      throw new NotAppliedException(
          Outcome.Reason.INVALID, "a delete by prefix is many writes, so it takes no identity");
    }
    RangeDelete deletes = new RangeDelete(path.shardedKeys(), path, System::nanoTime, timer);
    Progress start = Progress.start(keys);
    Progress progress = authorizeDeletion(keys, options).map(start::failed).orElse(start);
    while (!progress.isDone()) {
      Progress before = progress;
      progress =
          awaitSteps(
              () -> {
                CompletableFuture<Progress> step =
                    deletes.stepAndPrefetch(before, new CallOptions(options.timeoutNanos(), null));
                return failOnClose(
                    /* isWrite= */ true, step, closing -> step.complete(before.failed(closing)));
              },
              message ->
                  before.failed(
                      KvAnswer.Failed.unanswered(
                          0, 0, FailureCode.TIMEOUT, /* isWrite= */ true, message)));
    }
    if (progress.failure() != null) {
      throw KeyspaceCalls.toException(progress.failure());
    }
    return progress.deleted();
  }

  /** Calls {@link ClusterPath#authorizeDeletion}, and returns the rejection, if any. */
  private Optional<KvAnswer.Failed> authorizeDeletion(KeyInterval keys, CallOptions options) {
    checkMayBlock();
    CompletableFuture<Optional<KvAnswer.Failed>> refusal = path.authorizeDeletion(keys, options);
    return await(
        failOnClose(
            /* isWrite= */ false, refusal, closing -> refusal.complete(Optional.of(closing))),
        options,
        message ->
            Optional.of(
                KvAnswer.Failed.unanswered(
                    0, 0, FailureCode.TIMEOUT, /* isWrite= */ false, message)));
  }

  /** Returns the retry loop for {@link FlotillaClient#transact}. */
  TransactionLoop transactions(CallOptions options) {
    if (options.identity() != null) {
      throw new NotAppliedException(
          Outcome.Reason.INVALID,
          "each run of transact may write something else, so it takes no identity; Request.txn does");
    }
    RequestTracer callerTracer = tracer.inCurrentTrace(); // the function may run on another thread
    return new TransactionLoop(
        request -> await(request, options, callerTracer, sent -> {}),
        options.timeoutNanos(),
        System::nanoTime,
        TimeUnit.NANOSECONDS::sleep,
        new SplittableRandom(),
        transactionQueue);
  }

  /** Sends a request for sharded keys and waits for the response. */
  KvAnswer await(KvRequest request, CallOptions options) {
    return await(request, options, sent -> {});
  }

  /** As above, but hands over the response's future, which outlives an interrupted wait. */
  KvAnswer await(KvRequest request, CallOptions options, Consumer<CompletableFuture<?>> onSent) {
    return await(request, options, tracer, onSent);
  }

  private KvAnswer await(
      KvRequest request,
      CallOptions options,
      RequestTracer requestTracer,
      Consumer<CompletableFuture<?>> onSent) {
    checkMayBlock();
    // Send nothing if interrupted, because the thread could not await a commit's outcome.
    if (Thread.currentThread().isInterrupted()) {
      return KvAnswer.Failed.unanswered(
          0, 0, FailureCode.UNAVAILABLE, /* isWrite= */ false, "interrupted");
    }
    CompletableFuture<KvAnswer> answer = execute(request, options, requestTracer);
    onSent.accept(answer);
    return await(
        answer.thenApply(this::withGroupName),
        options,
        message ->
            KvAnswer.Failed.unanswered(0, 0, FailureCode.TIMEOUT, request.isWrite(), message));
  }

  void after(long delayNanos, Runnable task) {
    timer.after(Math.max(0, delayNanos), task);
  }

  /**
   * Checks that the current thread may block. Call this before a blocking operation sends anything,
   * so that a rejected operation has no effect.
   *
   * @throws IllegalStateException on the client's own threads, where waiting would deadlock
   */
  void checkMayBlock() {
    if (isClientThread()) {
      throw new IllegalStateException(
          "a blocking call where a future of this client completes; use thenApplyAsync or submit");
    }
  }

  <T> Outcome<T> await(
      Request<T> request, CompletableFuture<Outcome<T>> outcome, CallOptions options) {
    return await(
        outcome,
        options,
        message ->
            request.operation().isWrite()
                ? new Outcome.Unknown<>(message)
                : new Outcome.NotApplied<>(Outcome.Reason.UNAVAILABLE, message));
  }

  /** Sends a request to a keyspace and waits for the response. */
  MvccAnswer await(MvccRequest request, CallOptions options) {
    checkMayBlock();
    boolean isWrite = request instanceof MvccRequest.Execute;
    MvccAnswer answer =
        await(
            execute(request, options),
            options,
            message -> KvAnswer.Failed.unanswered(0, 0, FailureCode.TIMEOUT, isWrite, message));
    return answer instanceof KvAnswer.Failed failed ? withGroupName(failed) : answer;
  }

  /** Runs and awaits several requests in a row, each of which ends by its own deadline. */
  <T> T awaitSteps(Supplier<CompletableFuture<T>> steps, Function<String, T> onNoResponse) {
    checkMayBlock();
    return await(
        steps.get(),
        new CallOptions(FlotillaClientBuilder.MAX_TIMEOUT.toNanos(), null),
        onNoResponse);
  }

  private <T> T await(
      CompletableFuture<T> answer, CallOptions options, Function<String, T> onNoResponse) {
    try {
      return answer.get(options.timeoutNanos() + GRACE_NANOS, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return onNoResponse.apply("interrupted while waiting for the answer");
    } catch (TimeoutException | ExecutionException e) {
      // Every request completes by its deadline, so only a bug leads here.
      return onNoResponse.apply("no answer came: " + e);
    }
  }

  private boolean isClientThread() {
    return network.currentLoop().inEventLoop() || timer.isCurrentThread();
  }

  @Override
  public void close() {
    // All grace periods begin now.
    for (Worker worker : workers) {
      var unused = worker.stop();
    }
    workers.forEach(Worker::close);
    leases.revokeAll();
    closed = true;
    path.close();
    pending.forEach(Pending::abandon);
    stopThreads();
  }
}
