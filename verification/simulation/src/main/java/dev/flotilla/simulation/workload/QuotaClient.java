package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.quota.QuotaUsageCollector;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.check.KeyHistory;
import dev.flotilla.simulation.check.MetadataChecker;
import dev.flotilla.simulation.check.QuotaChecks;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A simulated client that sets and removes storage quotas on key prefixes. Writes to a cache prefix
 * whose quota evicts keys, to a tenant prefix whose quota rejects writes, and to prefixes adjacent
 * to the cache. Additional unlimited quotas only track the other clients' keys, and must never
 * cause a write to fail.
 */
final class QuotaClient extends SequentialClient {
  private static final String TENANT_PREFIX = "tenant/";

  /** The prefixes that sort immediately before and after the cache prefix. */
  private static final List<String> ADJACENT_PREFIXES = List.of("cache.", "cache0");

  /**
   * The quotas to set. The last three cover other clients' keys, such as those whose history of
   * changes is checked ({@code CHECKED_PREFIX}).
   */
  private static final List<Quota> QUOTAS =
      List.of(
          quota(QuotaChecks.CACHE_PREFIX, 1_500).setEvicts(true).build(),
          quota(TENANT_PREFIX, 600).build(),
          quota(QuotaChecks.MIXED_PREFIX, 1_500).setEvicts(true).setOnlyVolatile(true).build(),
          quota("redis/", Long.MAX_VALUE).build(),
          quota(KeyHistory.CHECKED_PREFIX.toStringUtf8(), Long.MAX_VALUE).build(),
          quota("hot", Long.MAX_VALUE).build());

  private static final int CACHE_KEYS = 100;

  /** Supplies the cluster state that the metadata group has committed. */
  private final MetadataChecker metaChecker;

  private final Consumer<Quota> setQuota;

  /**
   * Whether each write under the tenant prefix or an adjacent prefix took effect. Each such key is
   * written once. Writes with an unknown outcome are omitted.
   */
  private final Map<ByteString, Boolean> outcomes = new LinkedHashMap<>();

  private int operations;

  QuotaClient(
      World world, WorkloadPlan plan, MetadataChecker metaChecker, Consumer<Quota> setQuota) {
    // The arbitrary number selects an independent random stream.
    super(world, plan, world.randomStream(26_000, /* sequence= */ 0));
    this.metaChecker = metaChecker;
    this.setQuota = setQuota;
  }

  private static Quota.Builder quota(String prefix, long bytes) {
    return Quota.newBuilder().setPrefix(ByteString.copyFromUtf8(prefix)).setBytes(bytes);
  }

  @Override
  void begin() {
    operations++;
    maybeChangeQuota();
    for (int i = 0; i < 3; i++) {
      byte[] key = Operations.bytes(QuotaChecks.CACHE_PREFIX + random.nextInt(CACHE_KEYS));
      int ttlMillis = random.nextInt(4) == 0 ? 1 + random.nextInt(500) : 0;
      var _ = send(Writes.put(key, new byte[random.nextInt(100)], Conditions.NONE, ttlMillis));
    }
    writeMixedKey();
    String prefix = random.nextBoolean() ? TENANT_PREFIX : ADJACENT_PREFIXES.get(random.nextInt(2));
    KvRequest.Write write =
        Writes.put(Operations.bytes(prefix + operations), new byte[50], Conditions.NONE, 0);
    // world.check records any Violation as the failure of the simulation run.
    var _ =
        send(write).thenAccept(response -> world.check(() -> recordOutcome(write.key(), response)));
    scheduleNext();
  }

  /**
   * Writes a key with a TTL (a volatile key) or without one under {@code MIXED_PREFIX}, whose quota
   * may evict only volatile keys.
   */
  private void writeMixedKey() {
    boolean hasTtl = random.nextInt(4) > 0;
    String key =
        hasTtl
            ? QuotaChecks.VOLATILE_PREFIX + random.nextInt(CACHE_KEYS)
            : QuotaChecks.MIXED_PREFIX + random.nextInt(15);
    var _ =
        send(
            Writes.put(
                Operations.bytes(key),
                new byte[random.nextInt(200)],
                Conditions.NONE,
                hasTtl ? 3_600_000 : 0));
  }

  private void maybeChangeQuota() {
    ClusterState state = metaChecker.state();
    Quota quota = QUOTAS.get(operations % QUOTAS.size());
    if (state != null
        && state.quotas().stream().map(Quota::getPrefix).noneMatch(quota.getPrefix()::equals)) {
      if (random.nextInt(3) > 0) {
        setQuota.accept(quota);
      }
    } else if (random.nextInt(60) == 0) {
      // Setting a quota without a limit removes it.
      setQuota.accept(quota.toBuilder().clearBytes().build());
    }
  }

  /** Sends a request to its group's leader through a random balancer. */
  private CompletableFuture<KvAnswer> send(KvRequest request) {
    Balancer balancer = world.balancers().get(random.nextInt(world.balancers().size()));
    return balancer.process().router().execute(request, CallOptions.DEFAULT);
  }

  private void recordOutcome(ByteString key, KvAnswer response) {
    if (response instanceof KvAnswer.Failed failed
        && failed.code() == KvAnswer.FailureCode.QUOTA_EXCEEDED) {
      // Record that the simulation has reached this situation.
      marks.hit(CoverageMark.WRITE_BEYOND_QUOTA);
      if (!key.toStringUtf8().startsWith(TENANT_PREFIX)) {
        throw new Violation("a quota refuses only its own keys", key.toStringUtf8());
      }
    }
    if (!response.outcome().isUnknown()) {
      outcomes.put(key, response.outcome() == KvAnswer.OutcomeCode.APPLIED);
    }
  }

  /**
   * Checks the quotas and the stored keys. Must be called a few seconds after the last write and
   * the last slot migration.
   */
  void checkAtEnd() {
    ClusterState state = Objects.requireNonNull(metaChecker.state());
    Map<Integer, StateMachine> leaders = new TreeMap<>();
    for (int group : QuotaUsageCollector.groupsOf(state)) {
      Host leader = Objects.requireNonNull(world.leader(group));
      leaders.put(group, Objects.requireNonNull(leader.stateMachine(group)));
    }
    QuotaChecks.requireEnforced(state.quotas(), leaders.values());
    outcomes.forEach((key, applied) -> {
      StateMachine owner =
          Objects.requireNonNull(leaders.get(state.slots().groupOf(Slots.of(key))));
      byte[] get = Query.newBuilder().setGet(Get.newBuilder().setKey(key)).build().toByteArray();
      // queryOwn runs a privileged, node-internal query.
      Status found = Protobufs.parse(QueryResult.parser(), owner.queryOwn(get, 0)).getStatus();
      if (found != (applied ? Status.STATUS_OK : Status.STATUS_NOT_FOUND)) {
        throw new Violation(
            applied ? QuotaChecks.EVICTION_RULE : "a refused write has no effect",
            key.toStringUtf8() + " is " + found);
      }
    });
  }
}
