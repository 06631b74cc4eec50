package dev.flotilla.control.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.kv.v1.GetQuotaUse;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.QuotaQuery;
import dev.flotilla.proto.kv.v1.QuotaResult;
import dev.flotilla.proto.kv.v1.QuotaUse;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Collects quota usage from all groups, and sums each group's latest report. Thread-safe. */
public final class QuotaUsageCollector {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** A report stays valid for longer than an election, so that a full quota stays full. */
  private static final long MAX_REPORT_AGE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final ByteString QUERY =
      QuotaQuery.newBuilder().setUse(GetQuotaUse.getDefaultInstance()).build().toByteString();

  /** One group's usage report, by quota prefix, and the slots that it covers. */
  record Answer(long epoch, Map<ByteString, QuotaUse> usages, BitSet slots, long requestedNanos) {
    QuotaUse usage(ByteString prefix) {
      return usages.getOrDefault(prefix, QuotaUse.getDefaultInstance());
    }

    /** Returns the size of the keys that the quota's policy may evict. */
    long evictableBytes(ByteString prefix) {
      QuotaUse usage = usage(prefix);
      return usage.getRule().getOnlyVolatile() ? usage.getVolatileBytes() : usage.getBytes();
    }

    /**
     * Returns the size of the keys without a TTL, for a quota that does not evict them. That size
     * is unknown while the group is still scanning its existing keys ({@code counting}). Meanwhile
     * the result is all bytes if the quota is full and otherwise 0, so that the quota neither
     * starts nor stops rejecting writes.
     */
    long persistentBytes(ByteString prefix) {
      QuotaUse usage = usage(prefix);
      if (usage.hasVolatileBytes() && !usage.getCounting()) {
        return usage.getBytes() - usage.getVolatileBytes();
      }
      return usage.getRule().getFullMillis() > 0 ? usage.getBytes() : 0;
    }
  }

  private final GroupCalls groups;
  private final RouterEnvironment.Ticker ticker;

  // Guarded by this.
  private final Map<Integer, Answer> reports = new HashMap<>();
  private final Map<Integer, CompletableFuture<Boolean>> inFlight = new HashMap<>();
  private final Set<Integer> unresponsive = new HashSet<>();

  public QuotaUsageCollector(GroupCalls groups, RouterEnvironment.Ticker ticker) {
    this.groups = groups;
    this.ticker = ticker;
  }

  /** Returns the groups that own slots or are about to receive some, unless bootstrapping. */
  public static List<Integer> groupsOf(ClusterState state) {
    return state.groups().values().stream()
        .filter(group -> group.getKind() == GroupKind.GROUP_KIND_KV)
        .map(GroupLayout::getId)
        .filter(id ->
            state.groupSpecs().getOrDefault(id, GroupSpec.getDefaultInstance()).getState()
                != GroupState.GROUP_STATE_FOUNDING)
        .toList();
  }

  /** Fetches the current usage of all quotas. The future completes normally within two seconds. */
  public CompletableFuture<List<QuotaStatus>> fetch(ClusterState state) {
    return state.quotas().isEmpty()
        ? CompletableFuture.completedFuture(List.of())
        : queryAll(state).thenApply(_ -> statuses(state));
  }

  /** Queries every group that has no query in flight. Completes when all queries have ended. */
  CompletableFuture<?> queryAll(ClusterState state) {
    List<Integer> all = groupsOf(state);
    Map<Integer, CompletableFuture<Boolean>> started = new LinkedHashMap<>();
    CompletableFuture<?>[] awaited;
    synchronized (this) {
      reports.keySet().retainAll(new HashSet<>(all));
      unresponsive.retainAll(new HashSet<>(all));
      all.stream()
          .filter(group -> !inFlight.containsKey(group))
          .forEach(group -> started.put(group, new CompletableFuture<>()));
      inFlight.putAll(started);
      awaited = all.stream().map(inFlight::get).toArray(CompletableFuture<?>[]::new);
    }
    long nowNanos = ticker.nanoTime();
    started.forEach((group, done) -> {
      var _ =
          resultOf(groups.query(group, QUERY, TIMEOUT_NANOS))
              .thenAccept(result -> done.complete(recordResult(group, result, nowNanos)));
    });
    return CompletableFuture.allOf(awaited);
  }

  /** The result is empty if the call failed or the response is malformed. */
  static CompletableFuture<Optional<QuotaResult>> resultOf(CompletableFuture<ByteString> call) {
    return call.handle((bytes, failure) -> {
      try {
        return failure == null ? Optional.of(QuotaResult.parseFrom(bytes)) : Optional.empty();
      } catch (InvalidProtocolBufferException e) {
        return Optional.empty();
      }
    });
  }

