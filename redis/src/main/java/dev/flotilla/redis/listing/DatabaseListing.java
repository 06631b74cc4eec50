package dev.flotilla.redis.listing;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.scan.EpochRound;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.kv.v1.CountKeyspace;
import dev.flotilla.proto.kv.v1.DatabaseCount;
import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.proto.kv.v1.KeyspaceCount;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.syntax.Glob;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lists, counts and deletes the keys of a Redis database across all Raft groups, for commands such
 * as SCAN, KEYS, DBSIZE and FLUSHDB. A listing proceeds page by page, so it is one instant only
 * under a range lock.
 */
public final class DatabaseListing {
  private static final int KEYS_PER_PAGE = 1000;
  private static final ByteString MATCH_ALL = ByteString.copyFromUtf8("*");

  /** The approximate heap overhead of a listed key, in addition to its name. */
  private static final int KEY_OVERHEAD_BYTES = 64;

  /**
   * The maximum number of times that DBSIZE polls while groups are still counting the expired keys
   * that must be subtracted. After that, DBSIZE falls back to listing the keys.
   */
  private static final int MAX_COUNT_STEPS = 10_000;

  /**
   * The maximum time that SCAN spends skipping expired keys before it returns a cursor. Each
   * skipped key may cost a disk read.
   */
  private static final long MAX_SKIP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /**
   * A listing yields to clients only for this long. A group drops a snapshot once many names have
   * changed, and the listing would then start again under its lock.
   */
  private static final long MAX_PACED_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * The parameters of a listing.
   *
   * @param user the caller; SCAN cursors are stored in the cluster, and limited per user
   * @param prefix the key prefix of the database
   * @param type the name of the only type to list, or null for all types
   * @param cursor the cursor to resume from, or 0 to start at the first key
   * @param limit the maximum number of keys to examine
   * @param countOnly whether only the number of matches is needed
   * @param within the range of stored keys to examine, in which case no cursor is stored, or null
   *     for all keys
   * @param maxBytes the memory usage at which the listing fails as too large
   * @param takesLock whether the listing takes a range lock of its own
   */
  public record Query(
      String user,
      ByteString prefix,
      ByteString pattern,
      @Nullable ByteString type,
      long cursor,
      long limit,
      boolean countOnly,
      @Nullable KeyInterval within,
      long maxBytes,
      boolean takesLock) {

    /** Returns the keys that a range lock must cover, whatever the cursor or the type. */
    public KeyPattern lockedKeys() {
      Glob glob = Glob.of(pattern);
      return KeyPatterns.of(prefix.concat(glob.literalPrefix()), glob.literalInfix());
    }

    /** Returns the query to run under its lock, which is the same for all users. */
    Query underLock() {
      return new Query(
          "",
          prefix,
          pattern,
          type,
          cursor,
          limit,
          countOnly,
          within,
          maxBytes,
          /* takesLock= */ false);
    }

    /** Returns the range of stored keys that begin with the pattern's literal prefix. */
    public KeyInterval range() {
      ByteString start = prefix.concat(Glob.of(pattern).literalPrefix());
      return KeyInterval.ofPrefix(
          start.substring(0, Math.min(start.size(), RedisKeys.MAX_KEY_BYTES)));
    }

    /** Returns whether the query asks for a whole database's size, which the counters provide. */
    boolean isDatabaseSize() {
      return countOnly
          && pattern.equals(MATCH_ALL)
          && type == null
          && cursor == 0
          && limit == Long.MAX_VALUE
          && within == null;
    }

    private boolean returnsCursor() {
      return limit != Long.MAX_VALUE && within == null;
    }

    public boolean accepts(Glob glob, ByteString name, KeyType found) {
      return (type == null || Arguments.is(type, found.redisName()))
          && glob.matches(name.substring(prefix.size()));
    }
  }

  /** The result of a listing, which is fully populated once its future completes. */
  public static final class Result {
    private final List<ByteString> keys = new ArrayList<>();
    private long count;
    private KeyInterval covered;
    private long cursor;
    private Reply.@Nullable Failure error;
    private @Nullable Failed failure;
    private boolean lacksMemory;
    private boolean isTooLarge;
    private long examined;
    private long bytes;

    public Result(KeyInterval covered) {
      this.covered = covered;
    }

    static Result of(Query query, Failed failed) {
      Result result = new Result(query.range());
      result.failure = failed.code().retryable() ? failed : null;
      result.error = (Reply.Failure) EngineErrors.of(failed);
      return result;
    }

    /** Returns the matching keys, with their database prefix. */
    public List<ByteString> keys() {
      return keys;
    }

    public long count() {
      return count;
    }

    /** Returns the examined range. */
    public KeyInterval covered() {
      return covered;
    }

