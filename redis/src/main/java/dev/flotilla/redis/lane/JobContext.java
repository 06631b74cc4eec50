package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.pubsub.MessageLog;
import dev.flotilla.redis.pubsub.PubSubCommands;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.Channels;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.DatabaseKeys;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.ItemSummary;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyRights;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.NeedsMoreTime;
import dev.flotilla.redis.view.NotReadYet;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.view.RunAborted;
import dev.flotilla.redis.waiting.Wait;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Runs the commands of one job, and is the context of their handlers. */
final class JobContext implements CommandContext {
  private static final Reply NOT_READ = Reply.error("ERR not read yet");

  /** Each command has a limit, but thousands of them could hold a shared thread for hours. */
  private static final int MAX_MULTI_SECONDS = 10;

  private final LaneRun run;
  private final Job job;
  private final JobResult result;
  final @Nullable JobTrace trace;
  private KeyRights rights = KeyRights.ALL;
  private DatabaseView view;
  private @Nullable RandomGenerator random;
  private boolean inScript;
  private boolean countsLookups;
  private long bytesTouched;
  private long startNanos;

  /** The command as the client has sent it, also while a script calls others. */
  private @Nullable Invocation running;

  /** Its keys, once the audit log needs them. */
  private @Nullable Set<ByteString> named;

  JobContext(LaneRun run, Job job) {
    this.run = run;
    this.job = job;
    this.result = job.result;
    this.trace = JobTrace.isWanted(run.context, job) ? new JobTrace(run) : null;
    result.trace = trace;
    this.view = inDatabase(job.database);
  }

  /**
   * @throws RunAborted if the job must have no effect
   */
  Reply run() {
    startNanos = job.isCompound() ? run.context.nanoTime() : 0;
    Map<ByteString, Long> watched = job.watched;
    if (watched == null) {
      return run(job.commands.getFirst());
    }
    if (hasChanged(watched)) {
      return Reply.NULL_ARRAY;
    }
    List<Reply> replies = new ArrayList<>(job.commands.size());
    MultiReplies room = new MultiReplies();

    for (Invocation command : job.commands) {
      if (checkPace() > TimeUnit.SECONDS.toNanos(MAX_MULTI_SECONDS)) {
        throw new LimitExceeded(
            "ERR a MULTI may compute for at most " + MAX_MULTI_SECONDS + " seconds");
      }
      replies.add(command.local() ? Reply.NULL : run(command));
      if (!room.add(replies.getLast())) {
        throw new LimitExceeded(MultiReplies.TOO_LARGE);
      }
    }
    return Reply.array(replies);
  }

  /** Returns for how long the job has run. */
  private long checkPace() {
    long nanos = run.context.nanoTime() - startNanos;
    if (nanos > run.pace.maxNanos) {
      throw NeedsMoreTime.INSTANCE;
    }
    return nanos;
  }

  private boolean hasChanged(Map<ByteString, Long> watched) {
    List<BatchKey> keys = new ArrayList<>(watched.size());
    for (Map.Entry<ByteString, Long> entry : watched.entrySet()) {
      BatchKey key = run.use(entry.getKey());
      run.need(key);
      if (key.version != null || (key.isRead() && key.changeRevision != entry.getValue())) {
        return true;
      }
      keys.add(key);
    }
    keys.forEach(run::look);
    return false;
  }

  private Reply run(Invocation command) {
    running = command;
    named = null;
    rights = command.rights();
    int database = result.database;
    Reply reply = invoke(command.spec(), command.arguments(), command.plainSet());
    if (command.spec().has(CommandFlag.RUNS_SCRIPT)) {
      select(database);
    }
    return reply;
  }

  private Reply invoke(CommandSpec spec, List<ByteString> arguments, @Nullable PlainSet set) {
    CommandHandler handler = spec.handler();
    if (handler == null) {
      return Reply.error("ERR the command '" + spec.name() + "' cannot be used here");
    }
    countsLookups = spec.has(CommandFlag.READONLY) && !spec.has(CommandFlag.RUNS_SCRIPT);
    run.space.note(spec, inScript);
    WriteBuffer.Savepoint start = run.writes.savepoint();
    boolean waits =
        run.pace == JobPace.WAITING && !run.isDiscarded() && !spec.has(CommandFlag.RUNS_SCRIPT);
    Reply reply =
        waits
            ? handleWithWaits(handler, arguments, set, start)
            : handle(handler, arguments, set, start);
    run.quotas.note(spec, run, start);
    if (trace != null && !(reply instanceof Reply.Failure)) {
      trace.end(spec, arguments, database());
    }
    run.writes.release(start);
    return reply;
  }

