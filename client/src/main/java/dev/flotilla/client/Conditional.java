package dev.flotilla.client;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.proto.kv.v1.Command;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A request that takes effect only if its conditions hold, such as an expected revision or the
 * bounds of a counter. When one does not, {@link FlotillaClient#execute(Conditional)} returns an
 * empty {@code Optional}, and {@link FlotillaClient#submit} completes with {@link
 * Outcome.Reason#CONDITION}.
 */
public final class Conditional<T> extends Request<T> {
  /**
   * The check or read that this request wraps in a single-operation transaction, or null for any
   * other request. Inside a larger transaction the operation is used unwrapped.
   */
  private final @Nullable Command wrapped;

  Conditional(KvRequest operation, Function<KvAnswer, T> decoder) {
    this(operation, decoder, null);
  }

  private Conditional(
      KvRequest operation, Function<KvAnswer, T> decoder, @Nullable Command wrapped) {
    super(operation, decoder);
    this.wrapped = wrapped;
  }

  static <T> Conditional<T> of(Command op, Function<KvAnswer, T> decoder) {
    if (!CommandOperation.of(op).isReadOnly()) {
      return new Conditional<>(new KvRequest.Write(op), decoder);
    }
    return new Conditional<>(
        new KvRequest.Txn(List.of(op)),
        answer ->
            decoder.apply(answer instanceof KvAnswer.Committed all ? all.answer(0, op) : answer),
        op);
  }

  @Override
  Command asOperation() {
    return wrapped == null ? super.asOperation() : wrapped;
  }
}
