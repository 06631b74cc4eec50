package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.redis.dump.CollectionReader;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.transfer.HeapLimit;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.resp.ElementHashes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/** Compares the values that a copy would write with those that a cluster has under their names. */
final class ExistingKeys {
  private static final int MAX_BATCH_KEYS = 500;
  private static final int MAX_BATCH_BYTES = 1 << 20;

  enum Result {
    ABSENT,
    /** The key is absent, and the value to write has expired too. */
    EXPIRED,
    EQUAL,
    /** Only expiry times differ, and they shift while the group's time is ahead of the clock. */
    TIMES_UNKNOWN,
    DIFFERENT
  }

  interface Listener {
    void onCompared(SourceKey key, Result result);

    void onUnreadable(SourceKey key, DumpException cause);
  }

  private record Candidate(SourceKey key, Put put, LongFunction<ByteString> pages) {}

  private final StoreConnection cluster;
  private final Listener listener;
  private List<Candidate> batch = new ArrayList<>();
  private long batchBytes;

  ExistingKeys(StoreConnection cluster, Listener listener) {
    this.cluster = cluster;
    this.listener = listener;
  }

  /** Queues the comparison with a put that carries all of its pages. */
  void add(SourceKey key, Put put) {
    Map<Long, ByteString> pages =
        put.getEditsList().stream()
            .collect(Collectors.toMap(PartEdit::getNumber, PartEdit::getContent));
    batch.add(new Candidate(key, put, number -> pages.getOrDefault(number, ByteString.EMPTY)));
    batchBytes += put.getSerializedSize();
    if (batch.size() == MAX_BATCH_KEYS || batchBytes > MAX_BATCH_BYTES) {
      flush();
    }
  }

  /** Compares at once with a value whose pages are kept elsewhere. */
  void compare(SourceKey key, Put root, LongFunction<ByteString> pages) {
    compare(List.of(new Candidate(key, root, pages)));
  }

  void flush() {
    List<Candidate> taken = batch;
    batch = new ArrayList<>();
    batchBytes = 0;
    // A read of one group never has to be retried because of concurrent writes.
    taken.stream()
        .collect(Collectors.groupingBy(candidate -> cluster.groupOf(candidate.put.getKey())))
        .values()
        .forEach(this::compare);
  }

  private void compare(List<Candidate> candidates) {
    KvAnswer answer =
        cluster.call(
            CollectionReader.request(candidates.stream().map(each -> each.put.getKey()).toList()));
    if (DumpException.isTooLarge(answer) && candidates.size() > 1) {
      compare(candidates.subList(0, candidates.size() / 2));
      compare(candidates.subList(candidates.size() / 2, candidates.size()));
      return;
    }
    for (int i = 0; i < candidates.size(); i++) {
      Candidate candidate = candidates.get(i);
      try {
        if (!(answer instanceof KvAnswer.Committed read)) {
          throw new DumpException(answer);
        }
        listener.onCompared(candidate.key, compare(candidate, read.results().get(i)));
      } catch (DumpException e) {
        listener.onUnreadable(candidate.key, e);
      }
    }
  }

  private Result compare(Candidate candidate, CommandResult found) {
    Put put = candidate.put;
    long nowMillis = found.getClockMillis() - found.getAheadMillis();
    if (found.getStatus() == Status.STATUS_NOT_FOUND) {
      return put.getExpiresAtMillis() != 0 && put.getExpiresAtMillis() <= nowMillis
          ? Result.EXPIRED
          : Result.ABSENT;
    }
    CollectionReader stored =
        CollectionReader.open(
                cluster::call, put.getKey(), new KvAnswer.Committed(0, 0, List.of(found)))
            .orElseThrow();
    boolean hasSameTimes =
        candidate.key.isExpiryRelative()
            ? stored.expiresAtMillis() <= put.getExpiresAtMillis()
            : stored.expiresAtMillis() == put.getExpiresAtMillis();
    boolean isEqual = (stored.expiresAtMillis() == 0) == (put.getExpiresAtMillis() == 0);
    if (put.getType() == ValueType.VALUE_TYPE_STRING && found.getType() == put.getType()) {
      isEqual &= found.getValue().equals(put.getValue());
    } else if (isEqual) {
      var local = LocalReads.of(put.getType(), put.getValue(), candidate.pages);
      KvRequest root = CollectionReader.request(put.getKey());
      CollectionReader wanted =
          CollectionReader.open(local, put.getKey(), local.apply(root)).orElseThrow();
      if (stored.type() != wanted.type() || !Objects.equals(stored.header(), wanted.header())) {
        return Result.DIFFERENT;
      }
      Digest ofStored = digest(stored, nowMillis);
      Digest ofWanted = digest(wanted, nowMillis);
      isEqual = ofStored.withoutTimes == ofWanted.withoutTimes;
      hasSameTimes &= ofStored.exact == ofWanted.exact;
    }
    if (isEqual && hasSameTimes) {
      return Result.EQUAL;
    }
    return isEqual && found.getAheadMillis() > 0 ? Result.TIMES_UNKNOWN : Result.DIFFERENT;
  }

  /** The hash {@code withoutTimes} covers whether a field expires, but not when. */
  private record Digest(long exact, long withoutTimes) {}

  /** Sums the hashes of the elements, because every stored set has an order of its own. */
  private static Digest digest(CollectionReader value, long nowMillis) {
    if (value.largeStringBytes() > HeapLimit.VALUE_BYTES) {
      throw new DumpException(HeapLimit.MESSAGE);
    }
    long exact = 0;
    long withoutTimes = 0;
    long position = 0;
    do {
      for (Element element : value.next()) {
        if (!(element instanceof Element.Field field && field.hasExpired(nowMillis))) {
          long hash =
              ElementHashes.hash(
                  value.type(), element, value.type() == KeyType.LIST ? position++ : 0);
          exact += hash;
          withoutTimes +=
              element instanceof Element.Field field && field.expiresAtMillis() != 0
                  ? ElementHashes.hash(value.type(), field.withExpiry(1), 0)
                  : hash;
        }
      }
    } while (value.hasMore());
    return new Digest(exact, withoutTimes);
  }
}
