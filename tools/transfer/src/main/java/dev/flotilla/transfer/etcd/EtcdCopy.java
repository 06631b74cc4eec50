package dev.flotilla.transfer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LeaseRevokeRequest;
import dev.flotilla.proto.etcd.v3.LeaseTimeToLiveRequest;
import dev.flotilla.proto.etcd.v3.MigrationGrpc;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.RaiseRevision;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import io.grpc.Status;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies the keys of an etcd (the source) into a Flotilla cluster (the target), and finds their
 * differences with a merge join.
 *
 * <p>Keys with a lease are skipped: such a key signals that a process is alive, and that process
 * recreates it when it connects to the target. Keys that other clients have written to the target
 * are reported and left unchanged, because those clients may already have migrated.
 */
public final class EtcdCopy {
  /**
   * How far {@link #keepTargetRevisionAhead} raises the target's revision above the source's, which
   * keeps growing while clients migrate. Each raise also discards (compacts) the target's history
   * below the new revision, so a large margin keeps raises rare.
   */
  public static final long REVISION_HEADROOM = 1_000_000;

  private static final int MAX_PASSES = 10;
  private static final int MAX_EXAMPLES = 3;
  private static final int KEYS_PER_PROGRESS_MESSAGE = 100_000;

  public final EtcdEndpoint source;
  public final TargetWriter writer;
  public final ByteString rangeStart;
  public final ByteString rangeEnd;
  private final EtcdEndpoint target;
  private final Consumer<String> log;

  /** A lower bound on the target's compaction revision. */
  private long compacted;

  /**
   * If pruning was requested, the target's revision when the copy began, and otherwise 0. A target
   * key last written at or before this revision is deleted if the source lacks it.
   */
  private long prunedUpTo;

  /** The statistics of one pass over both stores. */
  public static final class Pass {
    /** The source revision that the pass read. */
    public long revision;

    public long copied;
    public long deleted;

    /** The number of keys skipped because they have a lease. */
    public long leased;

    /** The number of keys that exist only in the target. */
    public long extra;

    /** The number of source keys that other clients have changed or deleted in the target. */
    public long changed;

    public final List<String> examples = new ArrayList<>();
    public final List<String> leasedExamples = new ArrayList<>();

    public boolean isEqual() {
      return extra + changed == 0;
    }

    private void addExample(KeyValue kv) {
      if (examples.size() < MAX_EXAMPLES) {
        examples.add(TargetWriter.formatKey(kv.getKey()));
      }
    }
  }

  public EtcdCopy(EtcdEndpoint source, EtcdEndpoint target, String prefix, Consumer<String> log) {
    this.source = source;
    this.target = target;
    this.writer = new TargetWriter(target);
    this.log = log;
    ByteString bytes = ByteString.copyFromUtf8(prefix);
    this.rangeStart = KeyInterval.firstOf(bytes);
    this.rangeEnd = KeyInterval.afterPrefix(bytes);
  }

  /**
   * Validates the copy before anything is written. {@code after} is the source revision that is
   * already copied, or 0. With {@code prune}, existing keys that the source lacks are deleted.
   */
  public void begin(long after, boolean prune) throws CopyException, InterruptedException {
    ResponseHeader from = source.range(countOnlyRequest()).getHeader();
    ResponseHeader to = target.range(countOnlyRequest()).getHeader();
    if (after > from.getRevision()) {
      throw new CopyException(
          "--after %d is beyond the source's revision, %d".formatted(after, from.getRevision()));
    }
    if (from.getClusterId() == to.getClusterId() && isSameStore()) {
      throw new CopyException("%s and %s are the same store".formatted(source, target));
    }
    prunedUpTo = prune ? to.getRevision() : 0;
  }

  private RangeRequest.Builder countOnlyRequest() {
    return RangeRequest.newBuilder().setKey(rangeStart).setCountOnly(true);
  }

  /**
   * Returns whether source and target are the same store, by granting a lease in the target and
   * looking it up in the source. Cluster ids are not necessarily unique.
   */
  private boolean isSameStore() throws CopyException, InterruptedException {
    long id = new SecureRandom().nextLong(1, Long.MAX_VALUE);
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build();
    LeaseTimeToLiveRequest find = LeaseTimeToLiveRequest.newBuilder().setID(id).build();
    LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(id).build();
    target.call(to -> LeaseGrpc.newBlockingV2Stub(to).leaseGrant(grant));
    long ttl =
        source.call(to -> LeaseGrpc.newBlockingV2Stub(to).leaseTimeToLive(find)).getGrantedTTL();
    target.call(to -> LeaseGrpc.newBlockingV2Stub(to).leaseRevoke(revoke));
    return ttl > 0;
  }

