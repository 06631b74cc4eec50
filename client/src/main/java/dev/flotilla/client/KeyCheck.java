package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.operation.Conditions;

/**
 * A key that a transaction depends on and does not change. It becomes a request with its condition.
 * The result is the key's revision, which is 0 for an absent key.
 */
public final class KeyCheck {
  private final ByteString key;

  KeyCheck(ByteString key) {
    this.key = key;
  }

  /**
   * The key must be absent.
   *
   * {@snippet :
   * client.execute(Request.txn(Request.check("closed").ifAbsent(), Request.add("orders", 1)));
   * }
   */
  public Conditional<Long> ifAbsent() {
    return with(Conditions.ABSENT);
  }

  /**
   * The key must be present.
   *
   * {@snippet :
   * client.execute(Request.txn(Request.check("user:7").ifPresent(), Request.put("cart:7", "")));
   * }
   */
  public Conditional<Long> ifPresent() {
    return with(Conditions.PRESENT);
  }

  /**
   * The key must have this revision, as a lock does while its holder has it.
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
   * The key must have this {@linkplain StoredValue#changeRevision change revision}; 0 = absent.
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
        KeyMessages.check(key, condition), answer -> KeyResults.written(answer).revision());
  }
}
