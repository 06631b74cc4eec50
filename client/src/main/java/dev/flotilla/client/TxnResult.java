package dev.flotilla.client;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Command;
import java.util.List;
import java.util.Optional;

/** The results of a committed transaction, looked up by operation or by zero-based index. */
public final class TxnResult {
  private final List<Request<?>> requests;

  /** The wire form of each of the {@link #requests}. */
  private final List<Command> ops;

  private final KvAnswer.Committed answer;

  private TxnResult(List<Request<?>> requests, List<Command> ops, KvAnswer.Committed answer) {
    this.requests = requests;
    this.ops = ops;
    this.answer = answer;
  }

  /** See {@link Request#txn(List)}. */
  static Conditional<TxnResult> request(List<? extends Request<?>> operations) {
    List<Request<?>> requests = List.copyOf(operations);
    KvRequest.Txn txn = new KvRequest.Txn(requests.stream().map(Request::asOperation).toList());
    return new Conditional<>(
        txn, answer -> new TxnResult(requests, txn.ops(), (KvAnswer.Committed) answer));
  }

  /**
   * Returns the result of an operation, of the type that it has outside a transaction.
   *
   * {@snippet :
   * Request.Add credit = Request.add("bob", 10);
   * TxnResult done = client.execute(Request.txn(Request.add("ann", -10), credit)).orElseThrow();
   * long balance = done.of(credit).sum();
   * }
   *
   * @throws IllegalArgumentException unless this very object was in the transaction exactly once
   */
  public <T> T of(Request<T> operation) {
    int index = requests.indexOf(operation);
    if (index < 0 || index != requests.lastIndexOf(operation)) {
      throw new IllegalArgumentException(
          index < 0
              ? "the request is not an operation of this transaction"
              : "the transaction has this request more than once; ask by index");
    }
    return operation.decode(answer.answer(index, ops.get(index)));
  }

  /**
   * Returns the value that an operation has read, or empty if its key was absent.
   *
   * {@snippet :
   * TxnResult both = client.execute(Request.txn(Request.get("a"), Request.get("b"))).orElseThrow();
   * Optional<StoredValue> b = both.value(1);
   * }
   *
   * @throws IllegalArgumentException when the operation returns no value
   */
  public Optional<StoredValue> value(int index) {
    if (result(index) instanceof Optional<?> value) {
      return value.map(StoredValue.class::cast);
    }
    throw new IllegalArgumentException("operation " + index + " returns no value");
  }

  /**
   * Returns the counter's value after an add.
   *
   * {@snippet :
   * long visits = client.execute(Request.txn(Request.add("visits", 1))).orElseThrow().sum(0);
   * }
   *
   * @throws IllegalArgumentException when the operation is not an add
   */
  public long sum(int index) {
    if (result(index) instanceof AddResult added) {
      return added.sum();
    }
    throw new IllegalArgumentException("operation " + index + " is not an add");
  }

  /**
   * Returns the revision in an operation's result, or 0 if the key was and remains absent.
   *
   * {@snippet :
   * long revision = client.execute(Request.txn(Request.put("a", "1"))).orElseThrow().revision(0);
   * }
   */
  public long revision(int index) {
    return answer.results().get(index).getRevision();
  }

  /**
   * Returns the number of operations.
   *
   * {@snippet :
   * int operations = client.execute(Request.txn(Request.get("a"))).orElseThrow().size();
   * }
   */
  public int size() {
    return requests.size();
  }

  private Object result(int index) {
    return requests.get(index).decode(answer.answer(index, ops.get(index)));
  }
}
