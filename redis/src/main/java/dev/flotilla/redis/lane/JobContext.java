package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.large.LargeAttempt;
import dev.flotilla.redis.large.ReplyPredictor;
import dev.flotilla.redis.pubsub.MessageLog;
import dev.flotilla.redis.pubsub.PubSubCommands;
import dev.flotilla.redis.resp.RedisRelease;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.Channels;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.DatabaseKeys;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.NeedsMoreTime;
import dev.flotilla.redis.view.NotReadYet;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.view.RedisLimit;
import dev.flotilla.redis.view.RunAborted;
import dev.flotilla.redis.waiting.Wait;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commands of one job (a Redis command or MULTI block), and serves their handlers as the
 * command context and the view of the selected database. Jobs that share keys wait in one queue, a
 * lane, and run as a batch, whose workspace holds the loaded keys and buffers the writes. A run
 * that misses (needs data which is not loaded) is discarded, and repeated once the data has been
 * read. Commands are checked against the feature level, the cluster-wide version that enables new
 * formats.
 *
 * <p>A job is large if it exceeds the limits of one transaction and therefore locks its keys. Only
 * then does the workspace have a {@code lockingReader}.
 */
final class JobContext extends DatabaseView implements CommandContext {
  private static final Reply NOT_READ = Reply.error("ERR not read yet");

  /**
   * The time limit of a MULTI. Each command has its own limit, but thousands of commands could
   * still occupy a shared thread for hours.
   */
  private static final int MAX_MULTI_SECONDS = 10;

  private final Job job;
  private final JobResult result;

  /**
   * Checks and counts the job's key accesses. Its trace records them for client tracking, keyspace
   * notifications and hash field expiry.
   */
  private final JobAccess access;

  private final QuotaChecker quotas;
  private @Nullable RandomGenerator random;

  /**
   * Predicts the replies of a script's commands on unread keys, so that a discarded run continues
   * and reveals more keys. Null unless the job is large.
   */
  private final @Nullable ReplyPredictor predictor;

  private boolean inScript;
  private long startNanos;

  JobContext(BatchWorkspace workspace, Job job, JobAccess access, QuotaChecker quotas) {
    super(workspace, RedisKeys.prefix(job.database), access);
    this.job = job;
    this.result = job.result;
    this.access = access;
    this.quotas = quotas;
    this.predictor =
        workspace.lockingReader == null ? null : new ReplyPredictor(workspace.reads.keys().size());
  }

  /**
   * Runs the job and returns its reply.
   *
   * @throws RunAborted if the job must have no effect
   */
  Reply run() {
    startNanos = job.isMultiOrScript() ? workspace.context.nanoTime() : 0;
    Map<ByteString, Long> watched = job.watched;
    // Only a MULTI has a map of watched keys, which may be empty.
    if (watched == null) {
      return run(job.commands.getFirst());
    }
    if (hasChanged(watched)) {
      return Reply.NULL_ARRAY;
    }
    List<Reply> replies = new ArrayList<>(job.commands.size());
    MultiReplies replySize = new MultiReplies();

    for (Invocation command : job.commands) {
      if (checkTime() > TimeUnit.SECONDS.toNanos(MAX_MULTI_SECONDS)
          && workspace.lockingReader == null) {
        throw new LimitExceeded(
            RedisLimit.TIME,
            "ERR a MULTI may compute for at most " + MAX_MULTI_SECONDS + " seconds");
      }
      // A local command concerns the connection, which runs it after the MULTI has committed. NULL
      // is a placeholder for its reply.
      replies.add(command.local() ? Reply.NULL : run(command));
      boolean fits = replySize.add(replies.getLast());
      if (!fits && !limits().isLarge()) {
        throw limits().exceeded(MultiReplies.TOO_LARGE);
      }
      limits().setReplyBytes(replySize.bytes());
    }
    return Reply.array(replies);
  }

  /**
   * Returns the job's running time, or throws if that exceeds the limit of its execution tier (the
   * kind of thread it runs on).
   */
  private long checkTime() {
    long nanos = workspace.context.nanoTime() - startNanos;
    if (nanos > workspace.tier.maxNanos) {
      throw NeedsMoreTime.INSTANCE;
    }
    // A large job gives up its locks if it computes for too long.
    if (workspace.lockingReader != null && nanos > LargeAttempt.MAX_NANOS_WITHOUT_PROGRESS) {
      throw BatchWorkspace.timeLimitExceeded();
    }
    return nanos;
  }

