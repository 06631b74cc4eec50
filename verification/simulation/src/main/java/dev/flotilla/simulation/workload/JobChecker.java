package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.queue.JobRecord;
import dev.flotilla.client.queue.JobState;
import dev.flotilla.client.queue.QueueKeys;
import dev.flotilla.client.queue.StoredJob;
import dev.flotilla.client.queue.WorkerSettings;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Checks the runs of a job queue's handlers, and the keys that the queue leaves. */
final class JobChecker {
  static final QueueKeys KEYS = new QueueKeys("sim");
  static final WorkerSettings SETTINGS =
      new WorkerSettings(
          /* threads= */ 3,
          /* maxAttempts= */ 2,
          /* firstBackoff= */ Duration.ofMillis(20),
          /* maxBackoff= */ Duration.ofMillis(100),
          /* timeout= */ Duration.ofMillis(3_500),
          /* lease= */ Duration.ofSeconds(2));

  /** Followed by a job's id. The enqueueing transaction writes the job's {@link Kind} there. */
  static final String ORDER = "jobs/order/";

  /** Followed by a job's id. The completing transaction adds 1 there. */
  static final String EFFECT = "jobs/effect/";

  static final KeyInterval ALL_KEYS = KeyInterval.ofPrefix(ByteString.copyFromUtf8("jobs/"));

  private static final String ONCE = "a job's effects happen exactly once";

  /** A leader's clock includes the time that its current step has waited for the disk. */
  private static final long CLOCK_TOLERANCE_MILLIS = 500;

  /** What a job's handler does. The name is the job's payload. */
  enum Kind {
    SOUND,
    FAILS_ONCE,
    HANGS_ONCE,
    CRASHES,
    /** The key's value is no job. */
    UNREADABLE
  }

  private final World world;
  private final Map<String, Long> dueMillis = new TreeMap<>();
  private final Set<String> started = new TreeSet<>();

  /** For each job, at least as many events as may have counted as a failed attempt. */
  private final Map<String, Integer> failures = new TreeMap<>();

  JobChecker(World world) {
    this.world = world;
  }

  void onEnqueue(String id, long due) {
    dueMillis.put(id, due);
  }

  void onFailure(String id) {
    failures.merge(id, 1, Integer::sum);
  }

  /** Notes the claims of jobs that run alone, whose crashes count. */
  void onSend(Command op) {
    KEYS.parse(op.getPut().getKey())
        .filter(key -> key.state() == JobState.RUNNING)
        .filter(_ -> JobRecord.decode(op.getPut().getValue()).orElseThrow().mustRunAlone())
        .ifPresent(key -> onFailure(key.id()));
  }

  /**
   * Checks the start of a handler, and returns whether it is the job's first.
   *
   * @param beside the jobs whose handlers run in the same worker
   * @param everywhere the jobs whose handlers run in any worker that is not paused
   */
  boolean onStart(StoredJob job, List<StoredJob> beside, List<StoredJob> everywhere) {
    String id = job.key().id();
    require(
        beside.size() < SETTINGS.threads(), "a worker runs no more jobs than it has threads", id);
    require(
        beside.isEmpty()
            || Stream.concat(Stream.of(job), beside.stream())
                .allMatch(any -> any.record().rescues() < 2),
        "a job that was rescued twice runs alone",
        id);
    requireCounted(id, job.record().attempts());
    if (world.hosts().stream().noneMatch(host -> host.clock().hasJumped())) {
      long now = HostClock.wallMillisAt(world.timeline().nowNanos());
      require(
          now + CLOCK_TOLERANCE_MILLIS >= dueMillis.getOrDefault(id, 0L),
          "no job runs before it is due",
          id);
      require(
          everywhere.stream().noneMatch(other -> other.key().id().equals(id)),
          "a job is not taken from a worker that has its lock",
          id);
    }
    return started.add(id);
  }

  private void requireCounted(String id, int attempts) {
    require(
        attempts <= failures.getOrDefault(id, 0),
        "only a job's own failures count as attempts",
        id);
  }

  void onEffect(String id, long count) {
    require(count == 1, ONCE, id);
  }

  /** Returns the keys of jobs that wait or run, and of their unique keys. */
  static List<String> unfinished(SortedMap<String, ByteString> keys) {
    return keys.keySet().stream()
        .filter(key ->
            key.startsWith(KEYS.prefix()) && !key.contains("/workers/") && !key.contains("/dead/"))
        .toList();
  }

  /** Checks that in a snapshot each order has either one job or one effect. */
  void checkSnapshot(SortedMap<String, ByteString> keys) {
    Map<String, Long> balance = new TreeMap<>();
    keys.forEach((key, value) -> {
      if (key.startsWith(ORDER)) {
        balance.merge(key.substring(ORDER.length()), -1L, Long::sum);
      } else if (key.startsWith(EFFECT)) {
        balance.merge(
            key.substring(EFFECT.length()), Long.valueOf(value.toStringUtf8()), Long::sum);
      }
      KEYS.parse(ByteString.copyFromUtf8(key))
          .ifPresent(job -> {
            balance.merge(job.id(), 1L, Long::sum);
            if (job.state() == JobState.DEAD && JobRecord.decode(value).isPresent()) {
              requireCounted(job.id(), SETTINGS.maxAttempts());
            }
          });
    });
    balance.forEach(
        (id, surplus) -> require(surplus == 0, surplus < 0 ? "no job is lost" : ONCE, id));
  }

  void checkRestored(Collection<StateMachine> groups) {
    var list =
        dev.flotilla.proto.kv.v1.List.newBuilder()
            .setFrom(ALL_KEYS.start())
            .setTo(KeyInterval.afterPrefix(ALL_KEYS.start()))
            .setLimit(1_000)
            .setMaxBytes(KvRequest.Scan.MAX_PAGE_BYTES)
            .setMaxValueBytes(KvRequest.Scan.MAX_VALUE_BYTES)
            .setFollowsMoves(true);
    byte[] query = Query.newBuilder().setList(list).build().toByteArray();
    SortedMap<String, ByteString> keys = new TreeMap<>();
    for (StateMachine group : groups) {
      QueryResult page = Protobufs.parse(QueryResult.parser(), group.query(query, 0));
      require(
          page.getStatus() == Status.STATUS_OK,
          "restored jobs can be listed",
          page.getStatus().name());
      for (KeyInfo key : page.getKeysList()) {
        keys.put(key.getKey().toStringUtf8(), key.getValue());
      }
    }
    checkSnapshot(keys);
  }

  private static void require(boolean holds, String rule, String detail) {
    if (!holds) {
      throw new Violation(rule, detail);
    }
  }
}
