package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.MissingCommands;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.job.WatchedVersion;
import dev.flotilla.redis.large.LargeAttempt;
import dev.flotilla.redis.large.ReplyPredictor;
import dev.flotilla.redis.pubsub.MessageLog;
import dev.flotilla.redis.pubsub.PubSubCommands;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.ScriptOutput;
import dev.flotilla.redis.tree.StreamFingerprint;
import dev.flotilla.redis.view.Channels;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.DatabaseKeys;
import dev.flotilla.redis.view.Item;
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
 * Runs the commands of one {@link Job} on a {@link BatchWorkspace}, and serves their handlers as
 * the command context and the view of the selected database.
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

  private final JobAccess access;

  private final QuotaChecker quotas;
  private @Nullable RandomGenerator random;

  /** Null unless the job is large. */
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

  /** Runs the job and returns its reply, or throws {@link RunAborted} if it must have no effect. */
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
    MultiPositions positions = null;

    for (Invocation command : job.commands) {
      if (checkTime() > TimeUnit.SECONDS.toNanos(MAX_MULTI_SECONDS)
          && workspace.lockingReader == null) {
        throw new LimitExceeded(
            RedisLimit.TIME,
            "ERR a MULTI may compute for at most " + MAX_MULTI_SECONDS + " seconds");
      }
      if (command.local()) {
        positions = positions == null ? new MultiPositions(workspace) : positions;
        positions.add(database(), job.mayWrite() && command.spec().has(CommandFlag.COUNTS_KEYS));
      }
      // The connection runs a local command after the commit. NULL is a placeholder for its reply.
      replies.add(command.local() ? Reply.NULL : run(command));
      boolean fits = replySize.add(replies.getLast());
      if (!fits && !limits().isLarge()) {
        throw LimitExceeded.needsLargeJob();
      }
      limits().setReplyBytes(replySize.bytes());
    }
    if (positions != null) {
      result.localPositions = positions.finish();
    }
    return Reply.array(replies);
  }

  /** Returns the job's running time, or throws if that exceeds the limit of its tier. */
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

  /** Returns whether a watched key has a buffered write, or has changed since WATCH. */
  private boolean hasChanged(Map<ByteString, Long> watched) {
    List<BatchKey> keys = new ArrayList<>(watched.size());
    for (Map.Entry<ByteString, Long> entry : watched.entrySet()) {
      BatchKey key = workspace.use(entry.getKey());
      workspace.requireLoaded(key);
      if (WatchedVersion.isOfStream(entry.getValue())) {
        if (streamVersion(key, key.current()) != entry.getValue() && !workspace.isDiscarded()) {
          return true;
        }
      } else if (key.version != null // An overwritten key need not have been read from its group.
          || (key.isRead()
              && key.changeRevision != WatchedVersion.changeRevision(entry.getValue()))) {
        return true;
      }
      long absentSince = WatchedVersion.absentSince(entry.getValue());
      if (absentSince != 0 && workspace.requireAbsentSince(key) && key.absentSince > absentSince) {
        return true;
      }
      keys.add(key);
    }
    // The reply depends on these keys, so the commit must validate them.
    for (BatchKey key : keys) {
      workspace.recordRead(key);
      // A large job has locked the key instead.
      key.validatesAbsentSince |=
          workspace.lockingReader == null
              && WatchedVersion.absentSince(Objects.requireNonNull(watched.get(key.name))) != 0;
    }
    return false;
  }

  /** Returns the {@link WatchedVersion} of the key's item if that is a stream, and otherwise 0. */
  private long streamVersion(BatchKey key, @Nullable Item item) {
    if (item == null || !item.type().hasFingerprint() || !requireValue(key)) {
      return 0;
    }
    return StreamFingerprint.of(item).stream().map(WatchedVersion::ofStream).findAny().orElse(0);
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

  /** Runs one command. {@code set} is null unless it is a {@link PlainSet}. */
  private Reply invoke(CommandSpec spec, List<ByteString> arguments, @Nullable PlainSet set) {
    CommandHandler handler = spec.handler();
    if (handler == null) {
      return Reply.error("ERR the command '" + spec.name() + "' cannot be used here");
    }
    access.countsLookups = spec.has(CommandFlag.READONLY) && !spec.has(CommandFlag.RUNS_SCRIPT);
    workspace.diskPolicy.recordCommand(spec, inScript);
    WriteBuffer.Savepoint start = workspace.writes.savepoint();
    boolean waits = workspace.beginCommand() && !spec.has(CommandFlag.RUNS_SCRIPT);
    Reply reply =
        waits
            ? handleWithBlockingReads(handler, arguments, set, start)
            : handle(handler, arguments, set, start);
    // A full quota rejects jobs that add data, but may admit one that also removes some.
    quotas.recordCommand(spec, workspace, start);
    if (access.trace != null && !(reply instanceof Reply.Failure)) {
      access.trace.end(spec, arguments, database());
    }
    if (workspace.genericEvents != null && !(reply instanceof Reply.Failure)) {
      workspace.genericEvents.endCommand(spec, arguments, set, start);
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
    if (workspace.genericEvents != null) {
      workspace.genericEvents.beginCommand();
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
      return MissingCommands.explain(
          Reply.error("ERR Unknown Redis command called from script"), arguments);
    }
    if (!spec.accepts(arguments.size())) {
      return Reply.error("ERR Wrong number of args calling Redis command from script");
    }
    if (spec.has(CommandFlag.NOSCRIPT) || spec.handler() == null) {
      return Reply.error("ERR This Redis command is not allowed from script");
    }
    if (readOnly && spec.mayWrite()) {
      return Reply.error("ERR Write commands are not allowed from read-only scripts.");
    }
    var _ = checkTime();
    inScript = true;
    try {
      long bytesBefore = access.bytesTouched;
      Reply reply = invoke(spec, arguments, null);
      String line = workspace.context.events.monitorLine(database(), arguments);
      if (line != null) {
        scriptOutput().addMonitorLine(line);
      }
      if (access.scriptReads != null) {
        access.scriptReads.add(prefix, spec, arguments, reply);
      }
      if (predictor != null && workspace.commandHasMissed()) {
        // A reply is predicted only for a missing key, not a page, and while there is memory.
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
  public void log(int level, String text) {
    if (workspace.context.events.logsScriptsAt(level)) {
      scriptOutput().addLogLine(level, text);
    }
  }

  private ScriptOutput scriptOutput() {
    if (result.scriptOutput == null) {
      result.scriptOutput = new ScriptOutput();
    }
    return result.scriptOutput;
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
    List<ByteString> unmarked = new ArrayList<>();
    for (ByteString name : keys) {
      BatchKey key = workspace.use(RedisKeys.of(database(), name));
      workspace.requireLoaded(key);
      long version = seedsStreams() ? streamVersion(key, key.stored) : 0;
      version = version == 0 ? key.changeRevision : version;
      if (version == 0
          && key.isRead()
          && workspace.context.hasMarks()
          && workspace.requireAbsentSince(key)) {
        // If the key was created between the two reads, the oldest revision makes the EXEC fail.
        version =
            WatchedVersion.ofAbsentKey(key.absentSince == Long.MAX_VALUE ? 1 : key.absentSince);
        if (!key.isMarked) {
          unmarked.add(key.name);
        }
      }
      revisions.put(key.name, version);
    }
    result.unmarkedKeys = unmarked;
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
    return new ListedKeys(job, access, workspace, database);
  }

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
      // Reuse the job's key list to save memory, because idle clients may block on many keys.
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
    if (workspace.genericEvents != null && event.isGeneric()) {
      workspace.genericEvents.report(workspace.reads.key(RedisKeys.of(database(), key)), event);
    }
  }

  @Override
  public Channels channels() {
    return workspace.context.broker.channels(new JobRecords(workspace, access, this));
  }

  @Override
  public boolean mayRead(ByteString stored) {
    return access.permissions.mayRead(stored);
  }

  /** Returns an estimate of {@link #now}, whose exact value may require a read. */
  @Override
  public long approximateNow() {
    return workspace.reads.approximateClockMillis() != 0
        ? workspace.reads.approximateClockMillis()
        : now();
  }

  @Override
  public long readTimeOf(ByteString internalKey) {
    BatchKey key = workspace.useInternal(RedisKeys.ROOT.concat(internalKey));
    return key.clockMillis != 0 ? key.clockMillis - key.aheadMillis : now();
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
    access.expireFields(job, workspace.use(prefix.concat(key)), write);
  }

  @Override
  public long nanoTime() {
    return workspace.context.nanoTime();
  }
}