    /** Returns the end of the examined range. */
    public @Nullable ByteString end() {
      return covered.end();
    }

    /** Returns the cursor for the next page, or 0 if there are no further keys. */
    public long cursor() {
      return cursor;
    }

    public Reply.@Nullable Failure error() {
      return error;
    }

    /** Returns the failure that caused the error if a retry may succeed, and otherwise null. */
    public @Nullable Failed transientFailure() {
      return failure;
    }

    /** Returns whether the listing was abandoned because the balancer has too little memory. */
    public boolean lacksMemory() {
      return lacksMemory;
    }

    /** Returns whether the listing was abandoned because it exceeded {@code maxBytes}. */
    public boolean isTooLarge() {
      return isTooLarge;
    }

    public long bytes() {
      return bytes;
    }
  }

  private final KvService router;

  private final RouterEnvironment environment;

  private final MergingScan scan;

  private final ScanCursors cursors;
  private final LockedListings locked;

  private final Executor loop;

  public DatabaseListing(KvService router, EngineEnvironment engine) {
    this.router = router;
    this.environment = engine.router();
    this.scan = new MergingScan(router, environment.ticker(), environment.timer());

    this.cursors = new ScanCursors(router, environment);
    this.loop = engine.loop();
    this.locked = new LockedListings(router, engine, this::listPages);
  }

  /** Returns whether the cluster's level permits range locks. Thread-safe. */
  public boolean hasRangeLocks() {
    return router.layout().level() >= Levels.V0_8;
  }

  /**
   * Runs a listing. {@code reserveMemory} is called on the event loop after each page with the size
   * of the result so far, and returns false to abandon the listing.
   */
  public CompletableFuture<Result> list(Query query, LongPredicate reserveMemory) {
    return query.takesLock
        ? locked.list(query.underLock(), reserveMemory)
        : listPages(query, reserveMemory, null);
  }

  private CompletableFuture<Result> listPages(
      Query query,
      LongPredicate reserveMemory,
      @Nullable Supplier<CompletableFuture<Long>> takeSnapshot) {
    Lister lister = new Lister(query, reserveMemory);
    lister.takeSnapshot = takeSnapshot;
    if (query.isDatabaseSize()) {
      lister.readCounters();
    } else if (query.cursor == 0) {
      lister.readPage(lister.result.covered);
    } else {
      then(cursors.find(query.user, query.cursor), lister.done, lister::resume);
    }
    return lister.done;
  }

  /**
   * Continues on the event loop when a step completes. Callbacks are used because a chain of
   * futures would grow with the number of pages.
   */
  private <T> void then(CompletableFuture<T> step, CompletableFuture<?> overall, Consumer<T> next) {
    var unused =
        LoopFutures.toLoop(step, loop)
            .thenAccept(next)
            .exceptionally(unexpected -> {
              overall.completeExceptionally(unexpected);
              return null;
            });
  }

  /**
   * Returns the options of a request. The policy resends a request that a transaction's lock
   * blocks, because the lock may outlast the request's timeout.
   */
  private CallOptions options(LockWaitPolicy retryPolicy) {
    return new CallOptions(ClusterTimeouts.timeoutNanos(router), null, retryPolicy);
  }

  private final class Lister {
    final Query query;
    final LongPredicate reserveMemory;
    final Glob glob;

    /** A literal substring of every match, by which the groups may filter their keys. */
    final ByteString infix;

    final LockWaitPolicy retryPolicy = new LockWaitPolicy(environment.ticker());
    final long startNanos = environment.ticker().nanoTime();
    final Result result;
    final CompletableFuture<Result> done = new CompletableFuture<>();
    int countSteps;

    /** Unless null, gives the snapshot from which to read the pages after the first. */
    @Nullable Supplier<CompletableFuture<Long>> takeSnapshot;

    long snapshot;

    Lister(Query query, LongPredicate reserveMemory) {
      this.query = query;
      this.reserveMemory = reserveMemory;
      this.glob = Glob.of(query.pattern);
      ByteString literal = glob.literalInfix();
      this.infix = literal.substring(0, Math.min(literal.size(), RedisKeys.MAX_KEY_BYTES));
      this.result = new Result(query.within == null ? query.range() : query.within);
    }

    /** Sums the key counters of all groups, which a {@link CounterRound} reads. */
    void readCounters() {
      CountKeyspace countRequest =
          CountKeyspace.newBuilder().setDatabase(RedisKeys.databaseOf(query.prefix)).build();
      then(CounterRound.run(router, environment, countRequest), done, this::onCounters);
    }