  /**
   * Returns whether a watched key has a buffered write ({@code version}), or its stored value or
   * TTL has changed since WATCH.
   */
  private boolean hasChanged(Map<ByteString, Long> watched) {
    List<BatchKey> keys = new ArrayList<>(watched.size());
    for (Map.Entry<ByteString, Long> entry : watched.entrySet()) {
      // use() returns the batch's state for the key, and counts the key against a commit's limit.
      BatchKey key = workspace.use(entry.getKey());
      workspace.requireLoaded(key);
      // A key that the batch has overwritten need not have been read from its group.
      if (key.version != null || (key.isRead() && key.changeRevision != entry.getValue())) {
        return true;
      }
      keys.add(key);
    }
    // The reply depends on these keys, so the commit must validate them.
    keys.forEach(workspace::recordRead);
    return false;
  }

  private Reply run(Invocation command) {
    access.begin(command);
    int database = result.database;
    Reply reply = invoke(command.spec(), command.arguments(), command.plainSet());
    if (command.spec().has(CommandFlag.RUNS_SCRIPT)) {
      select(database);
    }
    return reply;
  }

  /**
   * Runs one command.
   *
   * @param set the parsed form of a SET that needs no read, or null for any other command
   */
  private Reply invoke(CommandSpec spec, List<ByteString> arguments, @Nullable PlainSet set) {
    CommandHandler handler = spec.handler();
    if (handler == null) {
      return Reply.error("ERR the command '" + spec.name() + "' cannot be used here");
    }
    // Only read-only commands count towards Redis's keyspace hits and misses.
    access.countsLookups = spec.has(CommandFlag.READONLY) && !spec.has(CommandFlag.RUNS_SCRIPT);
    // Track whether the batch frees space, and may therefore commit on a full disk.
    workspace.diskPolicy.recordCommand(spec, inScript);
    WriteBuffer.Savepoint start = workspace.writes.savepoint();
    // The workspace returns whether a command that misses may block until the data is read.
    boolean waits = workspace.beginCommand() && !spec.has(CommandFlag.RUNS_SCRIPT);
    Reply reply =
        waits
            ? handleWithBlockingReads(handler, arguments, set, start)
            : handle(handler, arguments, set, start);
    // Record what the command has removed. A full storage quota rejects jobs that add data, but may
    // admit one that also removes some.
    quotas.recordCommand(spec, workspace, start);
    if (access.trace != null && !(reply instanceof Reply.Failure)) {
      access.trace.end(spec, arguments, database());
    }
    workspace.writes.release(start);
    return reply;
  }

  private Reply handle(
      CommandHandler handler,
      List<ByteString> arguments,
      @Nullable PlainSet set,
      WriteBuffer.Savepoint start) {
    if (access.trace != null) {
      access.trace.begin(access.countsLookups);
    }
    try {
      if (set == null) {
        return handler.run(this, arguments);
      }
      put(arguments.get(1), set);
      return Reply.OK;
    } catch (CommandError e) {
      workspace.writes.rollBack(start);
      resetCommandTrace();
      // Remember the first limit that failed a command without aborting the job.
      if (result.exceededByCommand == null) {
        result.exceededByCommand = e.exceeded();
      }
      return e.reply();
    } catch (NotReadYet e) {
      if (!workspace.isDiscarded() || workspace.hasReadFailed()) {
        throw e;
      }
      workspace.writes.rollBack(start);
      resetCommandTrace();
      return NOT_READ;
    } finally {
      workspace.endCommand();
    }
  }

  /** Forgets what the failed command recorded for keyspace notifications and client tracking. */
  private void resetCommandTrace() {
    if (access.trace != null) {
      access.trace.begin(/* isRead= */ false);
    }
  }

  /**
   * Runs one command, and repeats it after blocking on missing records, so that the enclosing MULTI
   * or script need not restart.
   */
  private Reply handleWithBlockingReads(
      CommandHandler handler,
      List<ByteString> arguments,
      @Nullable PlainSet set,
      WriteBuffer.Savepoint start) {
    long seed = random().nextLong();
    long bytesBefore = access.bytesTouched;
    boolean wasDiscarded = workspace.isDiscarded();
    while (true) {
      random = new SplittableRandom(seed);
      try {
        Reply reply = handle(handler, arguments, set, start);
        // mustWait() is whether the command has missed, and must block until the data is read.
        if (!workspace.mustWait()) {
          return reply;
        }
      } catch (RunAborted | RuntimeException e) {
        // A failure after a miss may be due to the missing data, so read it and retry, unless the
        // batch's jobs together already exceed the limits of one commit.
        if (!workspace.mustWait() || workspace.isTooLarge()) {
          throw e;
        }
      }
      workspace.writes.rollBack(start);
      access.bytesTouched = bytesBefore;
      workspace.awaitReads(wasDiscarded);
    }
  }

