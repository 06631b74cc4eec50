package dev.flotilla.transfer.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LeaseLeasesRequest;
import dev.flotilla.proto.etcd.v3.LeaseRevokeRequest;
import dev.flotilla.proto.etcd.v3.LeaseTimeToLiveRequest;
import dev.flotilla.proto.etcd.v3.MigrationGrpc;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.RaiseRevision;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import dev.flotilla.transfer.file.RecordSpool;
import dev.flotilla.transfer.file.ScratchFiles;
import io.grpc.Status;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies the keys of an etcd (the source) into a Flotilla cluster (the target), and finds their
 * differences with a merge join.
 *
 * <p>Keys are written in the order of their last writes, with their leases, versions and revisions
 * of creation. A key that another client has written to the target is reported and left unchanged,
 * because that client may already have migrated.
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

  final EtcdEndpoint source;
  final TargetWriter writer;
  final ByteString rangeStart;
  final ByteString rangeEnd;
  private final EtcdEndpoint target;
  private final Consumer<String> log;

  /** A lower bound on the target's compaction revision. */
  private long compacted;

  /** What the copy may do to the keys that the target has when it begins. */
  public enum Existing {
    KEEP,
    OVERWRITE,
    /** The keys are overwritten, or deleted if the source lacks them. */
    PRUNE
  }

  /**
   * Where a change is in the temporary file.
   *
   * @param equalAt the revision of the target's key if that is equal, {@link #KEPT}, or else 0
   */
  private record Position(long revision, long offset, long lease, long equalAt) {}

  /** Marks a change that the target will refuse. */
  private static final long KEPT = -1;

  /** Whether changes follow the first pass, which must then write equal keys too, to own them. */
  private boolean follows;

  /** The statistics of one pass over both stores. */
  public static final class Pass {
    /** The source revision that the pass read. */
    public long revision;

    public long copied;
    public long equal;
    public long deleted;

    /** The number of keys whose lease ended before they were written. */
    public long expired;

    /** The number of keys with a lease. */
    public long leased;

    /** The number of keys that exist only in the target. */
    public long extra;

    /** The number of source keys that differ or are missing in the target. */
    public long changed;

    public final List<String> examples = new ArrayList<>();

    public boolean isEqual() {
      return extra + changed == 0;
    }

    private void count(Event change, boolean wasKept) {
      boolean isPut = change.getType() == Event.EventType.PUT;
      if (wasKept) {
        addDifference(change.getKv(), isPut);
      } else if (isPut) {
        copied++;
      } else {
        deleted++;
      }
    }

    private void addDifference(KeyValue kv, boolean isInSource) {
      changed += isInSource ? 1 : 0;
      extra += isInSource ? 0 : 1;
      if (examples.size() < MAX_EXAMPLES) {
        examples.add(TargetWriter.formatKey(kv.getKey()));
      }
    }
  }

  public EtcdCopy(EtcdEndpoint source, EtcdEndpoint target, String prefix, Consumer<String> log) {
    this.source = source;
    this.target = target;
    this.writer = new TargetWriter(source, target);
    this.log = log;
    ByteString bytes = ByteString.copyFromUtf8(prefix);
    this.rangeStart = KeyInterval.firstOf(bytes);
    this.rangeEnd = KeyInterval.afterPrefix(bytes);
  }

  /**
   * Validates the copy before anything is written. {@code after} is the source revision that is
   * already copied, or 0.
   */
  public void begin(long after, Existing existing, boolean willFollow)
      throws CopyException, InterruptedException {
    follows = willFollow;
    ResponseHeader from = source.range(countOnlyRequest()).getHeader();
    ResponseHeader to = target.range(countOnlyRequest()).getHeader();
    if (after > from.getRevision()) {
      throw new CopyException(
          "--after %d is beyond the source's revision, %d".formatted(after, from.getRevision()));
    }
    if (from.getClusterId() == to.getClusterId() && isSameStore()) {
      throw new CopyException("%s and %s are the same store".formatted(source, target));
    }
    // Cluster ids are not unique, so the address also identifies the source.
    long sourceId = (from.getClusterId() + " " + source).hashCode();
    writer
        .template
        .setCopyId(sourceId << Integer.SIZE | new SecureRandom().nextInt(1, Integer.MAX_VALUE))
        .setResumes(after > 0)
        .setOverwriteUpTo(existing == Existing.KEEP ? 0 : to.getRevision())
        .setPruneUpTo(existing == Existing.PRUNE ? to.getRevision() : 0);
    var _ = writer.send(writer.template); // A target that cannot take keys keeps its history.
  }

  /**
   * Gives the target's leases the time that they have left. A copy of all keys also takes the
   * leases without keys, which clients may be about to use.
   */
  public void end() throws CopyException, InterruptedException {
    if (rangeStart.equals(KeyInterval.firstOf(ByteString.EMPTY))) {
      LeaseLeasesRequest all = LeaseLeasesRequest.getDefaultInstance();
      for (var lease :
          source.call(to -> LeaseGrpc.newBlockingV2Stub(to).leaseLeases(all)).getLeasesList()) {
        var _ = writer.isLive(lease.getID());
      }
    }
    writer.settleLeases();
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
          "the target's revision cannot be raised above the source's: " + e.getMessage(), e);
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
      pass.expired = total.expired;
      pass.equal = total.equal;
      if (run(pass, copiedUpTo)) {
        return pass;
      }
      log.accept("the source was compacted while it was read; reading what has changed");
      copiedUpTo = pass.revision;
      total = pass;
    }
    throw new CopyException("the source is compacted more often than it can be read");
  }

  /** Runs one pass, and returns whether the whole source was read at the pass's revision. */
  private boolean run(Pass pass, long since) throws CopyException, InterruptedException {
    // The stores list keys by name, so the changes wait in a file until they are sorted.
    try (RecordSpool spool = new RecordSpool(ScratchFiles.ofSystem())) {
      List<Position> positions = new ArrayList<>();
      boolean isOneRevision =
          merge(
              pass,
              since,
              (change, old) -> {
                KeyValue kv = change.getKv();
                boolean isKept =
                    old != null && old.getModRevision() > writer.template.getOverwriteUpTo();
                long equalAt =
                    old != null && isCopy(kv, old) ? old.getModRevision() : isKept ? KEPT : 0;
                positions.add(
                    new Position(kv.getModRevision(), spool.end(), kv.getLease(), equalAt));
                spool.add(change.toByteString());
              });
      positions.sort(Comparator.comparingLong(Position::revision));
      writer.onAnswer = pass::count;
      // An equal key stays as it is, unless it has to follow one that was written.
      long lastRevision = follows || since > 0 ? Long.MAX_VALUE : 1;
      for (int i = 0; i < positions.size(); i++) {
        Position next = positions.get(i);
        if (next.equalAt >= lastRevision && writer.isLive(next.lease)) {
          lastRevision = next.equalAt;
          pass.equal++;
          continue;
        }
        lastRevision = next.equalAt == KEPT ? lastRevision : Long.MAX_VALUE;
        pass.expired += writer.add(Event.parseFrom(spool.read(next.offset))) ? 0 : 1;
        if ((i + 1) % KEYS_PER_PROGRESS_MESSAGE == 0) {
          log.accept("%,d keys so far".formatted(i + 1));
        }
      }
      writer.flush();
      writer.onAnswer = (_, _) -> {};
      return isOneRevision;
    } catch (InvalidProtocolBufferException e) {
      throw new CopyException("a temporary file is damaged", e);
    }
  }

  private boolean merge(Pass pass, long since, BiConsumer<Event, @Nullable KeyValue> changes)
      throws CopyException, InterruptedException {
    KeyPages from = new KeyPages(source, range().setRevision(pass.revision));
    KeyPages to = new KeyPages(target, range());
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
      compare(pass, since, order <= 0 ? sourceKv : null, order >= 0 ? targetKv : null, changes);
      writer.renewLeases();
      sourceKv = order <= 0 ? from.next() : sourceKv;
      targetKv = order >= 0 ? to.next() : targetKv;
    }
    return !from.wasCompacted();
  }

  private RangeRequest.Builder range() {
    return RangeRequest.newBuilder().setKey(rangeStart).setRangeEnd(rangeEnd);
  }

  /** Handles one key, which the source, the target or both have. */
  private void compare(
      Pass pass,
      long since,
      @Nullable KeyValue sourceKv,
      @Nullable KeyValue targetKv,
      BiConsumer<Event, @Nullable KeyValue> changes)
      throws CopyException, InterruptedException {
    if (sourceKv != null) {
      pass.leased += sourceKv.getLease() == 0 ? 0 : 1;
      if (sourceKv.getModRevision() > since) {
        changes.accept(Event.newBuilder().setKv(sourceKv).build(), targetKv);
      } else if (writer.isLive(sourceKv.getLease()) && !isCopy(sourceKv, targetKv)) {
        pass.addDifference(sourceKv, /* isInSource= */ true);
      }
    } else if (targetKv != null && (since > 0 || writer.template.getPruneUpTo() > 0)) {
      // The target keeps the key unless this copy has written it, or prunes.
      KeyValue.Builder gone =
          KeyValue.newBuilder().setKey(targetKv.getKey()).setModRevision(pass.revision);
      changes.accept(
          Event.newBuilder().setType(Event.EventType.DELETE).setKv(gone).build(), targetKv);
    } else if (targetKv != null) {
      pass.addDifference(targetKv, /* isInSource= */ false);
    }
  }

  private static boolean isCopy(KeyValue original, @Nullable KeyValue kv) {
    return kv != null
        && kv.toBuilder().setModRevision(original.getModRevision()).build().equals(original);
  }
}
