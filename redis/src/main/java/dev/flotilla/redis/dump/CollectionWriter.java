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
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;

/**
 * Stores a collection that is too large for one request, so that it becomes visible atomically.
 * Each request adds pages while the key's value is {@link StoredCollection#IMPORT_PLACEHOLDER}, and
 * the last sets the real root. Each is conditional on the revision that the previous one produced.
 * If the writer is killed, the placeholder expires together with its pages, or the next writer
 * replaces it.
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
      Function<KvRequest, KvAnswer> cluster, Put root, Iterator<PartEdit> parts) {
    Put.Builder step =
        Put.newBuilder()
            .setKey(root.getKey())
            .setType(root.getType())
            .setValue(StoredCollection.IMPORT_PLACEHOLDER)
            .setTtlMillis(PLACEHOLDER_TTL_MILLIS);
    KvAnswer answer = send(cluster, step.setCondition(firstCondition(cluster, root)));
    if (DumpException.cause(answer) instanceof KvAnswer.ConditionFailed) {
      return false;
    }
    // The first request has dropped the key's old pages. Later ones keep what was written.
    step.setKeepParts(true).setCondition(nextCondition(answer));
    try {
      for (long bytes = 0; parts.hasNext(); ) {
        PartEdit part = parts.next();
        if (bytes > 0 && bytes + part.getSerializedSize() > MAX_REQUEST_BYTES) {
          step.setCondition(nextCondition(send(cluster, step))).clearEdits();
          bytes = 0;
        }
        step.addEdits(part);
        bytes += part.getSerializedSize();
      }
      step.setValue(root.getValue()).clearTtlMillis().setExpiresAtMillis(root.getExpiresAtMillis());
      var _ = nextCondition(send(cluster, step));
      return true;
    } catch (DumpException | UncheckedIOException e) {
      Delete.Builder delete =
          Delete.newBuilder().setKey(root.getKey()).setCondition(step.getCondition());
      var _ = cluster.apply(new KvRequest.Write(Command.newBuilder().setDelete(delete)));
      throw e;
    }
  }

  /** Returns the first request's condition. An earlier import's placeholder counts as absent. */
  private static Condition firstCondition(Function<KvRequest, KvAnswer> cluster, Put root) {
    if (root.getCondition().hasAbsent()
        && cluster.apply(CollectionReader.request(root.getKey()))
            instanceof KvAnswer.Committed read) {
      CommandResult found = read.results().getFirst();
      if (found.getType() == root.getType()
          && found.getValue().equals(StoredCollection.IMPORT_PLACEHOLDER)) {
        return Conditions.revisionIs(found.getRevision());
      }
    }
    return root.getCondition();
  }

  private static KvAnswer send(Function<KvRequest, KvAnswer> cluster, Put.Builder put) {
    return cluster.apply(new KvRequest.Txn(List.of(Command.newBuilder().setPut(put).build())));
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
