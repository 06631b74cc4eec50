package dev.flotilla.control.load;

import dev.flotilla.proto.health.v1.HotSlotReport;
import dev.flotilla.proto.load.v1.LoadKind;
import dev.flotilla.proto.load.v1.LoadOfBalancers;
import dev.flotilla.proto.load.v1.LoadPost;
import dev.flotilla.proto.load.v1.LoadPostReply;
import dev.flotilla.proto.load.v1.LoadQuery;
import dev.flotilla.proto.load.v1.LoadSummary;
import dev.flotilla.proto.load.v1.SlowEntry;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Aggregates the load statistics, slow log entries and limit violations that the balancers post to
 * one node. The aggregator is passive and runs no background work. Thread-safe.
 */
public final class LoadBoard {
  static final int MAX_BALANCERS = 256;

  /**
   * The time without a post after which a balancer is reported as missing and its statistics are
   * ignored.
   */
  public static final long MISSING_NANOS = TimeUnit.SECONDS.toNanos(5);

  static final long FORGOTTEN_NANOS = TimeUnit.MINUTES.toNanos(10);

  /**
   * How long the computed hot slots are cached. They are part of the node status, which is
   * requested often.
   */
  private static final long HOT_SLOTS_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * A balancer's latest post.
   *
   * @param post the post, without its slow log entries
   */
  private record Posted(LoadPost post, long atNanos, long newestSlowId) {}

  private final LongSupplier nanoTime;

  /** The latest post of each balancer, oldest first. */
  private final SequencedMap<String, Posted> posts = new LinkedHashMap<>();

  private final SlowEntries slow = new SlowEntries();
  private final RecentRefusals refusals;

  private @Nullable List<HotSlotReport> hotSlots;
  private long hotSlotsNanos;

  public LoadBoard(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.refusals = new RecentRefusals(nanoTime);
  }

  public synchronized LoadPostReply post(LoadPost post) {
    Posted before = posts.remove(post.getBalancer());
    boolean goesOn = before != null && before.post.getIncarnation() == post.getIncarnation();
    long newestSlowId = before != null && goesOn ? before.newestSlowId : 0;
    boolean isCurrent = slow.follow(post.getSettings());
    // The entries follow the stored ones without a gap, unless this node has restarted since its
    // last reply.
    boolean continues = post.getSlowAfter() <= newestSlowId;
    for (SlowEntry entry : post.getSlowList()) {
      if (isCurrent) {
        slow.add(entry);
      }
      newestSlowId = continues ? Math.max(newestSlowId, entry.getId()) : newestSlowId;
    }
    post.getRefusalsList().forEach(refusals::add);
    LoadOfBalancers others = others(post.getBalancer(), LoadPost::getLatest).build();
    if (!post.getLeaving()) {
      if (posts.size() == MAX_BALANCERS) {
        posts.pollFirstEntry();
      }
      LoadPost kept = post.toBuilder().clearSlow().build();
      posts.put(post.getBalancer(), new Posted(kept, nanoTime.getAsLong(), newestSlowId));
    }
    return LoadPostReply.newBuilder()
        .setOthers(others.getOthers())
        .addAllReporting(others.getReportingList())
        .addAllMissing(others.getMissingList())
        .setNewestSlowId(newestSlowId)
        .addAllRefusals(refusals.list())
        .build();
  }

  public synchronized LoadOfBalancers read(LoadQuery query) {
    if (query.getOnlyRefusals()) {
      return LoadOfBalancers.newBuilder().addAllRefusals(refusals.list()).build();
    }
    return others(query.getBalancer(), LoadPost::getWindow)
        .addAllSlow(slow.oldestFirst())
        .setSlowGeneration(slow.generation())
        .build();
  }

  /**
   * Returns the slots that receive a large share of their group's requests, summed over all
   * balancers.
   */
  public synchronized List<HotSlotReport> hotSlots() {
    long now = nanoTime.getAsLong();
    if (hotSlots == null || now - hotSlotsNanos >= HOT_SLOTS_NANOS) {
      LoadTable all = new LoadTable();
      posts.values().stream()
          .filter(posted -> now - posted.atNanos < MISSING_NANOS)
          .forEach(posted -> all.add(posted.post.getWindow()));
      hotSlots = all.hotSlots();
      hotSlotsNanos = now;
    }
    return hotSlots;
  }

  private LoadOfBalancers.Builder others(String asking, Function<LoadPost, LoadSummary> part) {
    long now = nanoTime.getAsLong();
    posts.values().removeIf(posted -> now - posted.atNanos >= FORGOTTEN_NANOS);
    LoadOfBalancers.Builder others = LoadOfBalancers.newBuilder();
    LoadTable sum = new LoadTable();
    for (Posted posted : posts.values()) {
      if (posted.post.getBalancer().equals(asking)) {
        continue;
      }
      if (now - posted.atNanos < MISSING_NANOS) {
        others.addReporting(posted.post.getName());
        sum.add(part.apply(posted.post));
      } else {
        others.addMissing(posted.post.getName());
      }
    }
    sum.keepBusiest(LoadKind.LOAD_KIND_KEY, 2 * TopReport.MAX_ROWS);
    return others.setOthers(sum.toProto());
  }
}
