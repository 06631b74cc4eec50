package dev.flotilla.kv.operation;

import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.kv.operation.KeyResult.Code;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Touch;

/**
 * The operations that change when a key expires. The value and its revision stay the same; only the
 * key's change revision advances.
 */
enum ExpiryOperation implements KeyOperation {
  TOUCH {
    @Override
    public CommandOperation metadata() {
      return CommandOperation.TOUCH;
    }

    @Override
    public long ttlMillis(Command command) {
      return command.getTouch().getTtlMillis();
    }

    @Override
    public long expiresAtMillis(Command command) {
      return command.getTouch().getExpiresAtMillis();
    }

    @Override
    public void fingerprint(Command command, CommandFingerprint fingerprint) {
      Touch touch = command.getTouch();
      fingerprint.add(touch.getKey()).add(touch.getCondition());
      fingerprint.add(touch.getTtlMillis()).add(touch.getReturnValue());
      if (touch.getExpiresAtMillis() != 0) {
        fingerprint.add(touch.getExpiresAtMillis());
      }
    }

    @Override
    public Evaluation evaluate(Command command, KeyState key) {
      Touch touch = command.getTouch();
      long expiresAtMillis = key.expiresAt(touch.getTtlMillis(), touch.getExpiresAtMillis());
      return Evaluation.ifPresent(
          key,
          touch.getCondition(),
          touch.getReturnValue(),
          current ->
              new Evaluation(
                  KeyWrite.ofExpiry(current.withExpiry(key.nextRevision(), expiresAtMillis)),
                  key.result(Code.OK, 0)));
    }
  }
}
