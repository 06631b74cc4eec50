package dev.flotilla.client.routing.request;

import dev.flotilla.client.ring.Tables;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** A database of one group whose answers a test gives. */
public record OneGroupService(BiFunction<KvRequest, CallOptions, KvAnswer> answers)
    implements KvService {
  @Override
  public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    return CompletableFuture.completedFuture(answers.apply(request, options));
  }

  @Override
  public List<GroupView> groups() {
    return List.of(new GroupView(1, "g1", GroupKind.KV, null, 0, 16_384, List.of()));
  }

  @Override
  public Layout layout() {
    return new Layout("test", Tables.of(1, 1), groups());
  }
}
