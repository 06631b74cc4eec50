package dev.flotilla.control.load;

import dev.flotilla.proto.health.v1.HotSlotReport;
import dev.flotilla.proto.load.v1.LoadKind;
import dev.flotilla.proto.load.v1.LoadOfBalancers;
import dev.flotilla.proto.load.v1.LoadPost;
import dev.flotilla.proto.load.v1.LoadPostReply;
import dev.flotilla.proto.load.v1.LoadQuery;
import dev.flotilla.proto.load.v1.LoadSummary;
import dev.flotilla.proto.load.v1.NearlyFullLimit;
import dev.flotilla.proto.load.v1.SlowEntry;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Aggregates the load statistics, slow log entries and {@linkplain RecentRefusals refusals} that
 * the balancers post to one node. The aggregator runs no background work. Thread-safe.
 */
public final class LoadAggregator {
  static final int MAX_BALANCERS = 256;

  /** The time without a post after which a balancer is missing, and its statistics ignored. */
  public static final long MISSING_AFTER_NANOS = TimeUnit.SECONDS.toNanos(5);

  static final long RETENTION_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** How long the hot slots are cached, because the node status is requested often. */
  private static final long HOT_SLOTS_CACHE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * A balancer's latest post.
   *
   * @param post the post, without its slow log entries. Its {@code latest} summary covers the last
   *     second, and its {@code window} summary the last ten
   * @param newestSlowId the id up to which the balancer's slow log entries have all been received
   */
  private record ReceivedPost(LoadPost post, long atNanos, long newestSlowId) {}

  private final LongSupplier nanoTime;

  /** The latest post of each balancer, oldest first. */
  private final SequencedMap<String, ReceivedPost> posts = new LinkedHashMap<>();

  private final SlowEntries slowLog = new SlowEntries();
  private final RecentRefusals limitRefusals;

  private @Nullable List<HotSlotReport> hotSlots;
  private long hotSlotsNanos;

  public LoadAggregator(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.limitRefusals = new RecentRefusals(nanoTime);
  }

  public synchronized LoadPostReply post(LoadPost post) {
    ReceivedPost before = posts.remove(post.getBalancer());
    boolean sameProcess = before != null && before.post.getIncarnation() == post.getIncarnation();
    long newestSlowId = before != null && sameProcess ? before.newestSlowId : 0;
    // Entries that are posted with a generation from before the last reset are dropped.
    boolean isCurrent = slowLog.applySettings(post.getSettings());
    // The post carries the slow log entries after slowAfter, the id that an earlier reply
    // confirmed. If this node has since restarted and lost the entries up to that id, newestSlowId
    // must not advance, so that the balancer sends them again.
    boolean isContiguous = post.getSlowAfter() <= newestSlowId;
    for (SlowEntry entry : post.getSlowList()) {
      if (isCurrent) {
        slowLog.add(entry);
      }
      newestSlowId = isContiguous ? Math.max(newestSlowId, entry.getId()) : newestSlowId;
    }
    post.getRefusalsList().forEach(limitRefusals::add);
    LoadOfBalancers others = sumOtherBalancers(post.getBalancer(), LoadPost::getLatest).build();
    // A balancer that is shutting down is forgotten, so that it is not reported as missing.
    if (!post.getLeaving()) {
      if (posts.size() == MAX_BALANCERS) {
        posts.pollFirstEntry();
      }
      LoadPost kept = post.toBuilder().clearSlow().build();
      posts.put(post.getBalancer(), new ReceivedPost(kept, nanoTime.getAsLong(), newestSlowId));
    }
    return LoadPostReply.newBuilder()
        .setOthers(others.getOthers())
        .addAllReporting(others.getReportingList())
        .addAllMissing(others.getMissingList())
        .setNewestSlowId(newestSlowId)
        .addAllRefusals(limitRefusals.list())
        .addAllNearlyFull(nearlyFull(post.getBalancer()))
        .build();
  }

  public synchronized LoadOfBalancers read(LoadQuery query) {
    if (query.getOnlyRefusals()) {
      return LoadOfBalancers.newBuilder()
          .addAllRefusals(limitRefusals.list())
          .addAllNearlyFull(nearlyFull(query.getBalancer()))
          .build();
    }
    return sumOtherBalancers(query.getBalancer(), LoadPost::getWindow)
        .addAllSlow(slowLog.oldestFirst())
        .setSlowGeneration(slowLog.generation())
        .build();
  }

  /** Returns the hot slots, summed over all balancers. */
  public synchronized List<HotSlotReport> hotSlots() {
    long now = nanoTime.getAsLong();
    if (hotSlots == null || now - hotSlotsNanos >= HOT_SLOTS_CACHE_NANOS) {
      LoadTable all = new LoadTable();
      posts.values().stream()
          .filter(received -> now - received.atNanos < MISSING_AFTER_NANOS)
          .forEach(received -> all.add(received.post.getWindow()));
      hotSlots = all.hotSlots();
      hotSlotsNanos = now;
    }
    return hotSlots;
  }

  private List<NearlyFullLimit> nearlyFull(String requester) {
    long now = nanoTime.getAsLong();
    return posts.values().stream()
        .filter(received -> now - received.atNanos < MISSING_AFTER_NANOS)
        .filter(received -> !received.post.getBalancer().equals(requester))
        .flatMap(received -> received.post.getNearlyFullList().stream())
        .toList();
  }

  private LoadOfBalancers.Builder sumOtherBalancers(
      String requester, Function<LoadPost, LoadSummary> summaryOf) {
    long now = nanoTime.getAsLong();
    posts.values().removeIf(received -> now - received.atNanos >= RETENTION_NANOS);
    LoadOfBalancers.Builder others = LoadOfBalancers.newBuilder();
    LoadTable sum = new LoadTable();
    for (ReceivedPost received : posts.values()) {
      if (received.post.getBalancer().equals(requester)) {
        continue;
      }
      if (now - received.atNanos < MISSING_AFTER_NANOS) {
        others.addReporting(received.post.getName());
        sum.add(summaryOf.apply(received.post));
      } else {
        others.addMissing(received.post.getName());
      }
    }
    sum.keepBusiest(LoadKind.LOAD_KIND_KEY, 2 * TopReport.MAX_ROWS);
    return others.setOthers(sum.toProto());
  }
}