  @Override
  public Reply call(List<ByteString> arguments, boolean readOnly) {
    CommandSpec spec = workspace.context.table.find(arguments);
    if (spec == null) {
      return Reply.error("ERR Unknown Redis command called from script");
    }
    if (!spec.accepts(arguments.size())) {
      return Reply.error("ERR Wrong number of args calling Redis command from script");
    }
    if (spec.has(CommandFlag.NOSCRIPT) || spec.handler() == null) {
      return Reply.error("ERR This Redis command is not allowed from script");
    }
    int level = workspace.context.router.layout().level();
    if (spec.level() > level) {
      return EngineErrors.needsLevel("this command", spec.level(), level);
    }
    if (readOnly && spec.mayWrite()) {
      return Reply.error("ERR Write commands are not allowed from read-only scripts.");
    }
    var _ = checkTime();
    inScript = true;
    try {
      long bytesBefore = access.bytesTouched;
      Reply reply = invoke(spec, arguments, null);
      // Count the bytes that the script reads from each key, for the load statistics.
      if (access.scriptReads != null) {
        access.scriptReads.add(prefix, spec, arguments, reply);
      }
      if (predictor != null && workspace.commandHasMissed()) {
        // A reply is predicted only if a key was not loaded, as opposed to a collection's B+tree
        // page, and only while the job has memory to spare.
        return workspace.mayPredict() ? predictor.predict(spec.name(), arguments, reply) : reply;
      }
      if (predictor != null) {
        predictor.learn(spec.name(), arguments, reply, access.bytesTouched - bytesBefore);
      }
      return reply;
    } finally {
      inScript = false;
      access.countsLookups = false;
    }
  }

  @Override
  public @Nullable Boolean permits(List<ByteString> arguments) {
    CommandSpec spec = workspace.context.table.find(arguments);
    if (spec == null) {
      return null;
    }
    if (spec.has(CommandFlag.MASS_DELETION) && !access.permissions.mayMassDelete()) {
      return false;
    }
    return !spec.accepts(arguments.size())
        || Invocation.of(spec, arguments, database(), access.permissions, maxValueBytes())
                .forbiddenKey()
            == null;
  }

  @Override
  public void requireInternalWrite(ByteString key) {
    access.checkAccess(RedisKeys.ROOT.concat(key), /* write= */ true);
  }

  @Override
  public void requireInternalRead(ByteString key) {
    access.checkAccess(RedisKeys.ROOT.concat(key), /* write= */ false);
  }

  @Override
  public void checkMassDeletionAllowed(String command) {
    if (!access.permissions.mayMassDelete()) {
      throw access.deny(prefix, /* write= */ true, EngineErrors.massDeletionDenied(command));
    }
  }

  @Override
  public void auditMassDeletion(String operation) {
    result.massDeletions = new LinkedHashSet<>(result.massDeletions);
    result.massDeletions.add(operation);
  }

  @Override
  public String user() {
    return access.permissions.user();
  }

  /** Returns whether scripts run without being stored for EVALSHA, as on a full disk. */
  @Override
  public boolean storesNoScripts() {
    return job.skipsScriptStorage;
  }

  @Override
  public void allowOnFullDisk() {
    workspace.diskPolicy.allowRunningScriptToAddData();
  }

  @Override
  public long bytesTouched() {
    return access.bytesTouched;
  }

  @Override
  public void chargeWork(long bytes) {
    access.countBytes(bytes);
  }

  @Override
  public void select(int database) {
    result.database = database;
    prefix = RedisKeys.prefix(database);
  }

  @Override
  public void watch(List<ByteString> keys) {
    Map<ByteString, Long> revisions = new LinkedHashMap<>();
    for (ByteString name : keys) {
      BatchKey key = workspace.use(RedisKeys.of(database(), name));
      workspace.requireLoaded(key);
      revisions.put(key.name, key.changeRevision);
    }
    result.watchedRevisions = revisions;
  }

  @Override
  public int database() {
    return result.database;
  }

  @Override
  public DatabaseView inDatabase(int number) {
    return new DatabaseView(workspace, RedisKeys.prefix(number), access);
  }