  private Reply handle(
      CommandHandler handler,
      List<ByteString> arguments,
      @Nullable PlainSet set,
      WriteBuffer.Savepoint start) {
    if (trace != null) {
      trace.begin(countsLookups);
    }
    try {
      if (set == null) {
        return handler.run(this, arguments);
      }
      view.put(arguments.get(1), set);
      return Reply.OK;
    } catch (CommandError e) {
      run.writes.rollBack(start);
      forgetTrace();
      return e.reply();
    } catch (NotReadYet e) {
      if (!run.isDiscarded() || run.interruption != null) {
        throw e;
      }
      run.writes.rollBack(start);
      forgetTrace();
      return NOT_READ;
    }
  }

  private void forgetTrace() {
    if (trace != null) {
      trace.begin(false);
    }
  }

  /** Repeats only this command until it has all its records, so the script sees no gap. */
  private Reply handleWithWaits(
      CommandHandler handler,
      List<ByteString> arguments,
      @Nullable PlainSet set,
      WriteBuffer.Savepoint start) {
    long seed = random().nextLong();
    long bytesBefore = bytesTouched;
    while (true) {
      random = new SplittableRandom(seed);
      try {
        Reply reply = handle(handler, arguments, set, start);
        if (!run.isDiscarded()) {
          return reply;
        }
      } catch (RunAborted | RuntimeException e) {
        if (!run.isDiscarded() || run.isTooLarge()) {
          throw e;
        }
      }
      run.writes.rollBack(start);
      bytesTouched = bytesBefore;
      run.awaitReads();
    }
  }

  @Override
  public Reply call(List<ByteString> arguments, boolean readOnly) {
    CommandSpec spec = run.context.table.find(arguments);
    if (spec == null) {
      return Reply.error("ERR Unknown Redis command called from script");
    }
    if (!spec.accepts(arguments.size())) {
      return Reply.error("ERR Wrong number of args calling Redis command from script");
    }
    if (spec.has(CommandFlag.NOSCRIPT) || spec.handler() == null) {
      return Reply.error("ERR This Redis command is not allowed from script");
    }
    int level = run.context.router.layout().level();
    if (spec.level() > level) {
      return EngineErrors.needsLevel("this command", spec.level(), level);
    }
    if (readOnly && spec.mayWrite()) {
      return Reply.error("ERR Write commands are not allowed from read-only scripts.");
    }
    var _ = checkPace();
    inScript = true;
    try {
      return invoke(spec, arguments, null);
    } finally {
      inScript = false;
      countsLookups = false;
    }
  }

  @Override
  public @Nullable Boolean permits(List<ByteString> arguments) {
    CommandSpec spec = run.context.table.find(arguments);
    if (spec == null) {
      return null;
    }
    return !spec.accepts(arguments.size())
        || Invocation.of(spec, arguments, database(), rights, maxValueBytes()).forbiddenKey()
            == null;
  }

  @Override
  public void requireInternalWrite(ByteString key) {
    require(RedisKeys.ROOT.concat(key), true);
  }

  @Override
  public void requireInternalRead(ByteString key) {
    require(RedisKeys.ROOT.concat(key), false);
  }

  @Override
  public String user() {
    return rights.user();
  }

  @Override
  public boolean storesNoScripts() {
    return job.storesNoScripts;
  }

  @Override
  public void allowOnFullDisk() {
    run.space.allowScript();
  }

  @Override
  public long bytesTouched() {
    return bytesTouched;
  }

  @Override
  public void charge(long bytes) {
    touched(bytes);
  }

  // ---- for the views ----

  void touched(long bytes) {
    bytesTouched += bytes;
    if (bytesTouched > run.pace.maxBytes) {
      throw NeedsMoreTime.INSTANCE;
    }
  }

  @Override
  public void select(int database) {
    result.database = database;
    view = inDatabase(database);
  }

  @Override
  public void watch(List<ByteString> keys) {
    Map<ByteString, Long> revisions = new LinkedHashMap<>();
    for (ByteString name : keys) {
      BatchKey key = run.use(RedisKeys.of(database(), name));
      run.need(key);
      revisions.put(key.name, key.changeRevision);
    }
    result.revisions = revisions;
  }

  void require(ByteString name, boolean write) {
    if (!(write ? rights.mayWrite(name) : rights.mayRead(name))) {
      throw denial(name, write);
    }
    if (rights.isAudited(write)) {
      noteUnlessNamed(Objects.requireNonNull(running), name, write);
    }
  }

  private void noteUnlessNamed(Invocation command, ByteString name, boolean write) {
    if (named == null) {
      named = new LinkedHashSet<>(command.keys());
    }
    if (!named.contains(name)) {
      result.unnamed = result.unnamed.isEmpty() ? new LinkedHashSet<>() : result.unnamed;
      result.unnamed.add(new JobResult.Access(command.spec(), name, write));
    }
  }

  void require(KeyInterval keys, boolean write) {
    if (!(write ? rights.mayWrite(keys) : rights.mayRead(keys))) {
      throw denial(keys.start(), write);
    }
  }