  /**
   * Returns the source's current revision, and keeps the target's revision above it. A client that
   * uses revisions as fencing tokens then sees them keep increasing when it switches to the target.
   * A watch that resumes there from a source revision gets a compaction error, instead of unrelated
   * events.
   */
  public long keepTargetRevisionAhead() throws CopyException, InterruptedException {
    long sourceRevision = source.range(countOnlyRequest()).getHeader().getRevision();
    // The target is asked only when less than a quarter of the headroom is known to remain. If half
    // remains, as it may when a copy is repeated, a raise would needlessly discard history.
    if (compacted < sourceRevision + REVISION_HEADROOM / 4) {
      compacted = sourceRevision + REVISION_HEADROOM / 2;
      if (!isCompactedAt(compacted)) {
        compacted = sourceRevision + REVISION_HEADROOM;
        raiseRevision(compacted);
      }
    }
    return sourceRevision;
  }

  private boolean isCompactedAt(long revision) throws CopyException, InterruptedException {
    try {
      target.range(countOnlyRequest().setRevision(revision));
      return false;
    } catch (CopyException e) {
      if (e.code() != Status.Code.OUT_OF_RANGE) {
        throw e;
      }
      return e.isCompacted();
    }
  }

  private void raiseRevision(long revision) throws CopyException, InterruptedException {
    RaiseRevision raise = RaiseRevision.newBuilder().setRevision(revision).build();
    try {
      target.call(to -> MigrationGrpc.newBlockingV2Stub(to).raiseRevision(raise));
    } catch (CopyException e) {
      throw new CopyException(
          "the target's revision cannot be raised above the source's: "
              + (e.code() == Status.Code.UNIMPLEMENTED
                  ? target + " is not a Flotilla balancer of version 0.2 or later"
                  : e.getMessage()),
          e);
    }
  }

  /**
   * Copies everything that has changed in the source after revision {@code since}, or every key if
   * that is 0, as of the source's current revision.
   */
  public Pass synchronise(long since) throws CopyException, InterruptedException {
    Pass total = new Pass();
    long copiedUpTo = since;
    for (int i = 0; i < MAX_PASSES; i++) {
      Pass pass = new Pass();
      pass.revision = keepTargetRevisionAhead();
      pass.copied = total.copied;
      pass.deleted = total.deleted;
      if (merge(pass, copiedUpTo)) {
        return pass;
      }
      log.accept("the source was compacted while it was read; reading what has changed");
      copiedUpTo = pass.revision;
      total = pass;
    }
    throw new CopyException("the source is compacted more often than it can be read");
  }

  /** Runs one pass, and returns whether the whole source was read at the pass's revision. */
  private boolean merge(Pass pass, long since) throws CopyException, InterruptedException {
    KeyPages from = new KeyPages(source, range().setRevision(pass.revision));
    KeyPages to = new KeyPages(target, range().setKeysOnly(since == 0));
    KeyValue sourceKv = from.next();
    KeyValue targetKv = to.next();
    while (sourceKv != null || targetKv != null) {
      int order =
          sourceKv == null
              ? 1
              : targetKv == null
                  ? -1
                  : ByteString.unsignedLexicographicalComparator()
                      .compare(sourceKv.getKey(), targetKv.getKey());
      compare(pass, since, order <= 0 ? sourceKv : null, order >= 0 ? targetKv : null);
      sourceKv = order <= 0 ? from.next() : sourceKv;
      targetKv = order >= 0 ? to.next() : targetKv;
    }
    writer.flush();
    return !from.wasCompacted();
  }

  private RangeRequest.Builder range() {
    return RangeRequest.newBuilder().setKey(rangeStart).setRangeEnd(rangeEnd);
  }

  /** Handles one key, which the source, the target or both have. */
  private void compare(
      Pass pass, long since, @Nullable KeyValue sourceKv, @Nullable KeyValue targetKv)
      throws CopyException, InterruptedException {
    if (sourceKv != null && sourceKv.getLease() == 0) {
      if (sourceKv.getModRevision() > since) {
        writer.put(sourceKv);
        if (++pass.copied % KEYS_PER_PROGRESS_MESSAGE == 0) {
          log.accept("%,d keys so far".formatted(pass.copied));
        }
      } else if (targetKv == null || !targetKv.getValue().equals(sourceKv.getValue())) {
        pass.changed++;
        pass.addExample(sourceKv);
      }
      return;
    }
    if (sourceKv != null && ++pass.leased <= MAX_EXAMPLES) {
      pass.leasedExamples.add(TargetWriter.formatKey(sourceKv.getKey()));
    }
    if (targetKv == null || targetKv.getLease() != 0) {
      return;
    }
    if (writer.wrote(targetKv.getModRevision()) || targetKv.getModRevision() <= prunedUpTo) {
      writer.deleteUnlessChanged(targetKv);
      pass.deleted++;
    } else {
      pass.extra++;
      pass.addExample(targetKv);
    }
  }
}
