package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Condition;

/**
 * Builds a transaction's condition on a key that the transaction does not change. Each method
 * returns a request whose result is the key's revision, or 0 if the key is absent.
 */
public final class KeyCheck {
  private final ByteString key;

  KeyCheck(ByteString key) {
    this.key = key;
  }

  /**
   * Requires the key to be absent.
   *
   * {@snippet :
   * client.execute(Request.txn(Request.check("closed").ifAbsent(), Request.add("orders", 1)));
   * }
   */
  public Conditional<Long> ifAbsent() {
    return with(Conditions.ABSENT);
  }

  /**
   * Requires the key to be present.
   *
   * {@snippet :
   * client.execute(Request.txn(Request.check("user:7").ifPresent(), Request.put("cart:7", "")));
   * }
   */
  public Conditional<Long> ifPresent() {
    return with(Conditions.PRESENT);
  }

  /**
   * Requires the key to have this revision, for example to check that a lock is still held.
   *
   * {@snippet :
   * long token = client.execute(Request.put("lock", "me").ifAbsent()).orElseThrow().revision();
   * client.execute(Request.txn(Request.check("lock").ifRevision(token), Request.put("a", "1")));
   * }
   */
  public Conditional<Long> ifRevision(long revision) {
    return with(Conditions.revisionIs(revision));
  }

  /**
   * Requires the key to have this {@linkplain StoredValue#changeRevision change revision} (a
   * revision that a new time to live also raises), or to be absent if the argument is 0.
   *
   * {@snippet :
   * long seen = client.get("price").map(StoredValue::changeRevision).orElse(0L);
   * Request<Long> unchanged = Request.check("price").ifChangeRevision(seen);
   * }
   */
  public Conditional<Long> ifChangeRevision(long changeRevision) {
    return with(KeyMessages.changeRevisionIs(changeRevision));
  }

  private Conditional<Long> with(Condition condition) {
    return Conditional.of(
        KeyMessages.check(key, condition), answer -> KeyResults.toWriteResult(answer).revision());
  }
}
