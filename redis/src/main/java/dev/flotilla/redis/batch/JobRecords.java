package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.pubsub.StoredChannels;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.NeedsMoreTime;
import dev.flotilla.redis.view.NotReadYet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A job's reads of the internal keys that count subscribers. */
record JobRecords(BatchWorkspace workspace, JobAccess access, DatabaseView view)
    implements StoredChannels.Source {
  private static final int PAGE_KEYS = 1_000;

  @Override
  public ByteString read(ByteString name) {
    BatchKey key = workspace.useInternal(name);
    boolean hasValue = view.requireValue(key);
    workspace.recordRead(key);
    Item item = hasValue ? key.current() : null;
    ByteString value = item == null ? ByteString.EMPTY : item.value();
    access.countBytes(value.size());
    return value;
  }

  /** Blocks a worker thread for each page. Like SCAN, it takes no lock. */
  @Override
  public void scan(KeyInterval keys, Consumer<ByteString> action) {
    if (!workspace.tier.isLongRunning()) {
      throw NeedsMoreTime.INSTANCE;
    }
    long count = 0;
    long bytes = 0;
    for (ByteString next = keys.start(); next != null; ) {
      KvAnswer.Keys page = page(new KeyInterval(next, keys.end()));
      for (KvAnswer.Key key : page.keys()) {
        bytes += key.sizeBytes();
        view.limits().checkElementLimits(++count, bytes);
        action.accept(key.value() == null ? read(key.name()) : key.value());
      }
      next = page.next();
    }
  }

  private KvAnswer.Keys page(KeyInterval keys) {
    BatchContext context = workspace.context;
    var environment = context.environment.router();
    CompletableFuture<KvAnswer> answer =
        new MergingScan(context.router, environment.ticker(), environment.timer())
            .page(
                new KvRequest.Scan(keys, PAGE_KEYS, /* withValues= */ true),
                new CallOptions(ClusterTimeouts.timeoutNanos(context.router), null));
    context.environment.workers().await(answer);
    if (answer.resultNow() instanceof KvAnswer.Keys page) {
      return page;
    }
    KvAnswer.Failed failed = BatchReader.failureOf(answer.resultNow());
    if (workspace.lockingReader != null) {
      throw new CommandError("ERR the subscriptions cannot be read: " + failed.message());
    }
    workspace.readFailure = new BatchReader.RequestFailed(failed);
    throw NotReadYet.INSTANCE;
  }
}
