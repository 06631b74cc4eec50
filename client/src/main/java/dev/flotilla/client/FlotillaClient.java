package dev.flotilla.client;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.RawClient;
import dev.flotilla.common.range.KeyInterval;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client of a Flotilla cluster. It finds the cluster through any node or balancer, sends each
 * request to the leader that owns its key, follows changes of leaders and members, and retries
 * until the deadline. A retried write takes effect once.
 *
 * {@snippet :
 * try (FlotillaClient client = FlotillaClient.connect("127.0.0.1:7001")) {
 *   client.put("greeting", "hello");
 *   String greeting = client.get("greeting").orElseThrow().text();
 *   long visits = client.add("visits", 1);
 * }
 * }
 *
 * <p>Blocking calls return the value, or throw a {@link FlotillaException} whose type says whether
 * the request may have taken effect. {@link #submit} never throws for that: it completes with an
 * {@link Outcome}. A condition that does not hold is a normal result, not an error.
 *
 * <p>With a {@linkplain FlotillaClientBuilder#token(String) token} the client talks to balancers
 * only, and has the permissions of the token's user.
 *
 * <p>One client per process is enough. It is thread-safe, and sends concurrent requests in batches.
 */
public final class FlotillaClient implements AutoCloseable {
  /** The maximum number of concurrent requests of one {@link #executeAll}. */
  private static final int MAX_IN_FLIGHT = 1_000;

  /** The maximum length of a caller's name, the same as for the HTTP header {@code X-Client-Id}. */
  private static final int MAX_NAME_CHARS = 256;

  static {
    // Lets Flotilla's command-line tools send requests that the public API lacks.
    RawClient.register(client ->
        new RuntimeRawClient(((FlotillaClient) client).runtime, ((FlotillaClient) client).options));
  }

  final ClientRuntime runtime;
  final CallOptions options;

  /** Whether {@link #close} closes the connections, which derived clients only share. */
  private final boolean ownsRuntime;

  FlotillaClient(ClientRuntime runtime, CallOptions options, boolean ownsRuntime) {
    this.runtime = runtime;
    this.options = options;
    this.ownsRuntime = ownsRuntime;
  }

  /**
   * Connects to a cluster by any of its addresses: {@code host:port} of a node, or {@code
   * http://host:port} of a balancer. One is enough; several help when one is down. Waits up to ten
   * seconds for a cluster that is still starting.
   *
   * {@snippet :
   * FlotillaClient client = FlotillaClient.connect("10.0.0.1:7001", "http://balancer:8080");
   * }
   *
   * @throws IllegalArgumentException when an address is malformed
   * @throws NotAppliedException when no cluster is found; the message says what each address
   *     answered
   */
  public static FlotillaClient connect(String... addresses) {
    return builder(addresses).connect();
  }

  /**
   * Connects with settings other than the defaults.
   *
   * {@snippet :
   * FlotillaClient client =
   *     FlotillaClient.builder("127.0.0.1:7001").timeout(Duration.ofSeconds(1)).connect();
   * }
   */
  public static FlotillaClientBuilder builder(String... addresses) {
    return new FlotillaClientBuilder(List.of(addresses));
  }

  /**
   * Returns a client with another timeout for each request. It shares this client's connections,
   * and closing it does nothing.
   *
   * {@snippet :
   * Optional<StoredValue> value = client.withTimeout(Duration.ofMillis(200)).get("greeting");
   * }
   */
  public FlotillaClient withTimeout(Duration timeout) {
    return new FlotillaClient(
        runtime,
        new CallOptions(FlotillaClientBuilder.checkedNanos(timeout), options.identity()),
        /* ownsRuntime= */ false);
  }

  /**
   * Returns a client for one idempotent write, which the caller may resend even from another
   * process. With the same name and sequence number the write takes effect once, and each attempt
   * gets the same result. A new write needs a new number; a different write with an old number is
   * rejected. Without an identity, only the client's internal retries are deduplicated. After an
   * unknown outcome, an {@code UNAVAILABLE} failure does not settle the earlier attempt, so keep
   * the number.
   *
   * {@snippet :
   * long stock = client.withIdentity("orders-7c1f0a52-9f1e", 4711).add("stock", -1);
   * }
   *
   * @param name the caller's name, which must be unique in the cluster and secret: another client
   *     with this name can use up its sequence numbers
   * @param seq the write's sequence number, 1 or more
   */
  public FlotillaClient withIdentity(String name, long seq) {
    if (name.isEmpty() || name.length() > MAX_NAME_CHARS || name.contains("\n")) {
      throw new IllegalArgumentException(
          "a caller's name has 1 to " + MAX_NAME_CHARS + " characters and no line break");
    }
    return new FlotillaClient(
        runtime,
        new CallOptions(options.timeoutNanos(), CallerIdentity.of(name, seq, 0)),
        /* ownsRuntime= */ false);
  }

  /**
   * Returns the value of a key, or empty if the key is absent.
   *
   * {@snippet :
   * String greeting = client.get("greeting").map(StoredValue::text).orElse("nobody said hello");
   * }
   *
   * @throws NotAppliedException when there was no answer in time
   */
  public Optional<StoredValue> get(String key) {
    return execute(Request.get(key));
  }

  /**
   * Sets a key. Returns when a majority of its group has it on disk.
   *
   * {@snippet :
   * client.put("greeting", "hello");
   * }
   *
   * @return the key's new revision
   * @throws FlotillaException when the write failed or its outcome is unknown; see the exception's
   *     type
   */
  public long put(String key, String value) {
    return execute(Request.put(key, value)).revision();
  }

  /**
   * Deletes a key if it exists.
   *
   * {@snippet :
   * boolean existed = client.delete("greeting");
   * }
   *
   * @return whether the key existed
   * @throws FlotillaException when the delete failed or its outcome is unknown; see the exception's
   *     type
   */
  public boolean delete(String key) {
    return execute(Request.delete(key)).existed();
  }

  /**
   * Deletes all keys with a prefix, in steps of up to 1,000 keys. It is not a transaction: a key
   * that is written meanwhile may stay. The timeout applies to each request, not to the whole call.
   *
   * {@snippet :
   * long deleted = client.deletePrefix("session:");
   * }
   *
   * @return how many keys it deleted
   * @throws IllegalArgumentException when the prefix is empty; see {@link #deleteAll}
   * @throws NotAppliedException when it failed and deleted nothing
   * @throws UnknownOutcomeException when it stopped midway; call it again to delete the rest
   */
  public long deletePrefix(String prefix) {
    if (prefix.isEmpty()) {
      throw new IllegalArgumentException("the prefix is empty; deleteAll() deletes every key");
    }
    return runtime.delete(KeyInterval.ofPrefix(Utf8.of(prefix)), options);
  }

  /**
   * Deletes every sharded key, like {@link #deletePrefix}. The sharded keys are those that this
   * class reads and writes. The keys of a {@link Keyspace} are separate, and are not affected.
   *
   * {@snippet :
   * long deleted = client.deleteAll();
   * }
   */
  public long deleteAll() {
    return runtime.delete(KeyInterval.ofPrefix(Utf8.of("")), options);
  }

  /**
   * Atomically deletes a key and returns its last value; see {@link Request#getAndDelete}.
   *
   * {@snippet :
   * Optional<StoredValue> invitation = client.getAndDelete("invitation:x7f");
   * }
   *
   * @return empty when the key was absent
   * @throws FlotillaException when the delete failed or its outcome is unknown; see the exception's
   *     type
   */
  public Optional<StoredValue> getAndDelete(String key) {
    return execute(Request.getAndDelete(key));
  }

  /**
   * Sets a new time to live for a key if it exists.
   *
   * {@snippet :
   * boolean alive = client.touch("session:7", Duration.ofMinutes(30));
   * }
   *
   * @return whether the key exists
   * @throws FlotillaException when the request failed or its outcome is unknown; see the
   *     exception's type
   */
  public boolean touch(String key, Duration timeToLive) {
    return execute(Request.touch(key, timeToLive)).existed();
  }

  /**
   * Atomically reads a key and sets a new time to live; see {@link Request#getAndTouch}.
   *
   * {@snippet :
   * Optional<StoredValue> session = client.getAndTouch("session:7", Duration.ofMinutes(30));
   * }
   *
   * @return empty when the key is absent
   * @throws FlotillaException when the request failed or its outcome is unknown; see the
   *     exception's type
   */
  public Optional<StoredValue> getAndTouch(String key, Duration timeToLive) {
    return execute(Request.getAndTouch(key, timeToLive));
  }

  /**
   * Atomically adds to a counter. An absent key counts as 0.
   *
   * {@snippet :
   * long visits = client.add("visits", 1);
   * }
   *
   * @return the sum
   * @throws FlotillaException when the add failed or its outcome is unknown; see the exception's
   *     type
   */
  public long add(String key, long delta) {
    return execute(Request.add(key, delta)).sum();
  }

  /**
   * Returns the counter stored under a key, without sending a request.
   *
   * {@snippet :
   * boolean allowed = client.counter("calls/alice").ttl(Duration.ofMinutes(1)).incrementUpTo(100);
   * }
   */
  public Counter counter(String key) {
    return new Counter(this, key, null);
  }

  /**
   * Returns the typed values below a prefix, without sending a request.
   *
   * {@snippet :
   * Optional<String> name = client.store("name/", Codec.text()).get("7");
   * }
   */
  public <T> Store<T> store(String prefix, Codec<T> codec) {
    return new Store<>(this, prefix, codec);
  }

  /**
   * Returns the job queue with this name, without sending a request.
   *
   * {@snippet :
   * client.queue("mail", Codec.text()).enqueue("ann@example.com");
   * }
   *
   * @param name up to 100 letters, digits or characters of {@code ._:-}
   */
  public <T> JobQueue<T> queue(String name, Codec<T> codec) {
    return new JobQueue<>(this, name, codec);
  }

  /**
   * Streams all keys with a prefix in ascending order, fetching pages on demand. See {@link
   * Request#scan} for the guarantees across pages.
   *
   * {@snippet :
   * List<String> users = client.scan("user:").map(StoredKey::text).toList();
   * }
   *
   * @throws NotAppliedException also while the stream is consumed, when a page times out
   */
  public Stream<StoredKey> scan(String prefix) {
    return scan(Request.scan(prefix));
  }

  /**
   * Streams all keys that a scan request selects, fetching pages on demand. The request's {@code
   * limit} is only the size of a page.
   *
   * {@snippet :
   * client.scan(Request.scan("user:").withValues()).forEach(System.out::println);
   * }
   *
   * @throws NotAppliedException also while the stream is consumed, when a page times out
   */
  public Stream<StoredKey> scan(Request.Scan scan) {
    return Stream.iterate(
            Optional.of(execute(scan)),
            Optional::isPresent,
            page -> page.flatMap(KeyPage::cursor).map(cursor -> execute(scan.after(cursor))))
        .flatMap(page -> page.stream().flatMap(present -> present.keys().stream()));
  }

  /**
   * Watches all keys with a prefix, starting now. To get the current keys too, scan after this
   * call: a change made during the scan has a larger revision.
   *
   * {@snippet :
   * ShardedWatch watch = client.watch("user:");
   * List<StoredKey> users = client.scan("user:").toList();
   * }
   *
   * @throws NotAppliedException when a group did not answer in time
   */
  public ShardedWatch watch(String prefix) {
    return ShardedWatch.fromNow(
        runtime, options, KeyInterval.ofPrefix(Utf8.of(prefix)), /* namesOnly= */ false);
  }

  /**
   * Resumes an earlier watch, which may be from another process.
   *
   * {@snippet :
   * ShardedWatch first = client.watch("user:");
   * ShardedWatch second = client.watch("user:", first.position());
   * }
   *
   * @param position from {@link ShardedWatch#position}, or the id of an event from a balancer
   * @throws IllegalArgumentException when the position is malformed
   */
  public ShardedWatch watch(String prefix, String position) {
    WatchPosition from =
        WatchPosition.parse(position)
            .orElseThrow(
                () -> new IllegalArgumentException("not the position of a watch: " + position));
    return new ShardedWatch(
        runtime, options, KeyInterval.ofPrefix(Utf8.of(prefix)), /* namesOnly= */ false, from);
  }

  /** Watches the names of keys, and also reports when one gets a new time to live. */
  ShardedWatch watchNames(String prefix) {
    return ShardedWatch.fromNow(
        runtime, options, KeyInterval.ofPrefix(Utf8.of(prefix)), /* namesOnly= */ true);
  }

  /**
   * Executes a request and waits for its result.
   *
   * {@snippet :
   * client.execute(Request.put("session:7", "alice").ttl(Duration.ofMinutes(30)));
   * }
   *
   * @throws NotAppliedException when the request had no effect
   * @throws UnknownOutcomeException when the request may have taken effect
   */
  public <T> T execute(Request<T> request) {
    return await(request).orElseThrow();
  }

  /**
   * Executes a write or a transaction if its conditions hold, and waits for the result.
   *
   * {@snippet :
   * boolean mine = client.execute(Request.put("lock", "me").ifAbsent()).isPresent();
   * }
   *
   * @return empty when the condition did not hold and the write had no effect
   * @throws NotAppliedException when the write had no effect for another reason
   * @throws UnknownOutcomeException when the write may have taken effect
   */
  public <T> Optional<T> execute(Conditional<T> request) {
    Outcome<T> outcome = await(request);
    return outcome instanceof Outcome.NotApplied<T> notApplied
            && notApplied.reason() == Outcome.Reason.CONDITION
        ? Optional.empty()
        : Optional.of(outcome.orElseThrow());
  }

  <T> Outcome<T> await(Request<T> request) {
    runtime.checkMayBlock();
    return runtime.await(request, submit(request), options);
  }

  /**
   * Executes independent requests concurrently, in no particular order, and waits for all of them.
   *
   * {@snippet :
   * List<Outcome<WriteResult>> outcomes =
   *     client.executeAll(List.of(Request.put("a", "1"), Request.put("b", "2")));
   * }
   *
   * @return the outcomes, in the order of the requests. After {@link #withIdentity}, the requests
   *     use consecutive sequence numbers, starting with the given one.
   */
  public <T> List<Outcome<T>> executeAll(List<? extends Request<T>> requests) {
    runtime.checkMayBlock();
    List<CompletableFuture<Outcome<T>>> submitted = new ArrayList<>(requests.size());
    List<Outcome<T>> outcomes = new ArrayList<>(requests.size());
    while (submitted.size() < requests.size()) {
      int from = submitted.size();
      List<? extends Request<T>> chunk =
          requests.subList(from, Math.min(requests.size(), from + MAX_IN_FLIGHT / 2));
      while (from + chunk.size() - outcomes.size() > MAX_IN_FLIGHT) {
        awaitNext(requests, submitted, outcomes);
      }
      Iterator<CompletableFuture<KvAnswer>> answers =
          runtime
              .executeAll(
                  chunk.stream().map(Request::operation).toList(),
                  options.withSeqOffset(from),
                  runtime::executeWhole)
              .iterator();
      for (Request<T> request : chunk) {
        submitted.add(outcomeOf(request, answers.next()));
      }
    }
    while (outcomes.size() < submitted.size()) {
      awaitNext(requests, submitted, outcomes);
    }
    return outcomes;
  }

  private <T> void awaitNext(
      List<? extends Request<T>> requests,
      List<CompletableFuture<Outcome<T>>> submitted,
      List<Outcome<T>> outcomes) {
    int next = outcomes.size();
    outcomes.add(runtime.await(requests.get(next), submitted.get(next), options));
  }

  /**
   * Executes a request without waiting. The future always completes normally, by the deadline or
   * shortly after. Dependent stages run on the client's own threads and must not block; use the
   * {@code Async} methods for stages that do.
   *
   * {@snippet :
   * client.submit(Request.add("visits", 1)).thenAccept(result -> {
   *   if (result instanceof Outcome.Applied<AddResult> done) {
   *     System.out.println(done.value().sum());
   *   }
   * });
   * }
   */
  public <T> CompletableFuture<Outcome<T>> submit(Request<T> request) {
    return outcomeOf(request, runtime.executeWhole(request.operation(), options));
  }

  private <T> CompletableFuture<Outcome<T>> outcomeOf(
      Request<T> request, CompletableFuture<KvAnswer> sent) {
    return sent.thenApply(answer -> request.outcome(runtime.withGroupName(answer)));
  }

  /**
   * Runs a function as an optimistic transaction over any sharded keys, and returns its result. The
   * writes commit atomically, and only if nothing that the function read has changed. Otherwise the
   * function is retried until the timeout, so it should have no side effects. Calls to this client
   * from within the function are not part of the transaction.
   *
   * {@snippet :
   * String moved = client.transact(tx -> {
   *   String value = tx.get("old").orElseThrow().text();
   *   tx.delete("old");
   *   tx.put("new", value);
   *   return value;
   * });
   * }
   *
   * <p>Two reads of one attempt may see different points in time. A result or an exception reaches
   * the caller only after the reads have been validated. After an exception nothing is written.
   *
   * @throws NotAppliedException when nothing was written, and always after {@link #withIdentity}: a
   *     retry may write something else, so a sequence number cannot identify the transaction
   * @throws UnknownOutcomeException when either all writes or none took effect; the function is not
   *     retried. Another call is safe if the function writes a marker key, and stops if that exists
   * @throws IllegalStateException when called from the function of another transaction
   */
  public <T extends @Nullable Object> T transact(Function<Transaction, T> function) {
    runtime.checkMayBlock();
    return runtime.transactions(options).run(function);
  }

  /**
   * Like {@link #transact}, without waiting. The function runs on a virtual thread and may block.
   * The future completes exceptionally only with an exception that the function itself throws.
   * Cancelling the future stops the transaction before its next request. {@code cancel} returns
   * true only if nothing was written; after false, the future reports the outcome. {@code
   * orTimeout} stops it too, but a commit that was sent by then may take effect.
   *
   * {@snippet :
   * client.transactAsync(tx -> tx.getAll("ann", "bob")).thenAccept(System.out::println);
   * }
   *
   * @throws NotAppliedException when this client was returned by {@link #withIdentity}
   */
  public <T extends @Nullable Object> CompletableFuture<Outcome<T>> transactAsync(
      Function<Transaction, T> function) {
    return runtime.transactions(options).start(function, runtime::checkMayBlock);
  }

  /**
   * Waits without a time limit for a lock that a transaction can {@linkplain Transaction#require
   * require}. The lock is the sharded key itself, and is unrelated to a {@link Keyspace#lock} of
   * the same name. The threads of one client take turns, but clients have no particular order.
   *
   * {@snippet :
   * try (ShardedLock lock = client.shardedLock("lock/{sku7}")) {
   *   System.out.println("mine, with token " + lock.token());
   * }
   * }
   *
   * @throws IllegalStateException when this thread holds the lock, which is not reentrant
   */
  public ShardedLock shardedLock(String key) {
    runtime.heldLocks.checkNotHeld(HeldLocks.SHARDED, key);
    return shardedLock(key, Lock.FOREVER).orElseThrow();
  }

  /**
   * Like {@link #shardedLock(String)}, with a time limit.
   *
   * @param timeout how long to wait, or zero to take the lock only if it is free
   * @return empty when the lock did not become free in time
   * @throws NotAppliedException when a failure has prevented taking the lock
   */
  public Optional<ShardedLock> shardedLock(String key, Duration timeout) {
    return new ShardedLockWaiter(runtime, options, key).await(timeout);
  }

  /**
   * Returns the first keyspace (an etcd-compatible MVCC store in one Raft group), for
   * configuration, service discovery, locks and elections.
   *
   * {@snippet :
   * Lock lock = client.keyspace().lock("jobs/nightly");
   * }
   *
   * @throws NotAppliedException with the reason {@code INVALID} when the cluster has none
   */
  public Keyspace keyspace() {
    return keyspaceOf(runtime.keyspace(null));
  }

  /**
   * Returns the keyspace that is stored in the named group.
   *
   * {@snippet :
   * Lock lock = client.keyspace("jobs").lock("nightly");
   * }
   *
   * @throws NotAppliedException with the reason {@code INVALID} when there is no such keyspace
   */
  public Keyspace keyspace(String group) {
    return keyspaceOf(runtime.keyspace(group));
  }

  private Keyspace keyspaceOf(int group) {
    return new Keyspace(
        new KeyspaceCalls(runtime, new CallOptions(options.timeoutNanos(), null), group));
  }

  /**
   * Checks the cluster's health: sends each group a request that needs its quorum and changes no
   * key.
   *
   * {@snippet :
   * boolean healthy = client.withTimeout(Duration.ofSeconds(1)).unavailableGroups().isEmpty();
   * }
   *
   * @return names of the groups that did not answer in time
   */
  public List<String> unavailableGroups() {
    return runtime.unavailableGroups(new CallOptions(options.timeoutNanos(), null));
  }

  /**
   * Closes the {@link Worker}s, and then the connections. Requests in flight end as {@link
   * Outcome.Unknown}, or as {@link Outcome.NotApplied} for reads.
   *
   * {@snippet :
   * client.close();
   * }
   */
  @Override
  public void close() {
    if (ownsRuntime) {
      runtime.close();
    }
  }
}
