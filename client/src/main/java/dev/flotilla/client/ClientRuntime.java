package dev.flotilla.client;

import dev.flotilla.client.connection.GrpcConnections;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.discovery.Discovery;
import dev.flotilla.client.discovery.LayoutSources;
import dev.flotilla.client.discovery.Rediscovery;
import dev.flotilla.client.history.DirectFeeds;
import dev.flotilla.client.history.KeyWatches;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.meta.MetaFollower;
import dev.flotilla.client.meta.MetaLayout;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.EpochRound;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.KvAnswer;
import dev.flotilla.client.routing.KvAnswer.FailureCode;
import dev.flotilla.client.routing.KvRequest;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.MergingScan;
import dev.flotilla.client.routing.MvccAnswer;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.client.routing.RangeDelete;
import dev.flotilla.client.routing.RangeDelete.Progress;
import dev.flotilla.client.routing.Router;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterEvents;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.ValueReader;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.net.Network;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.tls.CertificateFiles;
import dev.flotilla.tls.Credentials;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connections, threads and router. Clients derived by {@link FlotillaClient#withTimeout} share
 * them.
 */
final class ClientRuntime implements AutoCloseable {
  /** Extra time for an answer after its deadline. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** For the requests of open watches, which repeat them for as long as it takes. */
  private static final CallOptions WATCH_CALL = new CallOptions(TimeUnit.SECONDS.toNanos(5), null);

  private final Network network;
  private final @Nullable Credentials credentials;
  private final ThreadTimer timer;
  private final GrpcConnections connections;
  private final Router router;
  private final MergingScan walk;
  private final ValueReader values;
  private final Optional<MetaFollower> layout;
  private final Set<Pending> pending = ConcurrentHashMap.newKeySet();

  final KeyWatches watches;
  final OpenLeases leases = new OpenLeases(this::isOwnThread);

  private volatile boolean closed;

  private record Pending(boolean command, Consumer<KvAnswer.Failed> answer) {
    void abandon() {
      answer.accept(
          KvAnswer.Failed.unanswered(
              0, 0, FailureCode.UNAVAILABLE, command, "the client was closed"));
    }
  }

  private ClientRuntime(
      Network network,
      ThreadTimer timer,
      @Nullable Credentials credentials,
      Layout layout,
      List<String> addresses) {
    this.network = network;
    this.credentials = credentials;
    this.timer = timer;
    this.connections =
        new GrpcConnections(Map.of(), NodeClient.Options.of(layout.clusterId()), network);
    RouterEnvironment environment = environment(timer);
    this.router =
        new Router(
            layout,
            connections,
            environment,
            RouterOptions.defaults().withDefaultTimeout(FlotillaClientBuilder.MAX_TIMEOUT),
            isPresent("io.micrometer.core.instrument.Metrics")
                ? ClientMeters.global()
                : RouterEvents.NONE);
    this.walk = new MergingScan(router, System::nanoTime, timer);
    this.values = new ValueReader(router, System::nanoTime);
    TaskLoop loop = new TaskLoop(this::onLoop, environment);
    this.watches =
        new KeyWatches(router, router, new DirectFeeds(router, loop, WATCH_CALL), loop, WATCH_CALL);
    Rediscovery.attach(router, () -> discoverAgain(addresses, environment), timer);
    router.warmUp();
    this.layout = MetaLayout.follow(router, environment);
  }

  /** With sources of its own, so that no HTTP client and its threads stay in between. */
  private CompletableFuture<Layout> discoverAgain(
      List<String> addresses, RouterEnvironment environment) {
    LayoutSources sources = new LayoutSources(addresses, network, credentials);
    return Discovery.askOnce(sources.all(), router.layout().clusterId(), environment)
        .whenComplete((unusedResult, unusedFailure) -> sources.close());
  }

  /** The network has one loop, so tasks run one after another. */
  private void onLoop(Runnable task) {
    try {
      network.nextLoop().execute(task);
    } catch (RejectedExecutionException e) {
      if (!closed) {
        throw e;
      }
    }
  }

  private static RouterEnvironment environment(ThreadTimer timer) {
    return new RouterEnvironment(System::nanoTime, timer, new SecureRandom());
  }

  private static boolean isPresent(String className) {
    try {
      Class.forName(className, false, ClientRuntime.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException e) {
      return false;
    }
  }

  /**
   * @throws IllegalArgumentException when an address is malformed
   * @throws NotAppliedException when no cluster is found
   */
  static ClientRuntime open(
      List<String> addresses,
      @Nullable String clusterId,
      Duration timeout,
      @Nullable CertificateFiles files) {
    Credentials credentials = load(files);
    Network network = new Network(1).with(credentials);
    ThreadTimer timer = new ThreadTimer("flotilla-client-timer");
    try (LayoutSources sources = new LayoutSources(addresses, network, credentials)) {
      Layout layout = Discovery.find(sources.all(), clusterId, timeout, environment(timer)).get();
      return new ClientRuntime(network, timer, credentials, layout, addresses);
    } catch (ExecutionException e) {
      close(network, timer, credentials);
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw new NotAppliedException(Outcome.Reason.UNAVAILABLE, String.valueOf(cause.getMessage()));
    } catch (InterruptedException e) {
      close(network, timer, credentials);
      Thread.currentThread().interrupt();
      throw new NotAppliedException(Outcome.Reason.UNAVAILABLE, "interrupted while connecting");
    } catch (RuntimeException e) {
      close(network, timer, credentials);
      throw e;
    }
  }

  private static @Nullable Credentials load(@Nullable CertificateFiles files) {
    try {
      return files == null ? null : Credentials.load(files);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void close(Network network, ThreadTimer timer, @Nullable Credentials credentials) {
    timer.close();
    network.close();
    if (credentials != null) {
      credentials.close();
    }
  }

  CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    CompletableFuture<KvAnswer> answer =
        switch (request) {
          case KvRequest.Scan scan -> walk.page(scan, options);
          case KvRequest.Get get -> values.read(get, options, ValueReader.MemoryQuota.UNLIMITED);
          default -> router.execute(request, options);
        };
    return untilClosed(request.command(), answer, answer::complete);
  }

  /** Starts requests together, so that their writes can share commands. */
  List<CompletableFuture<KvAnswer>> executeAll(List<KvRequest> requests, CallOptions options) {
    // A caller's numbers depend on the positions, so its writes start in turn with the reads.
    List<KvRequest> writes =
        options.identity() == null
            ? requests.stream().filter(KvRequest::command).toList()
            : List.of();
    List<CompletableFuture<KvAnswer>> written = router.executeAll(writes, options);
    var unused =
        untilClosed(
            true,
            CompletableFuture.allOf(written.toArray(CompletableFuture[]::new)),
            closing -> written.forEach(answer -> answer.complete(closing)));
    Iterator<CompletableFuture<KvAnswer>> next = written.iterator();
    List<CompletableFuture<KvAnswer>> answers = new ArrayList<>(requests.size());
    for (KvRequest request : requests) {
      answers.add(
          request.command() && next.hasNext()
              ? next.next()
              : execute(request, options.numbered(answers.size())));
    }
    return answers;
  }

  CompletableFuture<MvccAnswer> execute(MvccRequest request, CallOptions options) {
    CompletableFuture<MvccAnswer> answer = router.execute(request, options);
    return untilClosed(request instanceof MvccRequest.Execute, answer, answer::complete);
  }

  /** Completes the answer when the client is closed, at the latest. */
  private <A> CompletableFuture<A> untilClosed(
      boolean command, CompletableFuture<A> answer, Consumer<KvAnswer.Failed> abandon) {
    if (!answer.isDone()) {
      Pending waiting = new Pending(command, abandon);
      pending.add(waiting);
      answer.whenComplete((done, failure) -> pending.remove(waiting));
      if (closed) {
        waiting.abandon();
      }
    }
    return answer;
  }

  /** Completes the future when the client is closed, at the latest. */
  void endWithClient(CompletableFuture<Void> end) {
    untilClosed(false, end, closing -> end.complete(null));
  }

  boolean isClosed() {
    return closed;
  }

  /**
   * @param name of the group; null = the first
   * @throws NotAppliedException when the cluster has none
   */
  int keyspace(@Nullable String name) {
    for (GroupView group : router.layout().groups()) {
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

  /** Names of the groups with users' keys that do not answer a probe in time. */
  List<String> unavailableGroups(CallOptions options) {
    checkMayBlock();
    Map<String, CompletableFuture<Boolean>> failed = new TreeMap<>();
    for (GroupView group : router.groups()) {
      // No request needs a group that is still being founded, or has given all its slots away.
      if (!group.isMeta() && (group.kind() == GroupKind.MVCC || group.slots() > 0)) {
        failed.put(
            group.name(),
            execute(new KvRequest.Probe(group.id()), options)
                .thenApply(KvAnswer.Failed.class::isInstance));
      }
    }
    failed.values().removeIf(probe -> !await(probe, options, ignored -> true));
    return List.copyOf(failed.keySet());
  }

  /**
   * The position of a watch on sharded keys that begins now.
   *
   * @throws NotAppliedException when a group did not answer in time
   */
  WatchPosition currentPosition(CallOptions options) {
    checkMayBlock();
    EpochRound<MvccAnswer> round = watches.askAllGroups(options, /* patient= */ false);
    var unused = untilClosed(false, round.result(), ignored -> round.stop());
    EpochRound.Result<MvccAnswer> result =
        await(
            round.result(),
            options,
            ignored -> {
              round.stop();
              return round.result().join();
            });
    if (result.failure() instanceof KvAnswer.Failed failed) {
      throw new NotAppliedException(Outcome.Reason.UNAVAILABLE, failed.message());
    }
    if (result.answers().size() < result.layout().kvGroups().size()) {
      throw new NotAppliedException(
          Outcome.Reason.UNAVAILABLE, "not all groups gave their position in time");
    }
    return KeyWatches.positionOf(result);
  }

  /** See {@link FlotillaClient#deletePrefix}. */
  long delete(KeyInterval keys, CallOptions options) {
    if (options.identity() != null) {
      throw new NotAppliedException(
          Outcome.Reason.INVALID, "a delete by prefix is many writes, so it takes no identity");
    }
    RangeDelete deletes = new RangeDelete(router, walk);
    Progress progress = Progress.start(keys);
    while (!progress.isOver()) {
      Progress before = progress;
      progress =
          awaitSteps(
              () -> {
                CompletableFuture<Progress> step =
                    deletes.step(before, RangeDelete.MAX_STEP_KEYS, options.timeoutNanos());
                return untilClosed(true, step, closing -> step.complete(before.failed(closing)));
              },
              message ->
                  before.failed(
                      KvAnswer.Failed.unanswered(0, 0, FailureCode.TIMEOUT, true, message)));
    }
    if (progress.failure() != null) {
      throw KeyspaceCalls.unanswered(progress.failure());
    }
    return progress.deleted();
  }

  void after(long delayNanos, Runnable task) {
    timer.after(Math.max(0, delayNanos), task);
  }

  /**
   * Call before a blocking operation sends anything, so that a refused one has no effect.
   *
   * @throws IllegalStateException on the client's own threads, where waiting would deadlock
   */
  void checkMayBlock() {
    if (isOwnThread()) {
      throw new IllegalStateException(
          "a blocking call where a future of this client completes; use thenApplyAsync or submit");
    }
  }

  /** Waits for an outcome. */
  <T> Outcome<T> await(
      Request<T> request, CompletableFuture<Outcome<T>> outcome, CallOptions options) {
    return await(
        outcome,
        options,
        message ->
            request.operation().command()
                ? new Outcome.Unknown<>(message)
                : new Outcome.NotApplied<>(Outcome.Reason.UNAVAILABLE, message));
  }

  /** Sends a request to an ordered keyspace and waits for the answer. */
  MvccAnswer await(MvccRequest request, CallOptions options) {
    checkMayBlock();
    boolean command = request instanceof MvccRequest.Execute;
    return await(
        execute(request, options),
        options,
        message -> KvAnswer.Failed.unanswered(0, 0, FailureCode.TIMEOUT, command, message));
  }

  /** Runs and awaits several requests in a row, each of which ends by its own deadline. */
  <T> T awaitSteps(Supplier<CompletableFuture<T>> steps, Function<String, T> unanswered) {
    checkMayBlock();
    return await(
        steps.get(),
        new CallOptions(FlotillaClientBuilder.MAX_TIMEOUT.toNanos(), null),
        unanswered);
  }

  private <T> T await(
      CompletableFuture<T> answer, CallOptions options, Function<String, T> unanswered) {
    try {
      return answer.get(options.timeoutNanos() + GRACE_NANOS, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return unanswered.apply("interrupted while waiting for the answer");
    } catch (TimeoutException | ExecutionException e) {
      // The router always answers by the deadline, so only a bug leads here.
      return unanswered.apply("no answer came: " + e);
    }
  }

  private boolean isOwnThread() {
    return network.currentLoop().inEventLoop() || timer.isCurrentThread();
  }

  @Override
  public void close() {
    leases.revokeAll();
    closed = true;
    watches.close();
    layout.ifPresent(MetaFollower::close);
    connections.close();
    pending.forEach(Pending::abandon);
    close(network, timer, credentials);
  }
}
