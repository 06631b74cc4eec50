package dev.flotilla.balancer.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.balancer.http.Handler;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.balancer.view.ClusterWatch;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.slot.Slots;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the readiness probe. The test class is also the fake service, in which group 2 has a slot
 * in {@code groups()} but none in the slot table that is read afterwards.
 */
final class ProbesTest implements KvService {
  private final List<KvRequest> requests = new ArrayList<>();
  private boolean knowsLevel = true;
  private boolean metaAnswers;

  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void readinessIsAnsweredWhileAGroupLosesItsLastSlot() {
    readiness();

    assertThat(requests).hasSize(1);
  }

  @Test
  void aBalancerThatDoesNotKnowTheLevelIsNotReady() {
    knowsLevel = false;
    assertThat(readiness()).hasFieldOrPropertyWithValue("status", 503);

    metaAnswers = true;
    assertThat(readiness()).hasFieldOrPropertyWithValue("status", 200);
  }

  private WebResponse readiness() {
    ClusterWatch watch =
        new ClusterWatch(this, null, (_, _) -> () -> {}, () -> 0, () -> () -> null, _ -> {});
    Probes probes =
        new Probes(this, new AccessControl(AccessSource.OPEN, null), watch, null, () -> true);
    return ((Handler.Blocking) probes.routes().getLast().handler()).handle(null);
  }

  @Override
  public boolean knowsLevel() {
    return knowsLevel;
  }

  @Override
  public CompletableFuture<Void> refreshLevel() {
    knowsLevel |= metaAnswers;
    return CompletableFuture.allOf();
  }

  @Override
  public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    requests.add(request);
    return CompletableFuture.completedFuture(new KvAnswer.Written(1, 1, 0, false));
  }

  @Override
  public Layout layout() {
    return new Layout("c", SlotTable.ofOwners(Collections.nCopies(Slots.COUNT, 1), 2), groups());
  }

  @Override
  public List<GroupView> groups() {
    return List.of(
        new GroupView(1, "g1", GroupKind.KV, null, 0, Slots.COUNT - 1, List.of()),
        new GroupView(2, "g2", GroupKind.KV, null, 0, 1, List.of()));
  }
}
