package dev.flotilla.balancer.load;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.load.LoadAggregator;
import dev.flotilla.control.load.LoadAggregatorCalls;
import dev.flotilla.proto.load.v1.LoadOfBalancers;
import dev.flotilla.proto.load.v1.LoadPost;
import dev.flotilla.proto.load.v1.LoadPostReply;
import dev.flotilla.proto.load.v1.LoadQuery;
import dev.flotilla.proto.load.v1.SlowEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A balancer's client for the load aggregators, which run on the voters of the metadata group and
 * combine the statistics of all balancers. The client posts this balancer's report to every
 * aggregator, and reads the other balancers' statistics from one of them. Thread-safe.
 */
final class AggregatorClient {
  /**
   * The maximum number of slow log entries per report. An aggregator that lacks more, as after a
   * restart, receives the rest with the following reports.
   */
  private static final int MAX_SLOW_ENTRIES = 256;

  /** The state of the communication with one aggregator. */
  private static final class Link {
    boolean isPosting;

    /** The reply to the most recently completed post, or null if that post failed. */
    @Nullable LoadPostReply reply;

    long repliedNanos;

    /** The time since which every post to this aggregator has succeeded. */
    long responsiveSinceNanos;
  }

  private final LoadAggregatorCalls calls;
  private final LongSupplier nanoTime;

  // Guarded by this.
  private final Map<String, Link> links = new TreeMap<>();
  private @Nullable CompletableFuture<Optional<LoadOfBalancers>> pendingRead;

  AggregatorClient(LoadAggregatorCalls calls, LongSupplier nanoTime) {
    this.calls = calls;
    this.nanoTime = nanoTime;
  }

  /** Returns the aggregators' addresses. */
  static List<String> addresses(Layout layout) {
    return layout.groups().stream()
        .filter(GroupView::isMeta)
        .flatMap(group -> group.members().stream())
        .filter(GroupView.Member::voter)
        .map(GroupView.Member::address)
        .toList();
  }

  /**
   * Posts a report to the aggregators. An aggregator with a post still in flight is skipped, unless
   * this is the balancer's final report.
   *
   * @param slowEntries the slow log's entries, oldest first
   * @return a future that completes normally when all posts have succeeded or failed
   */
  CompletableFuture<?> post(List<String> addresses, LoadPost post, List<SlowEntry> slowEntries) {
    // The id of the newest slow log entry that each aggregator already has.
    Map<String, Long> cursors = new TreeMap<>();
    synchronized (this) {
      links.keySet().retainAll(addresses);
      for (String address : addresses) {
        Link link = links.computeIfAbsent(address, _ -> new Link());
        // "Leaving" marks the final report of a balancer that is shutting down.
        if (!link.isPosting || post.getLeaving()) {
          link.isPosting = true;
          cursors.put(address, link.reply == null ? 0 : link.reply.getNewestSlowId());
        }
      }
    }
    calls.retainOnly(addresses);
    List<CompletableFuture<?>> posts = new ArrayList<>();
    cursors.forEach((address, after) -> {
      LoadPost.Builder report = post.toBuilder().setSlowAfter(after);
      slowEntries.stream()
          .filter(entry -> entry.getId() > after)
          .limit(MAX_SLOW_ENTRIES)
          .forEach(report::addSlow);
      posts.add(calls.post(address, report.build()).handle((reply, _) -> onReply(address, reply)));
    });
    return CompletableFuture.allOf(posts.toArray(CompletableFuture[]::new));
  }

  private synchronized boolean onReply(String address, @Nullable LoadPostReply reply) {
    Link link = links.get(address);
    if (link != null) {
      link.repliedNanos = nanoTime.getAsLong();
      link.responsiveSinceNanos =
          link.reply == null ? link.repliedNanos : link.responsiveSinceNanos;
      link.reply = reply;
      link.isPosting = false;
    }
    return reply != null;
  }

  /** Returns the aggregators that replied recently, the one with the most complete data first. */
  private synchronized List<Map.Entry<String, Link>> responsiveLinks() {
    long now = nanoTime.getAsLong();
    return links.entrySet().stream()
        .filter(link -> link.getValue().reply != null)
        .filter(link -> now - link.getValue().repliedNanos < LoadAggregator.MISSING_AFTER_NANOS)
        .sorted(Comparator.comparingLong(link -> link.getValue().responsiveSinceNanos - now))
        .toList();
  }

  /** Returns the preferred aggregator's summary of the other balancers, if one is responsive. */
  synchronized Optional<LoadPostReply> latest() {
    return responsiveLinks().stream().findFirst().map(link -> link.getValue().reply);
  }

  /**
   * Reads the other balancers' statistics. The result is empty if no aggregator responds.
   * Concurrent callers share one request.
   */
  CompletableFuture<Optional<LoadOfBalancers>> read(LoadQuery query) {
    CompletableFuture<Optional<LoadOfBalancers>> answer = new CompletableFuture<>();
    List<String> aggregators;
    synchronized (this) {
      if (pendingRead != null && !pendingRead.isDone()) {
        return pendingRead;
      }
      pendingRead = answer;
      // Trying two aggregators tolerates one that just failed, within a caller's timeout.
      aggregators = responsiveLinks().stream().map(Map.Entry::getKey).limit(2).toList();
    }
    readFirst(aggregators, query, answer);
    return answer;
  }

  private void readFirst(
      List<String> aggregators,
      LoadQuery query,
      CompletableFuture<Optional<LoadOfBalancers>> answer) {
    if (aggregators.isEmpty()) {
      answer.complete(Optional.empty());
      return;
    }
    var _ =
        calls
            .read(aggregators.getFirst(), query)
            .whenComplete((read, _) -> {
              if (read != null) {
                answer.complete(Optional.of(read));
              } else {
                readFirst(aggregators.subList(1, aggregators.size()), query, answer);
              }
            });
  }
}
