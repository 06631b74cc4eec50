package dev.flotilla.transfer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LeaseRevokeRequest;
import dev.flotilla.proto.etcd.v3.LeaseTimeToLiveRequest;
import dev.flotilla.proto.etcd.v3.MigrationGrpc;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.RaiseRevision;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import dev.flotilla.range.KeyInterval;
import io.grpc.Status;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Brings the keys of the target to the state of the source, and finds where the two differ.
 *
 * <p>Keys with a lease are skipped: they signal that a process is alive, and that process recreates
 * them when it connects to the target. Keys that others have written to the target are reported and
 * left alone, because programs may have moved there already.
 */
public final class EtcdCopy {
  /**
   * How far the target's revision is put ahead of the source's, which goes on growing while
   * programs move. Each raise compacts the target, so it should be rare.
   */
  public static final long HEADROOM = 1_000_000;

  private static final int MAX_PASSES = 10;
  private static final int MAX_EXAMPLES = 3;
  private static final int NOTE_EVERY = 100_000;

  public final EtcdEndpoint source;
  public final TargetWriter writer;
  public final ByteString first;
  public final ByteString end;
  private final EtcdEndpoint target;
  private final Consumer<String> notes;

  /** The target is compacted up to at least this revision. */
  private long compacted;

  /** Keys of the target up to this revision are deleted if the source lacks them. */
  private long prunedUpTo;

  /** What one pass over both stores did and found. */
  public static final class Pass {
    /** Of the source. */
    public long revision;

    public long copied;
    public long deleted;

    /** Keys left out because they have a lease. */
    public long leased;

    /** Keys that only the target has. */
    public long extra;

    /** Keys of the source that others have changed or deleted in the target. */
    public long changed;

    public final List<String> examples = new ArrayList<>();
    public final List<String> leasedExamples = new ArrayList<>();

    public boolean isEqual() {
      return extra + changed == 0;
    }

    private void differs(KeyValue kv) {
      if (examples.size() < MAX_EXAMPLES) {
        examples.add(TargetWriter.shown(kv.getKey()));
      }
    }
  }

  public EtcdCopy(EtcdEndpoint source, EtcdEndpoint target, String prefix, Consumer<String> notes) {
    this.source = source;
    this.target = target;
    this.writer = new TargetWriter(target);
    this.notes = notes;
    ByteString bytes = ByteString.copyFromUtf8(prefix);
    this.first = KeyInterval.firstOf(bytes);
    this.end = KeyInterval.afterPrefix(bytes);
  }

  /**
   * Refuses a copy that cannot end well, before anything is written.
   *
   * @param after the revision of the source that is copied already; 0 = none
   * @param prune whether to delete the target's present keys that the source lacks
   */
  public void begin(long after, boolean prune) throws CopyException, InterruptedException {
    ResponseHeader from = source.range(probe()).getHeader();
    ResponseHeader to = target.range(probe()).getHeader();
    if (after > from.getRevision()) {
      throw new CopyException(
          "--after %d is beyond the source's revision, %d".formatted(after, from.getRevision()));
    }
    if (from.getClusterId() == to.getClusterId() && isOneStore()) {
      throw new CopyException("%s and %s are the same store".formatted(source, target));
    }
    prunedUpTo = prune ? to.getRevision() : 0;
  }

  private RangeRequest.Builder probe() {
    return RangeRequest.newBuilder().setKey(first).setCountOnly(true);
  }

  /** Two clusters can have the same id, but only one of them has a lease that was just granted. */
  private boolean isOneStore() throws CopyException, InterruptedException {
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
   * Reads the source's current revision, and keeps the target's above it. Fencing tokens then grow
   * when a program moves, and a watch that resumes with a revision of the source is told that this
   * history is compacted.
   */
  public long keepAhead() throws CopyException, InterruptedException {
    long sourceRevision = source.range(probe()).getHeader().getRevision();
    if (compacted < sourceRevision + HEADROOM / 4) {
      compacted = sourceRevision + HEADROOM / 2;
      if (!isCompactedAt(compacted)) {
        compacted = sourceRevision + HEADROOM;
        raise(compacted);
      }
    }
    return sourceRevision;
  }

  private boolean isCompactedAt(long revision) throws CopyException, InterruptedException {
    try {
      target.range(probe().setRevision(revision));
      return false;
    } catch (CopyException e) {
      if (e.code() != Status.Code.OUT_OF_RANGE) {
        throw e;
      }
      return e.isCompacted();
    }
  }

  private void raise(long revision) throws CopyException, InterruptedException {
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
   * Copies all that the source has changed after a revision, as of its current one.
   *
   * @param since 0 = copies every key
   */
  public Pass synchronise(long since) throws CopyException, InterruptedException {
    Pass total = new Pass();
    long copiedUpTo = since;
    for (int i = 0; i < MAX_PASSES; i++) {
      Pass pass = new Pass();
      pass.revision = keepAhead();
      pass.copied = total.copied;
      pass.deleted = total.deleted;
      if (merge(pass, copiedUpTo)) {
        return pass;
      }
      notes.accept("the source was compacted while it was read; reading what has changed");
      copiedUpTo = pass.revision;
      total = pass;
    }
    throw new CopyException("the source is compacted more often than it can be read");
  }

  /** Returns whether all of the source was read at the pass's revision. */
  private boolean merge(Pass pass, long since) throws CopyException, InterruptedException {
    KeyPages from = new KeyPages(source, range().setRevision(pass.revision));
    KeyPages to = new KeyPages(target, range().setKeysOnly(since == 0));
    KeyValue theirs = from.next();
    KeyValue ours = to.next();
    while (theirs != null || ours != null) {
      int order =
          theirs == null
              ? 1
              : ours == null
                  ? -1
                  : ByteString.unsignedLexicographicalComparator()
                      .compare(theirs.getKey(), ours.getKey());
      compare(pass, since, order <= 0 ? theirs : null, order >= 0 ? ours : null);
      theirs = order <= 0 ? from.next() : theirs;
      ours = order >= 0 ? to.next() : ours;
    }
    writer.flush();
    return !from.wasCompacted();
  }

  private RangeRequest.Builder range() {
    return RangeRequest.newBuilder().setKey(first).setRangeEnd(end);
  }

  /** Handles one key, which the source, the target or both have. */
  private void compare(Pass pass, long since, @Nullable KeyValue theirs, @Nullable KeyValue ours)
      throws CopyException, InterruptedException {
    if (theirs != null && theirs.getLease() == 0) {
      if (theirs.getModRevision() > since) {
        writer.put(theirs);
        if (++pass.copied % NOTE_EVERY == 0) {
          notes.accept("%,d keys so far".formatted(pass.copied));
        }
      } else if (ours == null || !ours.getValue().equals(theirs.getValue())) {
        pass.changed++;
        pass.differs(theirs);
      }
      return;
    }
    if (theirs != null && ++pass.leased <= MAX_EXAMPLES) {
      pass.leasedExamples.add(TargetWriter.shown(theirs.getKey()));
    }
    if (ours == null || ours.getLease() != 0) {
      return;
    }
    if (writer.wrote(ours.getModRevision()) || ours.getModRevision() <= prunedUpTo) {
      writer.deleteUnlessChanged(ours);
      pass.deleted++;
    } else {
      pass.extra++;
      pass.differs(ours);
    }
  }
}
