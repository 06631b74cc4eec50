package dev.flotilla.client.routing.call;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.ring.Tables;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.ManualTime;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.call.FakeNodes.Asked;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.client.routing.request.TestWrites;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/** The base fixture of the router tests: one group on nodes 1, 2 and 3, and a manual clock. */
public abstract class RouterScene {
  static final int GROUP = 1;

  final ManualTime time = new ManualTime();
  final FakeNodes nodes = new FakeNodes(time);
  final Counters counters = new Counters();
  Router router = router(RouterOptions.defaults());

  static final class Counters implements RouterEvents {
    int hits;
    int misses;
    int redirects;
    int finished;
    int refused;
    RuntimeException failure;
    final List<RetryReason> retries = new ArrayList<>();

    @Override
    public void leaderCacheHit(int group) {
      hits++;
    }

    @Override
    public void leaderCacheMiss(int group) {
      misses++;
    }

    @Override
    public void redirected(int group) {
      redirects++;
    }

    @Override
    public void finished(Op op, GroupAnswer answer, long durationNanos) {
      finished++;
      if (failure != null) {
        throw failure;
      }
    }

    @Override
    public void refused(Op op, KvAnswer.Failed answer) {
      refused++;
    }

    @Override
    public void retried(int group, RetryReason reason) {
      retries.add(reason);
    }
  }

  Router router(RouterOptions options) {
    List<GroupView.Member> members = new ArrayList<>();
    for (int node = 1; node <= 3; node++) {
      members.add(new GroupView.Member(node, address(node)));
    }
    return new Router(
        Tables.of(5, GROUP),
        List.of(new GroupView(GROUP, "g1", GroupKind.KV, members)),
        nodes,
        new RouterEnvironment(time, time, new Random(42)),
        options,
        counters);
  }

  public static String address(int node) {
    return "127.0.0.1:" + (7_000 + node);
  }

  void warmUp(int node, long term) {
    nodes.lead(GROUP, node, term);
    CompletableFuture<KvAnswer> answer = put("warm-up");
    time.pass(Duration.ofMillis(200));
    assertThat(answer.join()).isInstanceOf(KvAnswer.Written.class);
    nodes.asked.clear();
    counters.hits = 0;
    counters.misses = 0;
    counters.redirects = 0;
  }

  CompletableFuture<KvAnswer> put(String key) {
    return put(key, CallOptions.DEFAULT);
  }

  CompletableFuture<KvAnswer> put(String key, CallOptions options) {
    return router.execute(TestWrites.put(bytes(key), bytes("v")), options);
  }

  boolean isBreakerOpen() {
    return router.liveness().of(GROUP).isBreakerOpen();
  }

  List<Integer> nodesAsked() {
    return nodes.asked.stream().map(Asked::node).toList();
  }

  public static KvAnswer.Failed failed(CompletableFuture<KvAnswer> answer) {
    assertThat(answer).isCompleted();
    assertThat(answer.join()).isInstanceOf(KvAnswer.Failed.class);
    return (KvAnswer.Failed) answer.join();
  }

  public static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
