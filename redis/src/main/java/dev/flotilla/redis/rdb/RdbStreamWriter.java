package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.tree.TreeStream;
import java.nio.channels.SeekableByteChannel;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes a Redis stream in the RDB format, which {@link RdbStreamReader} describes, with nodes of
 * Redis's default size. Each count precedes its elements, so they are buffered in a spool.
 */
final class RdbStreamWriter implements AutoCloseable {
  private static final int NODE_BYTES = 4 << 10;

  private static final class ConsumerState {
    final RdbOutput ids = new RdbOutput();
    long seenAtMillis;
    long activeAtMillis;
    long count;
  }

  private final RdbSpool nodes;
  private final RdbSpool groups;
  private final RdbDialect dialect;
  private final boolean keepsActiveTimes;
  private final RdbLimits limits;
  private final List<Element.Entry> node = new ArrayList<>();
  private long nodeBytes;
  private long nodeCount;
  private long length;
  private TreeStream.Id first = TreeStream.Id.MIN;
  private long groupCount;
  private boolean hasConsumers;
  private boolean isTooLarge;
  private boolean dependsOnDialect;

  // The state of the current consumer group. Its consumers are the owners of its pending entries.
  private final Map<ByteString, ConsumerState> owners = new LinkedHashMap<>();
  private final @Nullable Supplier<SeekableByteChannel> tempFiles;
  private @Nullable RdbSpool pending;
  private long pendingCount;
  private long bufferedBytes;

  RdbStreamWriter(
      RdbSpool nodes,
      RdbDialect dialect,
      boolean keepsActiveTimes,
      RdbLimits limits,
      @Nullable Supplier<SeekableByteChannel> tempFiles) {
    this.nodes = nodes;
    this.dialect = dialect;
    this.keepsActiveTimes = keepsActiveTimes;
    this.groups = new RdbSpool(tempFiles);
    this.limits = limits;
    this.tempFiles = tempFiles;
  }

  void add(Element.Entry entry) {
    if (node.size() == TreeStream.BLOCK_ENTRIES || nodeBytes + entry.bytes() > NODE_BYTES) {
      endNode();
    }
    first = length++ == 0 ? entry.id() : first;
    node.add(entry);
    nodeBytes += entry.bytes();
  }

  private void endNode() {
    if (node.isEmpty()) {
      return;
    }
    TreeStream.Id masterId = node.getFirst().id();
    List<ByteString> masterFields = names(node.getFirst());
    ListpackWriter packed = new ListpackWriter(dialect);
    packed.add(node.size()).add(0).add(masterFields.size());
    masterFields.forEach(packed::add);
    packed.add(0);
    for (Element.Entry entry : node) {
      boolean sameFields = names(entry).equals(masterFields);
      int fields = entry.fields().size();
      packed.add(sameFields ? RdbStreamReader.FLAG_SAMEFIELDS : 0);
      packed
          .add(entry.id().millis() - masterId.millis())
          .add(entry.id().sequence() - masterId.sequence());
      if (!sameFields) {
        packed.add(fields);
      }
      for (Element.Field field : entry.fields()) {
        (sameFields ? packed : packed.add(field.name())).add(field.value());
      }
      // The lp-count: the number of preceding listpack elements that belong to this entry.
      packed.add(sameFields ? 3L + fields : 4 + 2L * fields);
    }
    packed.writeTo(writeRawId(nodes.out.number(RdbStreamReader.ID_BYTES), masterId));
    dependsOnDialect |= packed.dependsOnDialect();
    nodeCount++;
    node.clear();
    nodeBytes = 0;
  }

  private static List<ByteString> names(Element.Entry entry) {
    return entry.fields().stream().map(Element.Field::name).toList();
  }

  void add(Element.GroupElement element) {
    isTooLarge |= bufferedBytes > limits.maxConsumerGroupBytes();
    if (isTooLarge) {
      return;
    }
    switch (element) {
      case Element.Group group -> {
        endGroup();
        groupCount++;
        writeId(groups.out.string(group.group()), group.lastId()).number(group.entriesRead());
        pending = new RdbSpool(tempFiles);
      }
      case Element.Consumer consumer ->
          owner(consumer.name(), consumer.seenAtMillis()).activeAtMillis =
              consumer.activeAtMillis();
      case Element.Pending entry -> {
        writeRawId(Objects.requireNonNull(pending).out, entry.id())
            .littleEndian(entry.deliveredAtMillis(), Long.BYTES)
            .number(entry.deliveries());
        ConsumerState owner = owner(entry.consumer(), entry.deliveredAtMillis());
        writeRawId(owner.ids, entry.id());
        owner.count++;
        pendingCount++;
        bufferedBytes += RdbLimits.PENDING_BYTES;
      }
    }
  }

  private ConsumerState owner(ByteString name, long seenAtMillis) {
    ConsumerState owner = owners.get(name);
    if (owner == null) {
      owner = new ConsumerState();
      owner.seenAtMillis = seenAtMillis;
      owner.activeAtMillis = seenAtMillis;
      hasConsumers = true;
      owners.put(name, owner);
      bufferedBytes += name.size() + RdbLimits.CONSUMER_BYTES;
    }
    return owner;
  }

  private void endGroup() {
    if (pending == null) {
      return;
    }
    RdbOutput out = groups.out;
    pending.copyTo(out.number(pendingCount));
    pending.close();
    out.number(owners.size());
    owners.forEach((name, owner) -> {
      out.string(name).littleEndian(owner.seenAtMillis, Long.BYTES);
      if (keepsActiveTimes) {
        out.littleEndian(owner.activeAtMillis, Long.BYTES);
      }
      out.number(owner.count).bytes(owner.ids.buffered());
    });
    pending = null;
    owners.clear();
    pendingCount = 0;
    bufferedBytes = 0;
  }

  /** Returns the oldest type that can hold the stream. The two differ only in their consumers. */
  int typeCode() {
    return keepsActiveTimes && hasConsumers
        ? RdbCodes.STREAM_LISTPACKS_3
        : RdbCodes.STREAM_LISTPACKS_2;
  }

  /** Returns whether an element's backlen is encoded differently by different Redis releases. */
  boolean dependsOnDialect() {
    return dependsOnDialect;
  }

  @Nullable String rejectionReason() {
    return isTooLarge ? limits.tooManyPendingMessage() : null;
  }

  void writeTo(RdbOutput out, StreamHeader header) {
    endNode();
    endGroup();
    nodes.copyTo(out.number(nodeCount));
    writeId(out.number(length), header.lastId());
    writeId(writeId(out, first), header.maxDeletedId()).number(header.entriesAdded());
    groups.copyTo(out.number(groupCount));
  }

  private static RdbOutput writeId(RdbOutput out, TreeStream.Id id) {
    return out.number(id.millis()).number(id.sequence());
  }

  private static RdbOutput writeRawId(RdbOutput out, TreeStream.Id id) {
    return out.bigEndian(id.millis(), Long.BYTES).bigEndian(id.sequence(), Long.BYTES);
  }

  @Override
  public void close() {
    groups.close();
    if (pending != null) {
      pending.close();
    }
  }
}
