package dev.flotilla.kv.operation;

import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.DecimalCounter;
import dev.flotilla.kv.operation.KeyResult.Code;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import java.util.OptionalLong;

/** The operations that treat a key's value as a {@link DecimalCounter}. */
enum CounterOperation implements KeyOperation {
  /** Adds a delta to the counter. A 64-bit overflow is reported like a violated bound. */
  ADD {
    @Override
    public CommandOperation metadata() {
      return CommandOperation.ADD;
    }

    @Override
    public long ttlMillis(Command command) {
      return command.getAdd().getTtlMillis();
    }

    @Override
    public int maxValueBytes(Command command) {
      return DecimalCounter.MAX_BYTES;
    }

    @Override
    public void fingerprint(Command command, CommandFingerprint fingerprint) {
      Add add = command.getAdd();
      fingerprint.add(add.getKey()).add(add.getTtlMillis()).add(add.getDelta());
      fingerprint.add(add.hasMin()).add(add.getMin());
      fingerprint.add(add.hasMax()).add(add.getMax());
      if (add.hasCondition()) {
        fingerprint.add(add.getCondition());
      }
      if (add.getStrict()) {
        fingerprint.add(true);
      }
    }

    @Override
    public Evaluation evaluate(Command command, KeyState key) {
      Add add = command.getAdd();
      if (!key.satisfies(add.getCondition())) {
        return Evaluation.unchanged(key, Code.CONDITION_FAILED, 0);
      }
      DataRecord current = key.live();
      if (current != null && current.isCollection()) {
        return Evaluation.wrongType(current);
      }
      if (current != null && current.valueBytes() > DecimalCounter.MAX_BYTES) {
        // Checking the length first avoids loading a large value.
        return Evaluation.unchanged(key, Code.NOT_A_NUMBER, 0);
      }
      OptionalLong counter =
          current == null ? OptionalLong.of(0) : DecimalCounter.parse(current.value());
      if (counter.isEmpty()) {
        return Evaluation.unchanged(key, Code.NOT_A_NUMBER, 0);
      }
      long before = counter.getAsLong();
      if (add.getStrict()
          && current != null
          && !DecimalCounter.toBytes(before).equals(current.value())) {
        return Evaluation.unchanged(key, Code.NOT_A_NUMBER, 0);
      }
      OptionalLong boundedSum = DecimalCounter.sum(before, add);
      if (boundedSum.isEmpty()) {
        return Evaluation.unchanged(key, Code.OUT_OF_BOUNDS, before);
      }
      long sum = boundedSum.getAsLong();
      long expiresAtMillis =
          current == null ? key.expiresAt(add.getTtlMillis()) : current.expiresAtMillis();
      DataRecord record = key.withValue(DecimalCounter.toBytes(sum), expiresAtMillis);
      return new Evaluation(
          KeyWrite.ofValue(record),
          new KeyResult(Code.NUMBER, record.revision(), current != null, sum));
    }
  }
}
