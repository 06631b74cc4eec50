package dev.flotilla.simulation.model;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.Compare.CompareResult;
import dev.flotilla.proto.mvcc.v1.Compare.CompareTarget;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Generates random valid commands and range queries for the etcd-compatible MVCC store. The
 * requests use a small set of keys, some of which contain zero bytes.
 */
public final class RandomMvccRequests {
  private static final long[] LEASES = {-2, -1, 1, 2, 3, 4};

  private final RandomGenerator random;

  public RandomMvccRequests(RandomGenerator random) {
    this.random = random;
  }

  public Command command(long revision) {
    return switch (random.nextInt(20)) {
      case 0 -> MvccRequests.compact(revision - random.nextInt(-2, 30));
      case 1, 2 -> MvccRequests.grant(lease(), random.nextInt(6));
      case 3 -> MvccRequests.revoke(lease());
      case 4, 5 -> MvccRequests.renew(lease(), lease());
      default -> MvccRequests.txn(txn(revision, 0, new ArrayList<>()));
    };
  }

  /**
   * Generates a possibly nested transaction.
   *
   * @param written the keys written so far, because a transaction may write each key only once
   */
  private TxnRequest.Builder txn(long revision, int depth, List<ByteString> written) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = random.nextInt(3); i > 0; i--) {
      txn.addCompare(compare(revision));
    }
    for (int i = random.nextInt(4); i > 0; i--) {
      txn.addSuccess(operation(revision, depth, written));
    }
    for (int i = random.nextInt(3); i > 0; i--) {
      txn.addFailure(operation(revision, depth, written));
    }
    return txn;
  }

  private RequestOp operation(long revision, int depth, List<ByteString> written) {
    int choice = random.nextInt(depth < 2 ? 12 : 11);
    if (choice == 11) {
      return RequestOp.newBuilder().setRequestTxn(txn(revision, depth + 1, written)).build();
    }
    if (choice < 3) {
      return MvccRequests.range(range(revision));
    }
    ByteString key = key();
    if (written.contains(key)) {
      return MvccRequests.range(range(revision));
    }
    written.add(key);
    if (choice < 5) {
      return RequestOp.newBuilder()
          .setRequestDeleteRange(
              DeleteRangeRequest.newBuilder().setKey(key).setPrevKv(random.nextBoolean()))
          .build();
    }
    PutRequest.Builder put = PutRequest.newBuilder().setKey(key).setPrevKv(random.nextBoolean());
    if (random.nextInt(8) == 0) {
      put.setIgnoreValue(true);
    } else {
      put.setValue(MvccRequests.utf8("v" + random.nextInt(20)));
    }
    if (random.nextInt(8) == 0) {
      put.setIgnoreLease(true);
    } else if (random.nextInt(3) == 0) {
      put.setLease(lease());
    }
    return MvccRequests.put(put);
  }

  private Compare.Builder compare(long revision) {
    Compare.Builder compare =
        Compare.newBuilder()
            .setKey(key())
            .setRangeEnd(random.nextInt(3) == 0 ? key() : ByteString.EMPTY)
            .setResult(CompareResult.forNumber(random.nextInt(4)))
            .setTarget(CompareTarget.forNumber(random.nextInt(5)));
    return switch (compare.getTarget()) {
      case VERSION -> compare.setVersion(random.nextInt(4));
      case CREATE -> compare.setCreateRevision(revision - random.nextInt(20));
      case MOD -> compare.setModRevision(revision - random.nextInt(20));
      case LEASE -> compare.setLease(random.nextBoolean() ? 0 : lease());
      default -> compare.setValue(MvccRequests.utf8("v" + random.nextInt(20)));
    };
  }

  public RangeRequest.Builder range(long revision) {
    RangeRequest.Builder range =
        RangeRequest.newBuilder()
            .setKey(key())
            .setLimit(random.nextInt(3) == 0 ? random.nextInt(1, 8) : 0)
            .setRevision(random.nextBoolean() ? 0 : revision - random.nextInt(-1, 40))
            .setKeysOnly(random.nextInt(5) == 0)
            .setCountOnly(random.nextInt(5) == 0);
    if (random.nextInt(4) > 0) {
      // ALL is etcd's zero byte for an unbounded range end.
      range.setRangeEnd(random.nextBoolean() ? MvccRequests.ALL : key());
    }
    if (random.nextInt(3) == 0) {
      range.setSortOrderValue(random.nextInt(3)).setSortTargetValue(random.nextInt(5));
    }
    if (random.nextInt(4) == 0) {
      range.setMinModRevision(revision - random.nextInt(30));
      range.setMaxCreateRevision(Math.max(0, revision - random.nextInt(30)));
    }
    return range;
  }

  private long lease() {
    return LEASES[random.nextInt(LEASES.length)];
  }

  public ByteString key() {
    byte[] key = new byte[random.nextInt(1, 4)];
    for (int i = 0; i < key.length; i++) {
      key[i] = new byte[] {0, 1, 'a', (byte) 0xFF}[random.nextInt(4)];
    }
    return ByteString.copyFrom(key);
  }
}
