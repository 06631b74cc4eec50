package dev.flotilla.balancer.admission;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A stub service without groups, for tests that execute no key operations. */
public class NoGroups implements KvService {
  private static final SlotTable SLOTS = Ring.table(List.of(new RingGroup(1, "g1", 1)), 1);

  @Override
  public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    throw new AssertionError("no operation is expected");
  }

  @Override
  public List<GroupView> groups() {
    return List.of();
  }

  @Override
  public Layout layout() {
    return new Layout("test", SLOTS, groups());
  }
}
