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
 * Writes a Redis stream in the RDB format: its entries in listpack nodes of Redis's default size,
 * then its metadata, then its consumer groups. {@link RdbStreamReader} describes the layout of a
 * node.
 */
final class RdbStreamWriter implements AutoCloseable {
  private static final int NODE_BYTES = 4 << 10;

  private static final class Owner {
    final RdbOutput ids = new RdbOutput();
    long seenAtMillis;
    long count;
  }

  private final RdbSpool nodes;
  private final RdbSpool groups;
  private final RdbLimits limits;
  private final List<Element.Entry> node = new ArrayList<>();
  private long nodeBytes;
  private long nodeCount;
  private long length;
  private TreeStream.Id first = TreeStream.Id.MIN;
  private long groupCount;
  private boolean isTooLarge;
  private boolean hasDisputedSize;

  // The state of the current consumer group.
  private final Map<ByteString, Owner> owners = new LinkedHashMap<>();
  private final @Nullable Supplier<SeekableByteChannel> files;
  private @Nullable RdbSpool pending;
  private long pendingCount;
  private long heldBytes;

  RdbStreamWriter(RdbSpool nodes, RdbLimits limits, @Nullable Supplier<SeekableByteChannel> files) {
    this.nodes = nodes;
    this.groups = new RdbSpool(files);
    this.limits = limits;
    this.files = files;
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
    TreeStream.Id base = node.getFirst().id();
    List<ByteString> shared = names(node.getFirst());
    ListpackWriter packed = new ListpackWriter();
    packed.add(node.size()).add(0).add(shared.size());
    shared.forEach(packed::add);
    packed.add(0);
    for (Element.Entry entry : node) {
      boolean shares = names(entry).equals(shared);
      int fields = entry.fields().size();
      packed.add(shares ? RdbStreamReader.SHARES_NAMES : 0);
      packed.add(entry.id().millis() - base.millis()).add(entry.id().sequence() - base.sequence());
      if (!shares) {
        packed.add(fields);
      }
      for (Element.Field field : entry.fields()) {
        (shares ? packed : packed.add(field.name())).add(field.value());
      }
      // The lp-count: the number of preceding listpack elements that belong to this entry.
      packed.add(shares ? 3L + fields : 4 + 2L * fields);
    }
    packed.writeTo(rawId(nodes.out.number(RdbStreamReader.ID_BYTES), base));
    hasDisputedSize |= packed.hasDisputedSize();
    nodeCount++;
    node.clear();
    nodeBytes = 0;
  }

  private static List<ByteString> names(Element.Entry entry) {
    return entry.fields().stream().map(Element.Field::name).toList();
  }

  void add(Element.OfGroup element) {
    isTooLarge |= heldBytes > limits.groupBytes();
    if (isTooLarge) {
      return;
    }
    switch (element) {
      case Element.Group group -> {
        endGroup();
        groupCount++;
        id(groups.out.string(group.group()), group.lastId()).number(group.entriesRead());
        pending = new RdbSpool(files);
      }
      case Element.Consumer consumer -> owner(consumer.name(), consumer.seenAtMillis());
      case Element.Pending entry -> {
        rawId(Objects.requireNonNull(pending).out, entry.id())
            .littleEndian(entry.deliveredAtMillis(), Long.BYTES)
            .number(entry.deliveries());
        Owner owner = owner(entry.consumer(), entry.deliveredAtMillis());
        rawId(owner.ids, entry.id());
        owner.count++;
        pendingCount++;
        heldBytes += RdbLimits.PENDING_BYTES;
      }
    }
  }

  private Owner owner(ByteString name, long seenAtMillis) {
    Owner owner = owners.get(name);
    if (owner == null) {
      owner = new Owner();
      owner.seenAtMillis = seenAtMillis;
      owners.put(name, owner);
      heldBytes += name.size() + RdbLimits.CONSUMER_BYTES;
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
    owners.forEach((name, owner) ->
        out.string(name)
            .littleEndian(owner.seenAtMillis, Long.BYTES)
            .number(owner.count)
            .bytes(owner.ids.held()));
    pending = null;
    owners.clear();
    pendingCount = 0;
    heldBytes = 0;
  }

  /**
   * Returns whether a listpack element has a size whose trailing length field (backlen) is encoded
   * differently by different Redis releases.
   */
  boolean hasDisputedSize() {
    return hasDisputedSize;
  }

  @Nullable String problem() {
    return isTooLarge ? limits.tooManyPending() : null;
  }

  void writeTo(RdbOutput out, StreamHeader header) {
    endNode();
    endGroup();
    nodes.copyTo(out.number(nodeCount));
    id(out.number(length), header.lastId());
    id(id(out, first), header.maxDeletedId()).number(header.entriesAdded());
    groups.copyTo(out.number(groupCount));
  }

  private static RdbOutput id(RdbOutput out, TreeStream.Id id) {
    return out.number(id.millis()).number(id.sequence());
  }

  private static RdbOutput rawId(RdbOutput out, TreeStream.Id id) {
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
