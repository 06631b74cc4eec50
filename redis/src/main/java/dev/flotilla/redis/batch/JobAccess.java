package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyPermissions;
import dev.flotilla.redis.view.NeedsMoreTime;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the client's permissions on each key access of a {@link Job}. Accesses are also recorded
 * for the audit log, the keyspace hits and misses, and {@link #countBytes}.
 */
final class JobAccess {
  /** Null unless client tracking, keyspace notifications or hash field expiry need it. */
  @Nullable JobTrace trace;

  KeyPermissions permissions = KeyPermissions.ALL;

  /** Whether the running command is read-only, and so counts towards keyspace hits and misses. */
  boolean countsLookups;

  long bytesTouched;

  /** The number of SCAN calls that have continued from a cursor. */
  int continuedScans;

  /** The bytes that the job's scripts have read, or null if the job runs no script. */
  final @Nullable ScriptReads scriptReads;

  private final BatchWorkspace workspace;

  private final JobResult result;

  /** The top-level command that the client sent, even while a script calls other commands. */
  private @Nullable Invocation command;

  private @Nullable Set<ByteString> declaredKeys;

  JobAccess(BatchWorkspace workspace, Job job) {
    this.workspace = workspace;
    this.result = job.result;
    this.scriptReads = job.runsScript ? new ScriptReads() : null;
    boolean notifies = workspace.context.notifications.wantsKeyspaceEvents() && job.mayWrite();
    this.trace =
        notifies || job.source.tracksKeys || job.source.reclaimsExpiredFields
            ? new JobTrace(workspace, job)
            : null;
  }

  void begin(Invocation next) {
    command = next;
    declaredKeys = null;
    permissions = next.permissions();
  }

  /**
   * Runs the write that expires a hash's fields, which is not the client's and needs no permission.
   */
  void expireFields(Job job, BatchKey key, Runnable write) {
    if (trace == null) {
      trace = new JobTrace(workspace, job);
    }
    KeyPermissions callerPermissions = permissions;
    permissions = KeyPermissions.ALL;
    try {
      write.run();
    } finally {
      permissions = callerPermissions;
    }
    workspace.diskPolicy.recordFieldExpiry();
    trace.recordFieldExpiry(key);
  }

  void checkAccess(ByteString name, boolean write) {
    if (!(write ? permissions.mayWrite(name) : permissions.mayRead(name))) {
      throw deny(name, write, EngineErrors.NO_PERMISSION);
    }
    // Collect the keys that are not among the command's arguments, for the audit log.
    if (permissions.isAudited(write)) {
      if (declaredKeys == null) {
        declaredKeys = new LinkedHashSet<>(Objects.requireNonNull(command).keys());
      }
      if (!declaredKeys.contains(name)) {
        result.undeclaredAccesses =
            result.undeclaredAccesses.isEmpty() ? new LinkedHashSet<>() : result.undeclaredAccesses;
        result.undeclaredAccesses.add(access(name, write));
      }
    }
  }

  void checkAccess(KeyInterval keys, boolean write) {
    if (!(write ? permissions.mayWrite(keys) : permissions.mayRead(keys))) {
      throw deny(keys.start(), write, EngineErrors.NO_PERMISSION);
    }
  }

  CommandError deny(ByteString name, boolean write, String error) {
    if (result.deniedAccess == null) {
      result.deniedAccess = access(name, write);
    }
    return new CommandError(error);
  }

  private JobResult.Access access(ByteString name, boolean write) {
    return new JobResult.Access(Objects.requireNonNull(command).spec().name(), name, write);
  }

  /** Counts processed bytes, and aborts the run if they exceed the limit of the job's tier. */
  void countBytes(long bytes) {
    bytesTouched += bytes;
    if (bytesTouched > workspace.tier.maxBytes) {
      throw NeedsMoreTime.INSTANCE;
    }
  }

  void recordLookup(boolean found) {
    workspace.keyspaceHits += countsLookups && found ? 1 : 0;
    workspace.keyspaceMisses += countsLookups && !found ? 1 : 0;
  }
}
