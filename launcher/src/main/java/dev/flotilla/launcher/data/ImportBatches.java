package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.WriteResult;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Writes the keys of an import in batches. The writes of a batch run concurrently, so a repeated
 * key starts a new batch to make its last value win. The next batch is read while one is written.
 *
 * @param <P> the place of a key in the input
 */
final class ImportBatches<P> {
  private static final int MAX_KEYS = 4_000;

  /** Each of them is a command of its own. */
  private static final int MAX_TRANSACTIONS = 500;

  /** What an element takes beside its bytes, about. */
  private static final int ELEMENT_BYTES = 32;

  /** Limits memory. A larger value is sent alone. */
  private static final long MAX_BYTES = 8 << 20;

  /** Why a key is not known to be written. */
  record Failure(String reason, boolean isTooLarge, boolean isUnknown) {
    /** Follows the key's name in a sentence. */
    String text() {
      return (isUnknown ? "may or may not have been written: " : "was not written: ") + reason;
    }
  }

  /** Hears of a key that has failed, and may throw to end the import. */
  interface Failures<P> {
    /**
     * @param first of the key's batch; all before it are written
     */
    void add(P place, Failure failure, P first);
  }

  /** A batch that is being written. */
  private record Running<P>(
      P first,
      List<P> places,
      CompletableFuture<List<Outcome<WriteResult>>> outcomes,
      List<P> typedPlaces,
      List<CompletableFuture<KvAnswer>> answers) {}

  private final ImportTarget cluster;
  private final Failures<P> failures;
  private final List<Request<WriteResult>> batch = new ArrayList<>();
  private final List<P> places = new ArrayList<>();

  // The same for the batch's writes that the public client cannot make.
  private final List<KvRequest> typedBatch = new ArrayList<>();
  private final List<P> typedPlaces = new ArrayList<>();

  private final Set<ByteString> keys = new HashSet<>();
  private @Nullable P first;
  private @Nullable Running<P> running;
  private int transactions;
  private long bytes;
  private long written;
  private long kept;

  ImportBatches(ImportTarget cluster, Failures<P> failures) {
    this.cluster = cluster;
    this.failures = failures;
  }

  static long bytesOf(List<Element> elements) {
    long bytes = 0;
    for (Element element : elements) {
      bytes += element.bytes() + ELEMENT_BYTES;
    }
    return bytes;
  }

  long written() {
    return written;
  }

  /** The keys that exist, and were left as they are. */
  long kept() {
    return kept;
  }

  void add(P place, ByteString key, Request.Put put, long valueBytes) {
    makeRoom(place, key, valueBytes);
    batch.add(cluster.keepsExisting() ? put.ifAbsent() : put);
    places.add(place);
  }

  /**
   * @param write from {@link CollectionWriter#whole}
   */
  void add(P place, ByteString key, KvRequest write, long valueBytes) {
    makeRoom(place, key, valueBytes);
    typedBatch.add(write);
    typedPlaces.add(place);
    transactions += write.combinable() ? 0 : 1;
  }

  private void makeRoom(P place, ByteString key, long valueBytes) {
    long size = key.size() + valueBytes;
    if (keys.size() == MAX_KEYS
        || transactions == MAX_TRANSACTIONS
        || bytes + size > MAX_BYTES
        || keys.contains(key)) {
      send();
    }
    first = first == null ? place : first;
    keys.add(key);
    bytes += size;
  }

  /** Starts to write the keys that were added, once all before them are written. */
  private void send() {
    awaitRunning();
    if (first != null) {
      List<Request<WriteResult>> requests = List.copyOf(batch);
      running =
          new Running<>(
              first,
              List.copyOf(places),
              CompletableFuture.supplyAsync(
                  () -> requests.isEmpty() ? List.of() : cluster.executeAll().apply(requests),
                  Thread::startVirtualThread),
              List.copyOf(typedPlaces),
              typedBatch.stream().map(cluster.exchange()).toList());
    }
    List.of(batch, places, typedBatch, typedPlaces).forEach(List::clear);
    keys.clear();
    first = null;
    transactions = 0;
    bytes = 0;
  }

  /** Writes all keys that were added. */
  void flush() {
    send();
    awaitRunning();
  }

  private void awaitRunning() {
    Running<P> sent = running;
    if (sent == null) {
      return;
    }
    running = null;
    List<Outcome<WriteResult>> outcomes = sent.outcomes().join();
    List<KvAnswer> answers = sent.answers().stream().map(CompletableFuture::join).toList();
    for (int i = 0; i < outcomes.size(); i++) {
      report(sent.places().get(i), count(outcomes.get(i)), sent.first());
    }
    for (int i = 0; i < answers.size(); i++) {
      report(sent.typedPlaces().get(i), count(answers.get(i)), sent.first());
    }
  }

  private void report(P place, @Nullable Failure failure, P firstOfBatch) {
    if (failure != null) {
      failures.add(place, failure, firstOfBatch);
    }
  }

  private @Nullable Failure count(Outcome<WriteResult> outcome) {
    switch (outcome) {
      case Outcome.Applied<WriteResult> _ -> written++;
      case Outcome.NotApplied<WriteResult> refused
          when refused.reason() == Outcome.Reason.CONDITION ->
          kept++;
      case Outcome.NotApplied<WriteResult> refused -> {
        return new Failure(refused.message(), false, false);
      }
      case Outcome.Unknown<WriteResult> unknown -> {
        return new Failure(unknown.message(), false, true);
      }
    }
    return null;
  }

  private @Nullable Failure count(KvAnswer answer) {
    KvAnswer cause = answer instanceof KvAnswer.OpFailed failed ? failed.cause() : answer;
    return switch (answer.outcome()) {
      case APPLIED -> {
        written++;
        yield null;
      }
      case UNKNOWN -> new Failure(Refusals.reason(cause), false, true);
      case NOT_APPLIED -> {
        if (cause instanceof KvAnswer.ConditionFailed) {
          kept++;
          yield null;
        }
        yield new Failure(Refusals.reason(cause), DumpException.isTooLarge(answer), false);
      }
    };
  }
}
