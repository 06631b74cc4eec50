package dev.flotilla.kv.operation;

import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.kv.operation.KeyResult.Code;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.proto.kv.v1.Command;

/** The operation that marks an absent key. It changes no key, and its caller stores the mark. */
enum MarkOperation implements KeyOperation {
  MARK_ABSENT {
    @Override
    public CommandOperation metadata() {
      return CommandOperation.MARK_ABSENT;
    }

    @Override
    public void fingerprint(Command command, CommandFingerprint fingerprint) {
      fingerprint.add(command.getMarkAbsent().getKey());
    }

    @Override
    public Evaluation evaluate(Command command, KeyState key) {
      DataRecord current = key.live();
      long revision = current == null ? key.absentSince() : current.changeRevision();
      return new Evaluation(null, new KeyResult(Code.OK, revision, current != null));
    }
  }
}
