package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.listing.DatabaseListing;
import dev.flotilla.redis.listing.DatabaseListing.Query;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Glob;
import dev.flotilla.redis.view.DatabaseKeys;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.NotReadYet;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Lists and counts the keys of one Redis database for a running {@link Job}, with its batch's
 * uncommitted writes applied on top. A missing listing is requested, and the run is discarded.
 *
 * <p>A MULTI or script lists only under the range lock of its {@link LargeJob}. A single command's
 * listing takes a lock of its own, if it must be one instant.
 */
final class ListedKeys implements DatabaseKeys {
  private static final ByteString MATCH_ALL = ByteString.copyFromUtf8("*");

  /** The heap overhead of each listed key in a reply. */
  private static final long REPLY_OVERHEAD_BYTES = 64;

  /** The pages of a SCAN for which a script restarts. It waits for the later ones on a thread. */
  private static final int MAX_RESTARTED_PAGES = 3;

  private final Job job;
  private final boolean needsJobLock;
  private final boolean mayTakeLock;
  private final JobAccess access;

  private final BatchWorkspace workspace;

  private final int database;

  ListedKeys(Job job, JobAccess access, BatchWorkspace workspace, int database) {
    boolean hasRangeLocks = workspace.context.listing.hasRangeLocks();
    this.job = job;
    this.needsJobLock = hasRangeLocks && job.isMultiOrScript();
    this.mayTakeLock = hasRangeLocks && !job.isMultiOrScript();
    this.access = access;
    this.workspace = workspace;
    this.database = database;
  }

  @Override
  public Page scan(ByteString pattern, @Nullable ByteString type, long cursor, int limit) {
    Query query =
        new Query(
            access.permissions.user(),
            RedisKeys.prefix(database),
            pattern,
            type,
            cursor,
            limit,
            /* countOnly= */ false,
            null,
            maxBytes(),
            /* takesLock= */ false);
    DatabaseListing.Result listed = fetchListing(query, /* write= */ false);
    return new Page(listed.cursor(), names(query, listed));
  }

  @Override
  public List<ByteString> matching(ByteString pattern) {
    Query query = fullQuery(pattern, /* countOnly= */ false);
    return names(query, fetchListing(query, /* write= */ false));
  }

  /** Returns the first keys with the prefix in byte order, starting at {@code from}. */
  @Override
  public List<ByteString> first(ByteString prefix, ByteString from, int limit) {
    return first(prefix, from, limit, /* takesLock= */ false);
  }

  @Override
  public @Nullable ByteString any() {
    List<ByteString> found = first(ByteString.EMPTY, ByteString.EMPTY, 1, mayTakeLock);
    return found.isEmpty() ? null : found.getFirst();
  }

  private List<ByteString> first(ByteString prefix, ByteString from, int limit, boolean takesLock) {
    ByteString base = RedisKeys.prefix(database);
    KeyInterval rest =
        KeyInterval.ofPrefix(base.concat(prefix))
            .intersect(new KeyInterval(base.concat(from), null));
    List<ByteString> found = new ArrayList<>();
    // One listing suffices, unless this batch has deleted some of the listed keys.
    for (long pageSize = limit; found.size() < limit && !rest.isEmpty(); pageSize *= 2) {
      Query query =
          new Query(
              access.permissions.user(),
              base,
              MATCH_ALL,
              null,
              0,
              pageSize,
              /* countOnly= */ false,
              rest,
              maxBytes(),
              takesLock);
      DatabaseListing.Result listed = fetchListing(query, /* write= */ false);
      if (lacksLock(query) || workspace.reads.listing(query) == null) {
        throw NotReadYet.INSTANCE;
      }
      found.addAll(names(query, listed));
      rest = rest.startingAt(Objects.requireNonNull(listed.end()));
    }
    found.sort(ByteString.unsignedLexicographicalComparator());
    return found.subList(0, Math.min(limit, found.size()));
  }

  @Override
  public long count() {
    DatabaseListing.Result listed =
        fetchListing(fullQuery(MATCH_ALL, /* countOnly= */ true), /* write= */ false);
    long count = listed.count();
    for (BatchKey key : writtenKeysIn(listed)) {
      workspace.requireLoaded(key);
      count += (key.current() == null ? 0 : 1) - (key.stored == null ? 0 : 1);
    }
    return Math.max(0, count);
  }

  @Override
  public void clear() {
    Query query = fullQuery(MATCH_ALL, /* countOnly= */ false);
    names(query, fetchListing(query, /* write= */ true)).forEach(view()::deleteBlindly);
  }

  private Query fullQuery(ByteString pattern, boolean countOnly) {
    return new Query(
        access.permissions.user(),
        RedisKeys.prefix(database),
        pattern,
        null,
        0,
        Long.MAX_VALUE,
        countOnly,
        null,
        maxBytes(),
        mayTakeLock);
  }

  /** Returns the size limit of a listing. A large job is bounded only by its memory limit. */
  private long maxBytes() {
    return view().limits().isLarge() ? Long.MAX_VALUE : ReadSet.MAX_BYTES;
  }

  private DatabaseView view() {
    return new DatabaseView(workspace, RedisKeys.prefix(database), access);
  }

  private boolean lacksLock(Query query) {
    return needsJobLock
        && (workspace.lockingReader == null
            || !KeyPatterns.covers(job.lockedRanges, query.lockedKeys()));
  }

  private DatabaseListing.Result fetchListing(Query query, boolean write) {
    access.checkAccess(query.range(), write);
    if (lacksLock(query)) {
      workspace.recordUnlockedListing(query.lockedKeys());
      return new DatabaseListing.Result(query.range());
    }
    if (query.cursor() != 0
        && ++access.continuedScans >= MAX_RESTARTED_PAGES
        && workspace.reads.listing(query) == null) {
      workspace.awaitListing();
    }
    DatabaseListing.Result listed = workspace.reads.listing(query);
    if (listed == null) {
      workspace.recordMiss();
      return new DatabaseListing.Result(query.range());
    }
    Reply.Failure error = listed.error();
    if (error != null) {
      String text = error.text().toStringUtf8();
      throw listed.isTooLarge() ? view().limits().exceeded(text) : new LimitExceeded(text);
    }
    return listed;
  }

  /** Returns the listed keys without their database prefix, adjusted for the batch's writes. */
  private List<ByteString> names(Query query, DatabaseListing.Result listed) {
    Collection<ByteString> stored = listed.keys();
    JobLimits limits = view().limits();
    if (limits.isLarge()) {
      limits.checkWriteSize(REPLY_OVERHEAD_BYTES * stored.size());
    }
    List<BatchKey> written = writtenKeysIn(listed);
    if (!written.isEmpty()) {
      Glob glob = Glob.of(query.pattern());
      stored = new LinkedHashSet<>(stored);
      for (BatchKey key : written) {
        Item item = key.current();
        if (item != null && query.accepts(glob, key.name, item.type())) {
          stored.add(key.name);
        } else {
          stored.remove(key.name);
        }
      }
    }
    return stored.stream().map(name -> name.substring(query.prefix().size())).toList();
  }

  /** Returns the keys in the listed range that have an uncommitted version in this batch. */
  private List<BatchKey> writtenKeysIn(DatabaseListing.Result listed) {
    List<BatchKey> written = new ArrayList<>();
    for (BatchKey key : workspace.reads.keysIn(listed.covered())) {
      if (key.version != null) {
        workspace.recordRead(key);
        written.add(key);
      }
    }
    return written;
  }
}
