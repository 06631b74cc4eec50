package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Pipelines an import's single-key writes in batches, and reports their responses in order. A
 * repeated key waits for its earlier write, so that the last value wins.
 *
 * <p>Some connections, such as those through a balancer, cannot combine writes into one Raft log
 * entry. The writes to each group then share a transaction, only to save log entries. If that
 * transaction is rejected, each write is resent individually to get a separate result.
 */
final class WritePipeline {
  private static final int BATCH_KEYS = 1_000;
  private static final int BATCH_BYTES = 1 << 20;
  private static final int MAX_BATCHES_IN_FLIGHT = 4;

  /** A transaction is one step of background work, for which other clients may have to wait. */
  private static final int TRANSACTION_KEYS = 64;

  interface ResponseHandler {
    void accept(SourceKey key, Put put, KvAnswer answer);
  }

  private static final class Write {
    final SourceKey key;
    final Command command;
    @Nullable CompletableFuture<KvAnswer> response;
    boolean sharesTransaction;

    Write(SourceKey key, Put.Builder put) {
      this.key = key;
      this.command = Command.newBuilder().setPut(put).build();
    }

    /** Returns whether the put also writes a collection's pages, which requires a transaction. */
    boolean hasCollectionPages() {
      return command.getPut().getEditsCount() > 0;
    }

    KvRequest toRequest() {
      return hasCollectionPages()
          ? new KvRequest.Txn(List.of(command))
          : new KvRequest.Write(command, BackgroundKind.BULK_WRITE);
    }

    KvAnswer await() {
      return Objects.requireNonNull(response).join();
    }
  }

  private final StoreConnection cluster;

  private final ResponseHandler responseHandler;
  private final Queue<List<Write>> inFlight = new ArrayDeque<>();
  private final Set<ByteString> pendingKeys = new HashSet<>();
  private List<Write> batch = new ArrayList<>();
  private long batchBytes;

  WritePipeline(StoreConnection cluster, ResponseHandler responseHandler) {
    this.cluster = cluster;
    this.responseHandler = responseHandler;
  }

  void add(SourceKey key, Put.Builder put) {
    Write write = new Write(key, put);
    int bytes = write.command.getSerializedSize();
    if (pendingKeys.contains(key.name())) {
      flush();
    } else if (batch.size() == BATCH_KEYS || batchBytes + bytes > BATCH_BYTES) {
      sendBatch();
    }
    pendingKeys.add(key.name());
    batch.add(write);
    batchBytes += bytes;
  }

  void flush() {
    sendBatch();
    while (!inFlight.isEmpty()) {
      await(inFlight.remove());
    }
  }

  private void sendBatch() {
    if (inFlight.size() == MAX_BATCHES_IN_FLIGHT) {
      await(inFlight.remove());
    }
    boolean needsTransactions = !cluster.batchesWrites();
    List<Write> single = new ArrayList<>();
    Map<Integer, List<Write>> byGroup = new HashMap<>();
    for (Write write : batch) {
      // A write that preserves an exported key's revision cannot be part of a transaction.
      write.sharesTransaction =
          write.hasCollectionPages()
              || (needsTransactions && write.key.revision() == 0 && !write.key.name().isEmpty());
      (write.sharesTransaction
              ? byGroup.computeIfAbsent(cluster.groupOf(write.key.name()), _ -> new ArrayList<>())
              : single)
          .add(write);
    }
    sendEach(single);
    byGroup.values().stream()
        .flatMap(writes -> writes.stream().gather(Gatherers.windowFixed(TRANSACTION_KEYS)))
        .forEach(writes -> sendAsTransaction(new ArrayList<>(writes)));
    inFlight.add(batch);
    batch = new ArrayList<>();
    batchBytes = 0;
  }

  private void sendEach(List<Write> writes) {
    Iterator<CompletableFuture<KvAnswer>> sent =
        cluster.sendAll(writes.stream().map(Write::toRequest).toList()).iterator();
    writes.forEach(write -> write.response = sent.next());
  }

  private void sendAsTransaction(List<Write> writes) {
    // To deduplicate retries, a transaction's results are stored in its first key's slot, until
    // that slot's next transaction replaces them. With the lowest slot first, the import's
    // transactions use the same few slots, and so leave few results behind.
    Write lowest =
        Collections.min(writes, Comparator.comparingInt(write -> Slots.of(write.key.name())));
    Collections.swap(writes, 0, writes.indexOf(lowest));
    CompletableFuture<KvAnswer> response =
        cluster.send(
            new KvRequest.Txn(writes.stream().map(write -> write.command).toList())
                .withBackground(BackgroundKind.BULK_WRITE));
    writes.forEach(write -> write.response = response);
  }

  private void await(List<Write> sent) {
    sendEach(
        sent.stream()
            .filter(write ->
                write.sharesTransaction
                    && write.await().outcome() == KvAnswer.OutcomeCode.NOT_APPLIED)
            .toList());
    try {
      for (Write write : sent) {
        pendingKeys.remove(write.key.name());
        responseHandler.accept(write.key, write.command.getPut(), write.await());
      }
    } catch (TransferException e) {
      // Wait for the writes in flight, so that none can overwrite a key after the import has failed
      // and been repeated.
      sent.forEach(Write::await);
      inFlight.forEach(later -> later.forEach(Write::await));
      throw e;
    }
  }
}
