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

/** Asks the groups for their counts, keeps their last answers, and adds them up. Thread-safe. */
public final class QuotaSurvey {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Longer than an election, during which a full quota is to stay full. */
  private static final long TRUSTED_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final ByteString QUERY =
      QuotaQuery.newBuilder().setUse(GetQuotaUse.getDefaultInstance()).build().toByteString();

  /**
   * A group's answer.
   *
   * @param uses by prefix
   */
  record Answer(long epoch, Map<ByteString, QuotaUse> uses, long askedNanos) {
    QuotaUse use(ByteString prefix) {
      return uses.getOrDefault(prefix, QuotaUse.getDefaultInstance());
    }
  }

  private final GroupCalls groups;
  private final RouterEnvironment.Ticker ticker;

  // Guarded by this.
  private final Map<Integer, Answer> answers = new HashMap<>();
  private final Map<Integer, CompletableFuture<Boolean>> asked = new HashMap<>();
  private final Set<Integer> silent = new HashSet<>();

  public QuotaSurvey(GroupCalls groups, RouterEnvironment.Ticker ticker) {
    this.groups = groups;
    this.ticker = ticker;
  }

  /** The groups that have slots, or are about to get some. */
  public static List<Integer> groupsOf(ClusterState state) {
    return state.groups().values().stream()
        .filter(group -> group.getKind() == GroupKind.GROUP_KIND_KV)
        .map(GroupLayout::getId)
        .filter(id ->
            state.specs().getOrDefault(id, GroupSpec.getDefaultInstance()).getState()
                != GroupState.GROUP_STATE_FOUNDING)
        .toList();
  }

  /** The state's quotas with their present use. Completes normally, within two seconds. */
  public CompletableFuture<List<QuotaStatus>> fetch(ClusterState state) {
    return state.quotas().isEmpty()
        ? CompletableFuture.completedFuture(List.of())
        : ask(state).thenApply(_ -> statuses(state));
  }

  /** A group that has not answered the last question yet gets no further one. */
  CompletableFuture<?> ask(ClusterState state) {
    List<Integer> all = groupsOf(state);
    Map<Integer, CompletableFuture<Boolean>> begun = new LinkedHashMap<>();
    CompletableFuture<?>[] awaited;
    synchronized (this) {
      answers.keySet().retainAll(new HashSet<>(all));
      silent.retainAll(new HashSet<>(all));
      all.stream()
          .filter(group -> !asked.containsKey(group))
          .forEach(group -> begun.put(group, new CompletableFuture<>()));
      asked.putAll(begun);
      awaited = all.stream().map(asked::get).toArray(CompletableFuture<?>[]::new);
    }
    long nowNanos = ticker.nanoTime();
    begun.forEach((group, done) -> {
      var _ =
          resultOf(groups.query(group, QUERY, TIMEOUT_NANOS))
              .thenAccept(result -> done.complete(note(group, result, nowNanos)));
    });
    return CompletableFuture.allOf(awaited);
  }

  /** Empty if the group gave no answer. */
  static CompletableFuture<Optional<QuotaResult>> resultOf(CompletableFuture<ByteString> call) {
    return call.handle((bytes, failure) -> {
      try {
        return failure == null ? Optional.of(QuotaResult.parseFrom(bytes)) : Optional.empty();
      } catch (InvalidProtocolBufferException e) {
        return Optional.empty();
      }
    });
  }

  private synchronized boolean note(int group, Optional<QuotaResult> result, long askedNanos) {
    asked.remove(group);
    if (result.isEmpty()) {
      silent.add(group);
      return false;
    }
    Map<ByteString, QuotaUse> uses = new LinkedHashMap<>();
    result.get().getUsesList().forEach(use -> uses.put(use.getRule().getPrefix(), use));
    answers.put(group, new Answer(result.get().getEpoch(), uses, askedNanos));
    silent.remove(group);
    return true;
  }

  /** By group. One that is slow or silent keeps its last answer for ten seconds. */
  synchronized SortedMap<Integer, Answer> recentAnswers() {
    SortedMap<Integer, Answer> recent = new TreeMap<>(answers);
    recent.values().removeIf(answer -> ticker.nanoTime() - answer.askedNanos >= TRUSTED_NANOS);
    return recent;
  }

  /** By the last answers, however old they are. */
  public synchronized List<QuotaStatus> statuses(ClusterState state) {
    List<Integer> all = groupsOf(state);
    List<String> silentNames =
        all.stream()
            .filter(silent::contains)
            .map(group -> Objects.requireNonNull(state.groups().get(group)).getName())
            .toList();
    return state.quotas().stream().map(quota -> status(quota, all, silentNames)).toList();
  }

  private QuotaStatus status(Quota quota, List<Integer> all, List<String> silentNames) {
    long bytes = 0;
    long keys = 0;
    long evicted = 0;
    long refused = 0;
    boolean full = false;
    boolean counting = false;
    for (int group : all) {
      Answer answer = answers.get(group);
      QuotaUse use = answer == null ? QuotaUse.getDefaultInstance() : answer.use(quota.getPrefix());
      bytes += use.getBytes();
      keys += use.getKeys();
      evicted += use.getEvictedKeys();
      refused += use.getRefusedWrites();
      full |= use.getRule().getFullMillis() > 0 && !silent.contains(group);
      counting |= use.getCounting() || !use.hasRule();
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
        silentNames);
  }
}
