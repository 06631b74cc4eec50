package dev.flotilla.balancer.operator;

import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.QueryString;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.slot.Slots;
import java.util.Set;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Serves the assignment of hash slots to groups, which the API calls the ring, and looks up the
 * slot and group of a key.
 */
@RestController
public final class RingController {
  private final KvService service;
  private final KvCalls calls;

  RingController(KvService service, KvCalls calls) {
    this.service = service;
    this.calls = calls;
  }

  /**
   * Returns the owner of each slot, run-length encoded as {@code [length, group]} pairs. The epoch
   * is the version of the assignment. Only {@code KV} groups can own slots.
   */
  @GetMapping("/api/ring")
  ObjectNode ring() {
    SlotTable slots = service.slots();
    ObjectNode json = JsonBody.object().put("epoch", slots.epoch()).put("slots", Slots.COUNT);
    ArrayNode groups = json.putArray("groups");
    for (GroupView group : service.groups()) {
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
    return json;
  }

  @GetMapping("/api/locate")
  ObjectNode locate(WebRequest request) {
    QueryString query = QueryString.parse(request.query(), Set.of("key"));
    byte[] key = query.bytes("key");
    // Only validates the key; the read is not executed.
    calls.check(KvRequest.Read.ofValue(key, 0, KvRequest.Consistency.STALE));
    int slot = Slots.of(key);
    int owner = service.slots().groupOf(slot);
    ObjectNode json =
        JsonBody.object()
            .put("key", query.text("key").orElse(""))
            .put("slot", slot)
            .put("group", calls.groupName(owner))
            .put("leader", calls.leaderOf(owner));
    ArrayNode members = json.putArray("members");
    service.groups().stream()
        .filter(group -> group.id() == owner)
        .flatMap(group -> group.members().stream())
        .forEach(member -> members.add(KvCalls.nodeName(member.node())));
    return json;
  }
}
