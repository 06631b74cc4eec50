package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.StoredPart;
import dev.flotilla.redis.tree.PageCache;
import dev.flotilla.redis.tree.PageDiff;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.KeyType;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Gives the B+tree code access to one Redis collection in the cluster, and fetches pages on demand.
 * This object keeps its root as long as the pages it needs are unchanged, so that the positions of
 * elements remain stable. When a page has changed, it adopts the new root, and rereads all pages of
 * the current step (one operation on the tree) together with that root.
 */
final class RemoteKey extends TreeView {
  private static final long CACHE_BYTES = 48 << 20;
  private static final int MAX_PARTS_PER_READ = 1_000;
  private static final int MAX_ROOT_CHANGES_PER_STEP = 100;

  private final Function<KvRequest, KvAnswer> cluster;
  private final ByteString key;
  private final RandomGenerator random;
  private final PageCache cache = new PageCache(CACHE_BYTES);
  private @Nullable Item item;
  private int rootChanges;
  private int partsPerRead;

  JobLimits limits = JobLimits.ORDINARY;

  // The current step's pages, because the cache may evict a page or reject a large one.
  private final Map<Long, ByteString> fetched = new HashMap<>();

  // The following fields describe the current run of the step. Pages are identified by part number.
  private final Map<Long, Long> missingStamps = new LinkedHashMap<>();
  private final Set<Long> usedParts = new LinkedHashSet<>();
  private final Set<Long> toPrefetch = new LinkedHashSet<>();
  private Put.Builder write = Put.newBuilder();

  RemoteKey(
      Function<KvRequest, KvAnswer> cluster,
      ByteString key,
      @Nullable Item item,
      RandomGenerator random) {
    this.cluster = cluster;
    this.key = key;
    this.item = item;
    this.random = random;
  }

  static KvRequest read(ByteString key, List<Long> parts) {
    return new KvRequest.Txn(List.of(readOperation(key, parts)));
  }

  /** Builds a read of the root and the given pages. */
  static Command readOperation(ByteString key, List<Long> parts) {
    return Command.newBuilder()
        .setRead(Read.newBuilder().setKey(key).setAnyType(true).addAllParts(parts))
        .build();
  }

  /** Extracts the result from the response to a {@link #read}, or throws if the request failed. */
  static CommandResult resultOf(KvAnswer answer) {
    if (answer instanceof KvAnswer.Committed read) {
      return read.results().getFirst();
    }
    throw new DumpException(answer);
  }

  /** Returns the item that was read, or null if the key does not exist. */
  static @Nullable Item itemOf(CommandResult read) {
    if (read.getStatus() == Status.STATUS_NOT_FOUND) {
      return null;
    }
    return Item.ofStored(read.getType(), read.getValue(), read.getExpiresAtMillis());
  }

  /** Returns how many times the collection was found to have changed. */
  int rootChanges() {
    return rootChanges;
  }

  /** Runs a step repeatedly, fetching the missing pages after each run, until none is missing. */
  <T extends @Nullable Object> T run(Supplier<T> step) {
    fetched.clear();
    partsPerRead = MAX_PARTS_PER_READ;
    int changesBefore = rootChanges;
    while (rootChanges - changesBefore < MAX_ROOT_CHANGES_PER_STEP) {
      missingStamps.clear();
      usedParts.clear();
      toPrefetch.clear();

      write = Put.newBuilder().setKey(key).setKeepParts(item != null);
      T result;
      try {
        result = step.get();
      } catch (CommandError unreadable) {
        if (!missingStamps.isEmpty()) {
          fetch(rootChanges > changesBefore); // an element was cut off by a missing overflow page
          continue;
        }
        throw new DumpException(
            item != null && item.value().equals(StoredCollection.IMPORT_PLACEHOLDER)
                ? "its import has not finished"
                : "it is damaged, or a later release has written it");
      }
      if (missingStamps.isEmpty()) {
        return result;
      }
      fetch(rootChanges > changesBefore);
    }
    throw new DumpException("it changes too often");
  }

  private void fetch(boolean isChanging) {
    Set<Long> wanted = new LinkedHashSet<>(missingStamps.keySet());
    if (isChanging) {
      wanted.addAll(usedParts);
    }
    wanted.addAll(toPrefetch);
    List<Long> numbers = wanted.stream().limit(partsPerRead).toList();
    KvAnswer answer = cluster.apply(read(key, numbers));
    while (DumpException.isTooLarge(answer) && numbers.size() > 1) {
      partsPerRead = numbers.size() / 2;
      numbers = numbers.subList(0, partsPerRead);
      answer = cluster.apply(read(key, numbers));
    }
    CommandResult result = resultOf(answer);
    for (StoredPart part : result.getPartsList()) {
      fetched.put(part.getNumber(), part.getContent());
      cache.put(key, part.getNumber(), part.getContent());
    }
    boolean stampsMatch =
        numbers.stream()
            .allMatch(number -> {
              Long stamp = missingStamps.get(number);
              return stamp == null || findLoadedPart(number, stamp) != null;
            });
    if (!stampsMatch || isChanging) {
      Item current = itemOf(result);
      item = current != null && item != null && current.type() == item.type() ? current : null;
      rootChanges += stampsMatch ? 0 : 1;
    }
  }

  private @Nullable ByteString findLoadedPart(long number, long stamp) {
    ByteString part = fetched.get(number);
    return part != null && PageCache.hasStamp(part, stamp) ? part : cache.get(key, number, stamp);
  }

  /** Returns the write that the last step produced, without a condition or an expiry. */
  Put.Builder pendingWrite() {
    return write;
  }

  @Override
  public @Nullable Item get(ByteString key) {
    return item;
  }

  @Override
  public @Nullable ByteString part(ByteString key, long number, long stamp) {
    ByteString part = findLoadedPart(number, stamp);
    if (part == null) {
      missingStamps.put(number, stamp);
    } else {
      usedParts.add(number);
    }
    return part;
  }

  @Override
  public void prefetchPart(ByteString key, long number, long stamp) {
    if (findLoadedPart(number, stamp) == null) {
      toPrefetch.add(number);
    }
  }

  @Override
  public void put(ByteString key, KeyType type, ByteString value, long expiresAtMillis) {
    write.setKeepParts(false);
    update(key, type, value);
  }

  @Override
  public void update(ByteString key, KeyType type, ByteString value) {
    write.setType(type.storedType()).setValue(value);
  }

  @Override
  public void putPart(ByteString key, long number, ByteString before, ByteString after) {
    PartEdit.Builder edit = PartEdit.newBuilder().setNumber(number);
    write.addEdits(
        before.isEmpty()
            ? edit.setContent(after)
            : edit.addAllSplices(PageDiff.splices(before, after)));
  }

  @Override
  public void deletePart(ByteString key, long number) {
    write.addEdits(PartEdit.newBuilder().setNumber(number).setDelete(true));
  }

  @Override
  public JobLimits limits() {
    return limits;
  }

  @Override
  public long newStamp() {
    return random.nextLong();
  }
}
