package dev.flotilla.system.txn;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredValue;
import dev.flotilla.client.TxnResult;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Sends transactions with the Java client, which retries automatically. */
record JavaSender(FlotillaClient client) implements TxnSender {
  @Override
  public Optional<List<Result>> send(List<? extends Op> ops) {
    return client
        .execute(Request.txn(ops.stream().<Request<?>>map(JavaSender::request).toList()))
        .map(done ->
            IntStream.range(0, ops.size()).mapToObj(i -> result(ops.get(i), done, i)).toList());
  }

  private static Request<?> request(Op op) {
    return switch (op) {
      case Get get -> Request.get(get.key());
      case Check check -> Request.check(check.key()).ifChangeRevision(check.changeRevision());
      case Put put -> Request.put(put.key(), put.value()).ifChangeRevision(put.changeRevision());
      case Add add -> Request.add(add.key(), add.delta()).between(0, Long.MAX_VALUE);
    };
  }

  private static Result result(Op op, TxnResult done, int index) {
    return switch (op) {
      case Get _ -> found(done.value(index));
      case Add _ -> new Result(Long.toString(done.sum(index)), 0);
      case Check _, Put _ -> new Result("", 0);
    };
  }

  static Result found(Optional<StoredValue> value) {
    return value.map(it -> new Result(it.text(), it.changeRevision())).orElse(new Result("", 0));
  }
}
