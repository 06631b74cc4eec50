package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.common.operation.ValueLimits;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads the values that the groups leave out of a scan's page because of their size. */
final class OmittedValues {
  private OmittedValues() {}

  /**
   * Returns the page with all its values, or the failure of a read. The page ends early when the
   * large values would exceed the size of the largest possible one.
   */
  static CompletableFuture<KvAnswer> addTo(
      KvAnswer.Keys page, Function<KvRequest, CompletableFuture<KvAnswer>> reader) {
    Map<ByteString, CompletableFuture<KvAnswer>> reads = new LinkedHashMap<>();
    List<KvAnswer.Key> keys = new ArrayList<>();
    ByteString next = page.next();
    long bytes = 0;
    for (KvAnswer.Key key : page.keys()) {
      if (key.value() == null && !key.isCollection()) {
        bytes += key.sizeBytes();
        if (bytes > ValueLimits.MAX_BYTES && !reads.isEmpty()) {
          next = key.name();
          break;
        }
        KvRequest read =
            KvRequest.Read.ofValue(
                key.name().toByteArray(), (int) key.sizeBytes(), Consistency.LINEARIZABLE);
        reads.put(key.name(), reader.apply(read));
      }
      keys.add(key);
    }
    ByteString cursor = next;
    return CompletableFuture.allOf(reads.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> merge(keys, reads, cursor));
  }

  private static KvAnswer merge(
      List<KvAnswer.Key> listed,
      Map<ByteString, CompletableFuture<KvAnswer>> reads,
      @Nullable ByteString next) {
    List<KvAnswer.Key> keys = new ArrayList<>();
    for (KvAnswer.Key key : listed) {
      CompletableFuture<KvAnswer> read = reads.get(key.name());
      // A key that was deleted since the listing is left out.
      if (read == null) {
        keys.add(key);
      } else if (read.join() instanceof KvAnswer.Found found) {
        keys.add(
            new KvAnswer.Key(
                key.name(),
                found.revision(),
                found.valueBytes(),
                found.expiresAtMillis(),
                found.value()));
      } else if (read.join() instanceof KvAnswer.Failed failed) {
        return failed;
      }
    }
    return new KvAnswer.Keys(/* group= */ 0, /* term= */ 0, keys, next);
  }
}
