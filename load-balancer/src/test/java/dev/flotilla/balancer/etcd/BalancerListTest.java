package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.MvccService;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class BalancerListTest {
  private static final List<GroupView> GROUPS =
      List.of(
          new GroupView(
              LocalKeyspace.GROUP,
              GroupView.META,
              GroupKind.MVCC,
              List.of(new GroupView.Member(1, "127.0.0.1:7001"))));
  private final LocalKeyspace meta = new LocalKeyspace();
  private final ManualEnvironment world = new ManualEnvironment();

  @AfterEach
  void close() {
    meta.close();
  }

  private BalancerList join(MvccService service, int group, String url) {
    return BalancerList.join(GROUPS, service, world.environment(1), group, url).orElseThrow();
  }

  private void passSeconds(int seconds) {
    for (int i = 0; i < seconds; i++) {
      meta.pass(1_000);
      world.pass(1_000_000_000L);
    }
  }

  @Test
  void aBalancerIsListedWhileItReachesMetaAndUntilItStops() {
    AtomicBoolean cutOff = new AtomicBoolean();
    MvccService unreliable =
        (request, options) ->
            cutOff.get()
                ? CompletableFuture.completedFuture(
                    new KvAnswer.Failed(
                        1,
                        1,
                        KvAnswer.FailureCode.NO_LEADER,
                        KvAnswer.OutcomeCode.NOT_APPLIED,
                        "cut off"))
                : meta.execute(request, options);
    try (BalancerList first = join(meta, 1, "http://a");
        BalancerList _ = join(meta, 2, "http://of-another-group")) {
      BalancerList second = join(unreliable, 1, "http://b");
      passSeconds(100);
      assertThat(first.clientUrls()).containsExactlyInAnyOrder("http://a", "http://b");

      cutOff.set(true);
      passSeconds(32);
      assertThat(first.clientUrls()).containsExactly("http://a");

      cutOff.set(false);
      passSeconds(2);
      assertThat(first.clientUrls()).containsExactlyInAnyOrder("http://a", "http://b");

      second.close();
      passSeconds(1);
      assertThat(first.clientUrls()).containsExactly("http://a");
    }
  }
}
