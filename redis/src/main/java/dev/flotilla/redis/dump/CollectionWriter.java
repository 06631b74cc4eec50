package dev.flotilla.redis.dump;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.redis.tree.StoredCollection;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Stores a collection that is too large for one request. Its pages are uploaded beside the key, and
 * the last request replaces the key with the whole collection. If the writer is killed, the key
 * stays as it was, and the cluster drops the pages.
 *
 * <p>A cluster of the previous release has no uploads. There the pages are added to the key itself,
 * while its value is {@link StoredCollection#IMPORT_PLACEHOLDER}, so only an absent key is written.
 */
public final class CollectionWriter {
  private static final long PLACEHOLDER_TTL_MILLIS = 120_000;
  private static final int MAX_REQUEST_BYTES = 1 << 20;

  private CollectionWriter() {}

  /**
   * Writes the pages and then the root of a collection.
   *
   * @param root the write of the finished key without its pages, which may be conditional on the
   *     key being absent
   * @return false if the key exists and the condition forbids replacing it
   * @throws DumpException if the write fails
   */
  public static boolean write(
      Function<KvRequest, KvAnswer> cluster, Put root, Iterator<PartEdit> pages) {
    Batches parts = new Batches(pages);
    Put.Builder step =
        Put.newBuilder()
            .setKey(root.getKey())
            .setType(root.getType())
            .setCondition(
                root.getCondition().hasAbsent() ? absent(cluster, root) : root.getCondition())
            .setKeepParts(true);
    KvAnswer answer = send(cluster, step.setUpload(0));
    // A router refuses a request above the cluster's level, and an old balancer an unknown one.
    if (answer instanceof KvAnswer.Failed refusal
        && (refusal.code() == KvAnswer.FailureCode.UNAVAILABLE
            || refusal.code() == KvAnswer.FailureCode.BAD_REQUEST)) {
      return writeInPlace(cluster, root, parts);
    }
    if (answer instanceof KvAnswer.Written started) {
      step.setUpload(started.revision());
      while (answer instanceof KvAnswer.Written && step.getValue().isEmpty()) {
        answer = send(cluster, nextStep(step, root, parts));
      }
    }
    if (answer instanceof KvAnswer.ConditionFailed && !root.getCondition().hasAbsent()) {
      throw new DumpException("its upload was idle for too long");
    }
    if (answer instanceof KvAnswer.Failed) {
      throw new DumpException(answer);
    }
    return answer instanceof KvAnswer.Written;
  }

  /** Gives the step the next pages or, after the last of them, the root. */
  private static Put.Builder nextStep(Put.Builder step, Put root, Batches parts) {
    return step.clearEdits().addAllEdits(parts.next()).getEditsCount() > 0
        ? step
        : step.setValue(root.getValue())
            .clearTtlMillis()
            .setExpiresAtMillis(root.getExpiresAtMillis())
            .setUnixTime(root.getUnixTime());
  }

  private static final class Batches {
    private final Iterator<PartEdit> pages;
    private @Nullable PartEdit following;

    Batches(Iterator<PartEdit> pages) {
      this.pages = pages;
      following = pages.hasNext() ? pages.next() : null;
    }

    /** Returns the pages of one request, or none at the end. */
    List<PartEdit> next() {
      List<PartEdit> batch = new ArrayList<>();
      for (long bytes = 0; following != null; following = pages.hasNext() ? pages.next() : null) {
        bytes += following.getSerializedSize();
        if (bytes > MAX_REQUEST_BYTES && !batch.isEmpty()) {
          break;
        }
        batch.add(following);
      }
      return batch;
    }
  }

  /** Each request is conditional on the revision that the previous one produced. */
  private static boolean writeInPlace(
      Function<KvRequest, KvAnswer> cluster, Put root, Batches parts) {
    Put.Builder step =
        Put.newBuilder()
            .setKey(root.getKey())
            .setType(root.getType())
            .setValue(StoredCollection.IMPORT_PLACEHOLDER)
            .setTtlMillis(PLACEHOLDER_TTL_MILLIS);
    KvAnswer answer = send(cluster, step.setCondition(absent(cluster, root)));
    if (DumpException.cause(answer) instanceof KvAnswer.ConditionFailed) {
      if (root.getCondition().hasAbsent()) {
        return false;
      }
      throw new DumpException(
          "a key of this size can be replaced whole only after flotilla upgrade finalize");
    }
    step.setKeepParts(true).setCondition(nextCondition(answer));
    try {
      while (step.getValue().equals(StoredCollection.IMPORT_PLACEHOLDER)) {
        step.setCondition(nextCondition(send(cluster, nextStep(step, root, parts))));
      }
      return true;
    } catch (DumpException | UncheckedIOException e) {
      Delete.Builder delete =
          Delete.newBuilder().setKey(root.getKey()).setCondition(step.getCondition());
      var _ = cluster.apply(new KvRequest.Write(Command.newBuilder().setDelete(delete)));
      throw e;
    }
  }

  /** Returns the condition that the key is absent, or has an earlier import's placeholder. */
  private static Condition absent(Function<KvRequest, KvAnswer> cluster, Put root) {
    if (cluster.apply(CollectionReader.request(root.getKey())) instanceof KvAnswer.Committed read) {
      CommandResult found = read.results().getFirst();
      if (found.getType() == root.getType()
          && found.getValue().equals(StoredCollection.IMPORT_PLACEHOLDER)) {
        return Conditions.revisionIs(found.getRevision());
      }
    }
    return Conditions.ABSENT;
  }

  private static KvAnswer send(Function<KvRequest, KvAnswer> cluster, Put.Builder put) {
    Command command = Command.newBuilder().setPut(put).build();
    return cluster.apply(
        put.hasUpload() ? new KvRequest.Write(command) : new KvRequest.Txn(List.of(command)));
  }

  /** Returns the next request's condition, or throws if the previous request failed. */
  private static Condition nextCondition(KvAnswer answer) {
    if (answer instanceof KvAnswer.Committed done) {
      return Conditions.revisionIs(done.results().getFirst().getRevision());
    }
    throw DumpException.cause(answer) instanceof KvAnswer.ConditionFailed
        ? new DumpException("it was deleted or replaced during its import")
        : new DumpException(answer);
  }
}