  @Override
  public DatabaseKeys keyspace(int database) {
    // The operations that list, count or delete all keys of a numbered Redis database.
    return new ListedKeys(access, workspace, database);
  }

  /** Returns a view of the internal keys, such as those of stored scripts. */
  @Override
  public KeyView internalKeys() {
    return new DatabaseView(workspace, RedisKeys.ROOT, null);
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
    return workspace.context.maxValueBytes.getAsInt();
  }

  @Override
  public boolean isDiscarded() {
    return workspace.isDiscarded();
  }

  @Override
  public boolean isOnShortTaskThread() {
    return !workspace.tier.isLongRunning();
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
    return job.hasBlocked;
  }

  @Override
  public Reply block(
      List<ByteString> keys, long timeoutMillis, Reply onTimeout, List<ByteString> retryArguments) {
    return blockInConsumerGroup(null, keys, timeoutMillis, onTimeout, retryArguments);
  }

  @Override
  public Reply blockInConsumerGroup(
      @Nullable ByteString group,
      List<ByteString> keys,
      long timeoutMillis,
      Reply onTimeout,
      List<ByteString> retryArguments) {
    if (mayBlock()) {
      KeyType type = Objects.requireNonNull(job.commands.getFirst().spec().awaitedType());
      // Reuse the job's key list where possible to save memory, because idle clients may block on
      // many keys.
      List<ByteString> stored =
          keys.size() == job.keys.size() ? job.keys : keys.stream().map(prefix::concat).toList();
      result.blocked =
          new JobResult.Blocked(new Wait(stored, type, group, timeoutMillis), retryArguments);
    }
    return onTimeout;
  }

  /**
   * Publishes a message by writing it to the replicated message log. Channel permissions are
   * checked on a key that represents the channel.
   *
   * @param isSharded whether the command is SPUBLISH rather than PUBLISH
   */
  @Override
  public long publish(ByteString channel, ByteString message, boolean isSharded) {
    ByteString key = MessageLog.permissionKey(channel);
    if (!access.permissions.mayWrite(key)) {
      throw access.deny(key, /* write= */ true, PubSubCommands.NO_PERMISSION);
    }
    workspace.writes.publish(MessageLog.Message.of(this, channel, message, isSharded));
    return isSharded ? channels().shardedSubscribers(channel) : channels().receivers(channel);
  }

  @Override
  public void notifyKeyEvent(ByteString key, KeyEvent event) {
    if (access.trace != null) {
      access.trace.report(RedisKeys.of(database(), key), event);
    }
  }

  @Override
  public Channels channels() {
    return workspace.context.channels;
  }

  @Override
  public boolean maySubscribe(ByteString channel) {
    return access.permissions.mayRead(MessageLog.permissionKey(channel));
  }

  /**
   * Returns an estimate of {@link #now}, whose exact value may require a read from a Raft group.
   */
  @Override
  public long approximateNow() {
    return workspace.reads.approximateClockMillis() != 0
        ? workspace.reads.approximateClockMillis()
        : now();
  }

  /** Returns the replicated time by which the key's Raft group expires keys and hash fields. */
  @Override
  public long clockOf(ByteString key) {
    return workspace.clockOf(workspace.use(prefix.concat(key)));
  }

  /** Returns whether the clock of the key's Raft group has reached a hash field's expiry time. */
  @Override
  public boolean isDue(ByteString key, long deadlineMillis) {
    BatchKey used = workspace.use(prefix.concat(key));
    long remainingMillis = deadlineMillis - used.approximateClockMillis();
    // Notify the background task that removes expired fields of when this key will have some.
    workspace.context.fieldExpiryListener.accept(used.name, remainingMillis);
    return (used.approximateClockMillis() == 0 || remainingMillis <= 0)
        && deadlineMillis <= workspace.clockOf(used);
  }

  @Override
  public void expireFields(ByteString key, Runnable write) {
    // Runs the write that removes a hash's expired fields, without checking permissions.
    access.expireFields(job, workspace.use(prefix.concat(key)), write);
  }

  @Override
  public void requireLevel(int level, String subject) {
    int currentLevel = workspace.context.router.layout().level();
    if (currentLevel < level) {
      throw new CommandError((Reply.Failure) EngineErrors.needsLevel(subject, level, currentLevel));
    }
  }

  @Override
  public RedisRelease redisRelease() {
    return workspace.context.environment.release().get();
  }

  /** Counts the arguments, the keys' data and the writes once each, however often they are used. */
  @Override
  public long dataBytes() {
    return job.bytes + workspace.dataBytes();
  }
}
