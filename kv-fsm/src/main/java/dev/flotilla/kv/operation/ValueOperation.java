package dev.flotilla.kv.operation;

import static dev.flotilla.common.operation.ValueLimits.isPatch;

import com.google.protobuf.ByteString;
import dev.flotilla.common.expiry.FieldExpiry;
import dev.flotilla.common.expiry.TimeAhead;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.kv.operation.KeyResult.Code;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Patch;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Splice;
import dev.flotilla.proto.kv.v1.ValueType;
import org.jspecify.annotations.Nullable;

/**
 * The operations that put or delete a key's whole value. A put of a Redis collection may also keep
 * or edit the key's parts, and one of a string may patch the stored value.
 */
enum ValueOperation implements KeyOperation {
  PUT {
    @Override
    public CommandOperation metadata() {
      return CommandOperation.PUT;
    }

    @Override
    public @Nullable String validate(Command command) {
      long restoredRevision = command.getPut().getRestoredRevision();
      return restoredRevision < 0 || restoredRevision > MAX_RESTORED_REVISION
          ? "the revision is out of range"
          : validateTypeAndEdits(command.getPut());
    }

    @Override
    public long expiresAtMillis(Command command) {
      return command.getPut().getExpiresAtMillis();
    }

    @Override
    public long ttlMillis(Command command) {
      return command.getPut().getTtlMillis();
    }

    @Override
    public int maxValueBytes(Command command) {
      return Math.max(command.getPut().getValue().size(), command.getPut().getPatchedBytes());
    }

    @Override
    public void fingerprint(Command command, CommandFingerprint fingerprint) {
      Put put = command.getPut();
      fingerprint
          .add(put.getKey())
          .add(put.getTtlMillis())
          .add(put.getCondition())
          .add(put.getValue());
      if (put.getRestoredRevision() != 0) {
        fingerprint.add(put.getRestoredRevision());
      }
      if (put.getKeepTtl()) {
        fingerprint.add(true);
      }
      if (put.getTypeValue() != 0 || put.getExpiresAtMillis() != 0 || usesParts(put)) {
        fingerprint.add(put.getTypeValue()).add(put.getExpiresAtMillis()).add(put.getKeepParts());
        put.getEditsList().forEach(edit -> addEdit(edit, fingerprint));
      }
      if (put.hasUpload()) {
        fingerprint.add(false).add(put.getUpload());
      }
      if (isPatch(put)) {
        fingerprint.add(put.getPatchedBytes()).add(put.getPatchesCount());
        for (Patch patch : put.getPatchesList()) {
          fingerprint.add(patch.getOffset()).add(patch.getContent());
        }
      }
    }

    @Override
    public Evaluation evaluate(Command command, KeyState key) {
      Put put = command.getPut();
      if (!key.satisfies(put.getCondition())) {
        return Evaluation.unchanged(key, Code.CONDITION_FAILED, 0);
      }
      DataRecord current = key.live();
      boolean keepsParts = (put.getKeepParts() && !put.hasUpload()) || isPatch(put);
      if (keepsParts
          && current != null
          && (current.type() != put.getType()
              || (isPatch(put) && current.valueBytes() > put.getPatchedBytes()))) {
        return Evaluation.unchanged(key, Code.CONDITION_FAILED, 0);
      }
      ByteString value = isPatch(put) ? Patches.storedValue(current, put) : put.getValue();
      long aheadMillis = put.getUnixTime() ? command.getAheadMillis() : 0;
      long expiresAtMillis =
          put.getKeepTtl() && current != null
              ? current.keyExpiryMillis()
              : key.expiresAt(
                  put.getTtlMillis(), TimeAhead.toGroupTime(put.getExpiresAtMillis(), aheadMillis));
      FieldExpiry fields = aheadMillis == 0 ? null : FieldExpiry.of(put.getType(), put.getValue());
      DataRecord record =
          key.withValue(
              fields == null ? value : fields.shiftedBy(aheadMillis).replaceIn(value),
              put.getType(),
              keepsParts,
              expiresAtMillis,
              put.getRestoredRevision());
      return new Evaluation(
          KeyWrite.ofValue(record), new KeyResult(Code.OK, record.revision(), current != null));
    }
  },

  DELETE {
    @Override
    public CommandOperation metadata() {
      return CommandOperation.DELETE;
    }

    @Override
    public void fingerprint(Command command, CommandFingerprint fingerprint) {
      Delete delete = command.getDelete();
      fingerprint.add(delete.getKey()).add(delete.getCondition()).add(delete.getReturnValue());
      if (delete.getAfterCreation()) {
        fingerprint.add(true);
      }
    }

    @Override
    public Evaluation evaluate(Command command, KeyState key) {
      Delete delete = command.getDelete();
      long revision = key.nextRevision();
      if (delete.getAfterCreation() && key.live() == null && key.satisfies(delete.getCondition())) {
        return new Evaluation(
            new KeyWrite(null, revision, /* notifiesWatchers= */ false), key.result(Code.OK, 0));
      }
      return Evaluation.ifPresent(
          key,
          delete.getCondition(),
          delete.getReturnValue(),
          _ ->
              new Evaluation(
                  KeyWrite.ofRemoval(revision),
                  new KeyResult(Code.OK, revision, /* existed= */ true)));
    }
  };

  /** The limit on an imported key's revision keeps a slot's later revisions from overflowing. */
  private static final long MAX_RESTORED_REVISION = (1L << 53) - 1;

  private static boolean usesParts(Put put) {
    return put.getKeepParts() || put.getEditsCount() > 0;
  }

  private static @Nullable String validateTypeAndEdits(Put put) {
    if (put.getType() == ValueType.UNRECOGNIZED) {
      return "this version does not know the type";
    }
    if (put.hasUpload() && !isValidUploadStep(put)) {
      return "a step of an upload keeps its parts, and adds a limited number of whole ones";
    }
    if (isPatch(put)
        && (put.getTypeValue() != 0 || !put.getValue().isEmpty() || !Patches.areValid(put))) {
      return "patches take the place of a string's value, ascend, and end within its size";
    }
    if (put.getType() == ValueType.VALUE_TYPE_STRING) {
      return usesParts(put) ? "a string has no parts" : null;
    }
    for (PartEdit edit : put.getEditsList()) {
      int kinds =
          (edit.getDelete() ? 1 : 0)
              + (edit.hasContent() ? 1 : 0)
              + Math.min(1, edit.getSplicesCount());
      if (kinds != 1) {
        return "an edit either deletes a part, replaces it or splices it";
      }
    }
    return null;
  }

  private static boolean isValidUploadStep(Put put) {
    int maxPartBytes = TxnLimits.maxPartBytes(TxnLimits.MAX_BYTES);
    return put.getKeepParts()
        && put.getEditsCount() <= TxnLimits.MAX_PARTS
        && put.getEditsList().stream().mapToLong(CommandOperation::bytesOf).sum()
            <= TxnLimits.MAX_BYTES
        && put.getEditsList().stream()
            .allMatch(edit ->
                edit.getNumber() > 0
                    && edit.hasContent()
                    && edit.getContent().size() <= maxPartBytes);
  }

  private static void addEdit(PartEdit edit, CommandFingerprint fingerprint) {
    fingerprint.add(edit.getNumber()).add(edit.getDelete());
    fingerprint.add(edit.hasContent()).add(edit.getContent()).add(edit.getSplicesCount());
    for (Splice splice : edit.getSplicesList()) {
      fingerprint.add(splice.getOffset()).add(splice.getRemove()).add(splice.getInsert());
    }
  }
}