    void onCounters(EpochRound.Result<KvAnswer> round) {
      if (round.failure() == null) {
        result.count = CounterRound.countsOf(round).mapToLong(DatabaseCount::getKeys).sum();
        done.complete(result);
      } else if (round.failure() instanceof Failed failed) {
        retryOrFail(failed, this::readCounters);
      } else if (round.failure() instanceof KvAnswer.KeyCounts counted
          && counted.count().getState() == KeyspaceCount.State.STATE_COUNTING_EXPIRED
          && ++countSteps < MAX_COUNT_STEPS) {
        readCounters();
      } else {
        readPage(result.covered); // A group's counters are currently unusable, so count by listing.
      }
    }

    void resume(KvAnswer cursor) {
      if (cursor instanceof KvAnswer.Found found) {
        result.covered = result.covered.intersect(new KeyInterval(found.value(), null));
        readPage(result.covered);
      } else if (cursor instanceof Failed failed) {
        fail(failed);
      } else {
        fail(Reply.error("ERR invalid cursor"));
      }
    }

    void readPage(KeyInterval rest) {
      int keys = (int) Math.min(KEYS_PER_PAGE, query.limit - result.examined);
      KvRequest.Scan request =
          query.type == null
              ? KvRequest.Scan.names(rest, keys)
              : new KvRequest.Scan(rest, keys, /* withValues= */ false);
      // Pages without a snapshot belong to a short call, or to one whose lock holds up writers.
      boolean isPaced =
          snapshot != 0 && environment.ticker().nanoTime() - startNanos < MAX_PACED_NANOS;
      request = request.withBackground(isPaced ? BackgroundKind.LISTING : null);
      long skipNanos = query.returnsCursor() ? MAX_SKIP_NANOS : Long.MAX_VALUE;
      then(
          scan.page(request.withInfix(infix).withAsOf(snapshot), options(retryPolicy), skipNanos),
          done,
          answer -> {
            if (answer instanceof KvAnswer.Keys page) {
              retryPolicy.recordProgress();
              boolean outOfTime = environment.ticker().nanoTime() - startNanos >= skipNanos;
              // The groups may have examined many keys that they filtered out or skipped as
              // expired. So count the whole requested page against the limit if there is a filter
              // or the time is up, which bounds the work of one SCAN call.
              result.examined += infix.isEmpty() && !outOfTime ? page.keys().size() : keys;
              onPage(page);
            } else {
              retryOrFail((Failed) answer, () -> readPage(rest));
            }
          });
    }

    void onPage(KvAnswer.Keys page) {
      page.keys().forEach(this::add);
      ByteString next = page.next();
      if (result.bytes > query.maxBytes) {
        result.isTooLarge = true;
        String limit = EngineErrors.formatMebibytes(query.maxBytes);
        fail(Reply.error("ERR a list of keys may take at most " + limit + "; use SCAN"));
      } else if (!reserveMemory.test(result.bytes)) {
        result.lacksMemory = true;
        done.complete(result);
      } else if (next == null) {
        cursors.end(query.user, query.cursor);
        done.complete(result);
      } else if (result.examined < query.limit && takeSnapshot != null && snapshot == 0) {
        then(
            takeSnapshot.get(),
            done,
            taken -> {
              snapshot = taken;
              readPage(result.covered.startingAt(next));
            });
      } else if (result.examined < query.limit) {
        readPage(result.covered.startingAt(next));
      } else if (query.within != null) {
        result.covered = new KeyInterval(result.covered.start(), next);
        done.complete(result);
      } else {
        result.covered = new KeyInterval(result.covered.start(), next);
        then(
            cursors.store(query.user, query.cursor, next),
            done,
            number -> {
              result.cursor = number;
              done.complete(result);
            });
      }
    }

    void add(KvAnswer.Key key) {
      if (query.accepts(glob, key.name(), KeyType.of(key.type()))) {
        result.count++;
        if (!query.countOnly) {
          result.keys.add(key.name());
          result.bytes += key.name().size() + KEY_OVERHEAD_BYTES;
        }
      }
    }

    void retryOrFail(Failed failed, Runnable step) {
      if (retryPolicy.shouldRetryAfter(failed)) {
        step.run();
      } else {
        fail(failed);
      }
    }

    void fail(Failed failed) {
      result.failure = failed.code().retryable() ? failed : null;
      fail(EngineErrors.of(failed));
    }

    void fail(Reply error) {
      result.keys.clear();
      result.bytes = 0;
      result.error = (Reply.Failure) error;
      done.complete(result);
    }
  }

  /**
   * Empties whole databases, and completes with the reply for the client.
   *
   * @param ranges the keys of each database
   */
  public CompletableFuture<Reply> delete(List<KeyInterval> ranges) {

    int databases = ranges.stream().mapToInt(keys -> 1 << RedisKeys.databaseOf(keys.start())).sum();
    return new AtomicFlush(router, environment, loop, databases).start();
  }
}
