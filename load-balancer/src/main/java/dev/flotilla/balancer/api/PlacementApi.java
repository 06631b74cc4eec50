package dev.flotilla.balancer.api;

import dev.flotilla.balancer.access.Level;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.QueryString;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.client.discovery.BalancerSource;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.KvRequest;
import dev.flotilla.slot.Slots;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The placement of keys: slots, groups and nodes. */
final class PlacementApi {
  private final KvCalls calls;

  PlacementApi(KvCalls calls) {
    this.calls = calls;
  }

  List<Route> routes() {
    return List.of(
        Route.page("/api/ring", this::ring),
        Route.page("/api/locate", this::locate),
        Route.page(BalancerSource.PATH, this::layout).withLevel(Level.USER));
  }

  /** The layout for clients, which then connect to the nodes directly. */
  private WebResponse layout(WebRequest request) {
    Layout layout = calls.service.layout();
    return new WebResponse(200)
        .body(BalancerSource.CONTENT_TYPE, layout.toProto().toByteString().asReadOnlyByteBuffer());
  }

  /** The owner of each slot, as runs of consecutive slots: {@code [length, group]}. */
  private WebResponse ring(WebRequest request) {
    SlotTable slots = calls.service.slots();
    ObjectNode json = JsonBody.object().put("epoch", slots.epoch()).put("slots", Slots.COUNT);
    ArrayNode groups = json.putArray("groups");
    for (GroupView group : calls.service.groups()) {
      if (group.kind() == GroupKind.KV) {
        groups.addObject().put("id", group.id()).put("name", group.name());
      }
    }
    ArrayNode runs = json.putArray("runs");
    int from = 0;
    for (int slot = 1; slot <= Slots.COUNT; slot++) {
      if (slot == Slots.COUNT || slots.groupOf(slot) != slots.groupOf(from)) {
        runs.addArray().add(slot - from).add(slots.groupOf(from));
        from = slot;
      }
    }
    return WebResponse.json(200, json);
  }

  private WebResponse locate(WebRequest request) {
    QueryString query = QueryString.parse(request.query(), Set.of("key"));
    byte[] key = query.bytes("key");
    calls.check(new KvRequest.Get(key, 0, KvRequest.Consistency.STALE));
    int slot = Slots.of(key);
    int owner = calls.service.slots().groupOf(slot);
    ObjectNode json =
        JsonBody.object()
            .put("key", query.text("key").orElse(""))
            .put("slot", slot)
            .put("group", calls.groupName(owner))
            .put("leader", calls.leaderOf(owner));
    ArrayNode members = json.putArray("members");
    calls.service.groups().stream()
        .filter(group -> group.id() == owner)
        .flatMap(group -> group.members().stream())
        .forEach(member -> members.add(KvCalls.nodeName(member.node())));
    return WebResponse.json(200, json);
  }
}
