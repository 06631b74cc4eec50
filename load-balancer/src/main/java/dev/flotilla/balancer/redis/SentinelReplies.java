package dev.flotilla.balancer.redis;

import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.proto.control.v1.BalancerRecord;
import dev.flotilla.proto.control.v1.BalancerRecord.State;
import dev.flotilla.proto.control.v1.SentinelMaster;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Describes the balancers in Redis Sentinel's terms: one is the master, each is a Sentinel, and
 * none is a replica.
 */
record SentinelReplies(BalancerMembership membership) {
  /** The metadata group decides failovers, so a single surviving balancer is enough. */
  private static final int QUORUM = 1;

  private static final int DOWN_AFTER_MILLIS = 1_000 * BalancerMembership.SENTINEL_LEASE_SECONDS;

  /** Splits {@code host:port}. Sentinel writes an IPv6 address without brackets. */
  static List<String> hostAndPort(String address) {
    int colon = address.lastIndexOf(':');
    return List.of(
        address.substring(0, colon).replace("[", "").replace("]", ""),
        address.substring(colon + 1));
  }

  /** Formats an address as {@code host port}, the form that Sentinel events use. */
  static String eventAddress(String address) {
    return String.join(" ", hostAndPort(address));
  }

  static Reply bulkArray(List<String> texts) {
    return Reply.array(texts.stream().map(Reply::bulk).toList());
  }

  List<String> masterNames() {
    return membership.self().getMastersList();
  }

  Reply master(String name) {
    SentinelMaster master = membership.master(name);
    Map<String, Object> fields =
        instanceFields(name, master.getRedis(), master.getRunId(), "master");
    fields.put("info-refresh", 0);
    fields.put("role-reported", "master");
    fields.put("role-reported-time", 0);
    fields.put("config-epoch", membership.roster().epochOf(name));
    fields.put("num-slaves", 0);
    fields.put("num-other-sentinels", otherSentinels(name).size());
    fields.put("quorum", QUORUM);
    fields.put("failover-timeout", DOWN_AFTER_MILLIS);
    fields.put("parallel-syncs", 1);
    return map(fields);
  }

  Reply sentinels(String name) {
    return Reply.array(
        otherSentinels(name).stream()
            .filter(this::isAlive)
            .map(each ->
                map(
                    instanceFields(
                        each.getRunId(), each.getRedisSentinel(), each.getRunId(), "sentinel")))
            .toList());
  }

  /**
   * Returns the other balancers that serve this master name. As in Redis, those that are down are
   * included, or one failure would break redis-py's {@code min_other_sentinels} check.
   */
  private List<BalancerRecord> otherSentinels(String name) {
    return membership.roster().all().stream()
        .filter(
            each -> each.getMastersList().contains(name) && each.getState() != State.STATE_REMOVED)
        .filter(each -> !each.getName().equals(membership.self().getName()))
        .toList();
  }

  private boolean isAlive(BalancerRecord balancer) {
    return membership.roster().isAlive(balancer.getName());
  }

  Reply checkQuorum(String name) {
    long usable = 1 + otherSentinels(name).stream().filter(this::isAlive).count();
    if (!membership.hasRenewedRecently()) {
      return Reply.error("NOQUORUM the group meta does not answer, so no failover can be decided");
    }
    return Reply.status(
        "OK " + usable + " usable Sentinels. Quorum and failover authorization can be reached");
  }

  /** The fields of INFO's section {@code Sentinel}. */
  List<String> info() {
    List<String> lines =
        new ArrayList<>(
            List.of(
                "sentinel_masters:" + masterNames().size(),
                "sentinel_tilt:0",
                "sentinel_tilt_since_seconds:-1",
                "sentinel_running_scripts:0",
                "sentinel_scripts_queue_length:0",
                "sentinel_simulate_failure_flags:0"));
    for (String name : masterNames()) {
      lines.add(
          "master%d:name=%s,status=ok,address=%s,slaves=0,sentinels=%d"
              .formatted(
                  masterNames().indexOf(name),
                  name,
                  String.join(":", hostAndPort(membership.master(name).getRedis())),
                  1 + otherSentinels(name).size()));
    }
    return lines;
  }

  /**
   * Returns the fields that masters and Sentinels have in common. The order matches Redis's,
   * because shell scripts select fields by line number.
   */
  private static Map<String, Object> instanceFields(
      String name, String address, String runId, String flags) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("name", name);
    fields.put("ip", hostAndPort(address).getFirst());
    fields.put("port", hostAndPort(address).getLast());
    fields.put("runid", runId);
    fields.put("flags", flags);
    fields.put("link-pending-commands", 0);
    fields.put("link-refcount", 1);
    fields.put("last-ping-sent", 0);
    fields.put("last-ok-ping-reply", 0);
    fields.put("last-ping-reply", 0);
    fields.put("down-after-milliseconds", DOWN_AFTER_MILLIS);
    return fields;
  }

  private static Reply map(Map<String, Object> fields) {
    return Reply.map(
        fields.entrySet().stream()
            .flatMap(field -> Stream.of(field.getKey(), field.getValue().toString()))
            .map(Reply::bulk)
            .toList());
  }
}