  private synchronized boolean recordResult(
      int group, Optional<QuotaResult> result, long requestedNanos) {
    inFlight.remove(group);
    if (result.isEmpty()) {
      unresponsive.add(group);
      return false;
    }
    Map<ByteString, QuotaUse> usages = new LinkedHashMap<>();
    result.get().getUsesList().forEach(usage -> usages.put(usage.getRule().getPrefix(), usage));
    BitSet slots = BitSet.valueOf(result.get().getServedSlots().asReadOnlyByteBuffer());
    reports.put(group, new Answer(result.get().getEpoch(), usages, slots, requestedNanos));
    unresponsive.remove(group);
    return true;
  }

  /** Returns the valid reports by group id, including a slow group's last one for ten seconds. */
  synchronized SortedMap<Integer, Answer> recentReports() {
    SortedMap<Integer, Answer> recent = disjointReports();
    recent
        .values()
        .removeIf(report -> ticker.nanoTime() - report.requestedNanos >= MAX_REPORT_AGE_NANOS);
    return recent;
  }

  /**
   * Returns the latest reports by group id, except those that share a slot with a newer report.
   * Such a report predates a slot migration, and including it would count the migrated keys twice.
   */
  private SortedMap<Integer, Answer> disjointReports() {
    long nowNanos = ticker.nanoTime();
    List<Map.Entry<Integer, Answer>> oldestFirst = new ArrayList<>(reports.entrySet());
    oldestFirst.sort(
        Map.Entry.comparingByValue(
            Comparator.comparingLong((Answer report) -> report.requestedNanos - nowNanos)
                .thenComparingLong(Answer::epoch)));
    SortedMap<Integer, Answer> disjoint = new TreeMap<>();
    BitSet counted = new BitSet();
    for (Map.Entry<Integer, Answer> each : oldestFirst.reversed()) {
      if (!counted.intersects(each.getValue().slots)) {
        counted.or(each.getValue().slots);
        disjoint.put(each.getKey(), each.getValue());
      }
    }
    return disjoint;
  }

  /** Returns a group's last reported usage of a quota, however old, or else all zeros. */
  synchronized QuotaUse lastUsage(int group, ByteString prefix) {
    Answer report = reports.get(group);
    return report == null ? QuotaUse.getDefaultInstance() : report.usage(prefix);
  }

  /** Returns the status of each quota according to the latest reports, however old they are. */
  public synchronized List<QuotaStatus> statuses(ClusterState state) {
    List<Integer> all = groupsOf(state);
    Map<Integer, Answer> disjoint = disjointReports();
    List<String> unresponsiveNames =
        all.stream()
            .filter(group ->
                unresponsive.contains(group)
                    || (reports.containsKey(group) && !disjoint.containsKey(group)))
            .map(group -> Objects.requireNonNull(state.groups().get(group)).getName())
            .toList();
    return state.quotas().stream()
        .map(quota -> status(quota, !quota.getExactSizes(), all, disjoint, unresponsiveNames))
        .toList();
  }

  /** Sums the reports for one quota, which {@code recounts} if it awaits a {@link QuotaRecount}. */
  private QuotaStatus status(
      Quota quota,
      boolean recounts,
      List<Integer> all,
      Map<Integer, Answer> disjoint,
      List<String> unresponsiveNames) {
    long bytes = 0;
    long keys = 0;
    long persistent = 0;
    long evicted = quota.getRetiredEvictedKeys();
    long refused = quota.getRetiredRefusedWrites();
    boolean full = false;
    boolean counting = recounts;
    for (int group : all) {
      QuotaUse usage = lastUsage(group, quota.getPrefix());
      Answer counted = disjoint.get(group);
      if (counted != null) {
        bytes += usage.getBytes();
        keys += usage.getKeys();
        persistent += counted.persistentBytes(quota.getPrefix());
      }
      evicted += usage.getEvictedKeys();
      refused += usage.getRefusedWrites();
      full |= usage.getRule().getFullMillis() > 0 && !unresponsive.contains(group);
      counting |=
          usage.getCounting()
              || !usage.hasRule()
              || usage.getRule().getExactSizes() != quota.getExactSizes();
    }
    return new QuotaStatus(
        quota.getPrefix().toStringUtf8(),
        quota.getBytes(),
        quota.getEvicts(),
        bytes,
        keys,
        evicted,
        refused,
        full,
        counting,
        unresponsiveNames,
        quota.getOnlyVolatile(),
        quota.getOnlyVolatile() ? persistent : 0,
        quota.getAllowanceBytes());
  }
}
