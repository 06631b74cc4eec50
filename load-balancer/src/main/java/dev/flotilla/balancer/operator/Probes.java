package dev.flotilla.balancer.operator;

import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.balancer.view.ClusterWatch;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.cluster.Finding;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Serves the health probes for liveness, node reachability and readiness. They are plain routes
 * instead of controller methods, because they must work before the Spring context has started.
 *
 * @param reachesMajority whether a majority of at least one group has recently responded
 */
public record Probes(
    KvService service,
    AccessControl access,
    ClusterWatch watch,
    NodeReachability nodes,
    BooleanSupplier reachesMajority) {
  /** The timeout is shorter than those of external health checks, which are 2 s or more. */
  private static final CallOptions READINESS = new CallOptions(1_500_000_000L, null);

  public List<Route> routes() {
    return List.of(
        Route.operatorGet("/livez", _ -> WebResponse.json(200, JsonBody.object().put("live", true)))
            .withPrivilege(Privilege.ANYONE),
        Route.operatorGet("/reachz", this::reachability).withPrivilege(Privilege.ANYONE),
        Route.operatorGet("/readyz", this::readiness).withPrivilege(Privilege.ANYONE));
  }

  /**
   * Serves the probe by which a proxy chooses among balancers. It fails only if no node is
   * reachable, because only then is every other balancer certain to serve at least as well.
   */
  private WebResponse reachability(WebRequest request) {
    boolean reaches = nodes.isAnyReachable().join();
    ObjectNode json = JsonBody.object().put("reaches", reaches);
    if (reaches && !reachesMajority.getAsBoolean()) {
      json.put("minority", true);
    }
    return response(reaches, json);
  }

  /**
   * Reports ready if every data group responds: sharded groups to a linearizable read, and etcd
   * groups to a no-op commit. The metadata group is not probed, but the access rules and the
   * feature level must have been loaded from it once.
   */
  private WebResponse readiness(WebRequest request) {
    ArrayNode groups = JsonBody.array();
    ArrayNode notReady = JsonBody.array();
    Map<GroupView, CompletableFuture<KvAnswer>> reads = new LinkedHashMap<>();
    // Refresh the level, so that a ready balancer offers the features of a finalized upgrade.
    CompletableFuture<Void> levelRefresh = service.refreshLevel();
    // Uses one slot table for both the slot count and the key search, because a group may lose its
    // last slot in between.
    SlotTable slots = service.slots();
    for (GroupView group : service.groups()) {
      if (group.kind() == GroupKind.MVCC && !group.isMeta()) {
        reads.put(group, service.execute(new KvRequest.WriteProbe(group.id()), READINESS));
      } else if (slots.slotCount(group.id()) > 0) {
        KvRequest get =
            KvRequest.Read.ofValue(
                findKeyOwnedBy(group.id(), slots), 0, KvRequest.Consistency.LINEARIZABLE);
        reads.put(group, service.execute(get, READINESS));
      }
    }
    for (Map.Entry<GroupView, CompletableFuture<KvAnswer>> read : reads.entrySet()) {
      GroupView group = read.getKey();
      boolean ready = !(KvCalls.await(read.getValue()) instanceof KvAnswer.Failed);
      groups.add(JsonBody.object().put("group", group.name()).put("ready", ready));
      if (!ready) {
        notReady.add(group.name());
      }
    }
    levelRefresh.join();
    if (!access.rules().isLoaded() || !service.knowsLevel()) {
      notReady.add("meta");
    }
    boolean ready = notReady.isEmpty();
    ObjectNode json = JsonBody.object().put("ready", ready);
    json.set("groups", groups);
    if (!ready) {
      // List the cluster's diagnosed problems (findings), except those about missing balancers.
      ArrayNode causes = json.putArray("causes");
      watch
          .diagnosis()
          .ifPresent(diagnosis ->
              diagnosis.findings().stream()
                  .filter(finding -> finding.runbook() != Finding.Runbook.BALANCER_MISSING)
                  .forEach(finding -> causes.add(finding.text())));
    }
    json.set("lacking", notReady);
    return response(ready, json);
  }

  private static WebResponse response(boolean healthy, ObjectNode json) {
    return healthy
        ? WebResponse.json(200, json)
        : WebResponse.json(503, json).header("Retry-After", "1");
  }

  /** Finds a key that the group owns, by trying "0", "1" and so on. */
  private static byte[] findKeyOwnedBy(int group, SlotTable slots) {
    int number = 0;
    while (true) {
      byte[] key = Integer.toString(number++).getBytes(StandardCharsets.US_ASCII);
      if (slots.groupOf(Slots.of(key)) == group) {
        return key;
      }
    }
  }
}