  private CommandError denial(ByteString name, boolean write) {
    return denial(name, write, EngineErrors.NO_PERMISSION);
  }

  private CommandError denial(ByteString name, boolean write, String error) {
    if (result.denial == null) {
      result.denial = new JobResult.Denial(name, write);
    }
    return new CommandError(error);
  }

  void lookedUp(boolean found) {
    if (countsLookups && found) {
      run.hits++;
    } else if (countsLookups) {
      run.misses++;
    }
  }

  // ---- the context ----

  @Override
  public int database() {
    return result.database;
  }

  @Override
  public DatabaseView inDatabase(int number) {
    return new DatabaseView(run, RedisKeys.prefix(number), this);
  }

  @Override
  public DatabaseKeys keyspace(int database) {
    return new ListedKeys(this, run, database);
  }

  @Override
  public KeyView internal() {
    return new DatabaseView(run, RedisKeys.ROOT, null);
  }

  @Override
  public RandomGenerator random() {
    if (random == null) {
      random = new SplittableRandom(job.seed);
    }
    return random;
  }

  @Override
  public int maxValueBytes() {
    return run.context.maxValueBytes.getAsInt();
  }

  @Override
  public boolean isDiscarded() {
    return run.isDiscarded();
  }

  @Override
  public boolean mustBeBrief() {
    return !run.pace.isLengthy();
  }

  @Override
  public boolean mayBlock() {
    return job.watched == null && !inScript;
  }

  @Override
  public boolean inScript() {
    return inScript;
  }

  @Override
  public boolean isRetry() {
    return job.retry;
  }

  @Override
  public Reply block(
      List<ByteString> keys, long timeoutMillis, Reply onTimeout, List<ByteString> again) {
    return blockInGroup(null, keys, timeoutMillis, onTimeout, again);
  }

  @Override
  public Reply blockInGroup(
      @Nullable ByteString group,
      List<ByteString> keys,
      long timeoutMillis,
      Reply onTimeout,
      List<ByteString> again) {
    if (mayBlock()) {
      KeyType type = Objects.requireNonNull(job.commands.getFirst().spec().awaitedType());
      List<ByteString> stored = keys.stream().map(key -> RedisKeys.of(database(), key)).toList();
      result.unserved = new JobResult.Unserved(new Wait(stored, type, group, timeoutMillis), again);
    }
    return onTimeout;
  }

  @Override
  public long publish(ByteString channel, ByteString message, boolean isSharded) {
    ByteString key = MessageLog.rightsKey(channel);
    if (!rights.mayWrite(key)) {
      throw denial(key, true, PubSubCommands.NO_PERMISSION);
    }
    run.writes.publish(new MessageLog.Message(channel, message, isSharded));
    return isSharded ? channels().shardedSubscribers(channel) : channels().receivers(channel);
  }

  @Override
  public void report(ByteString key, KeyEvent event) {
    if (trace != null) {
      trace.report(RedisKeys.of(database(), key), event);
    }
  }

  @Override
  public Channels channels() {
    return run.context.channels;
  }

  @Override
  public boolean maySubscribe(ByteString channel) {
    return rights.mayRead(MessageLog.rightsKey(channel));
  }

  // ---- the selected database ----

  @Override
  public @Nullable Item get(ByteString key) {
    return view.get(key);
  }

  @Override
  public @Nullable ItemSummary peek(ByteString key) {
    return view.peek(key);
  }

  @Override
  public void put(ByteString key, KeyType type, ByteString value, long expiresAtMillis) {
    view.put(key, type, value, expiresAtMillis);
  }

  @Override
  public void update(ByteString key, KeyType type, ByteString value) {
    view.update(key, type, value);
  }

  @Override
  public void expire(ByteString key, long expiresAtMillis) {
    view.expire(key, expiresAtMillis);
  }

  @Override
  public boolean delete(ByteString key) {
    return view.delete(key);
  }

  @Override
  public @Nullable ByteString part(ByteString key, long number) {
    return view.part(key, number);
  }

  @Override
  public @Nullable ByteString part(ByteString key, long number, long stamp) {
    return view.part(key, number, stamp);
  }

  @Override
  public void prefetchPart(ByteString key, long number) {
    view.prefetchPart(key, number);
  }

  @Override
  public void prefetchPart(ByteString key, long number, long stamp) {
    view.prefetchPart(key, number, stamp);
  }

  @Override
  public void putPart(ByteString key, long number, ByteString before, ByteString after) {
    view.putPart(key, number, before, after);
  }

  @Override
  public void deletePart(ByteString key, long number) {
    view.deletePart(key, number);
  }

  @Override
  public long newStamp() {
    return view.newStamp();
  }

  @Override
  public long roughNow() {
    return run.reads.roughMillis() != 0 ? run.reads.roughMillis() : now();
  }

  @Override
  public long now() {
    return view.now();
  }
}
