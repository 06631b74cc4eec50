package dev.flotilla.balancer.load;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.load.LoadTable;
import dev.flotilla.control.load.ShownKey;
import dev.flotilla.proto.load.v1.LimitRefusal;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * Formats key names for load reports and the slow log. Key names are user data, so a name is shown
 * only to readers who may read that key.
 */
public final class KeyNames {
  private final Permissions reader;
  private final SlotTable slots;
  private final List<GroupView> groups;

  KeyNames(Permissions reader, KvService cluster) {
    this.reader = reader;
    this.slots = cluster.slots();
    this.groups = cluster.groups();
  }

  /**
   * Returns whether the reader may see the name. Long names are recorded truncated, and such a name
   * requires permission for all keys with that prefix.
   */
  public static boolean mayRead(Permissions reader, ByteString name) {
    return isTruncated(name) ? reader.mayRead(KeyInterval.ofPrefix(name)) : reader.mayRead(name);
  }

  /**
   * Removes what the reader may not see from the record of a rejected command. The error text can
   * quote any of the command's keys, so it requires permission for all keys.
   */
  static LimitRefusal redact(Permissions reader, LimitRefusal refusal) {
    LimitRefusal.Builder shown = refusal.toBuilder();
    if (!refusal.getKey().isEmpty() && !mayRead(reader, refusal.getKey())) {
      shown.clearKey();
    }
    if (!reader.mayRead(KeyInterval.ofPrefix(ByteString.EMPTY))) {
      shown.clearError();
    }
    return shown.build();
  }

  private static boolean isTruncated(ByteString name) {
    return name.size() > LoadTable.MAX_NAME_BYTES;
  }

  /**
   * Returns the key as a report shows it, without its name and slot if the reader may not read it.
   * For {@code keyspace}, see {@link OperationRecord#keyspace}.
   */
  ShownKey show(int keyspace, ByteString name) {
    boolean hasSlot = keyspace == OperationRecord.SHARDED && !isTruncated(name);
    Integer slot = hasSlot ? Slots.of(name) : null;
    String group =
        group(slot == null ? keyspace : slots.groupOf(slot)).map(GroupView::name).orElse(null);
    if (!mayRead(reader.inKeyspace(keyspace), name)) {
      return new ShownKey(null, null, /* cut= */ false, group, null);
    }
    return new ShownKey(
        name.isValidUtf8() ? name.toStringUtf8() : null,
        Base64.getEncoder().encodeToString(name.toByteArray()),
        isTruncated(name),
        group,
        slot);
  }

  /** Returns a phrase that refers to the key, capitalised to begin a sentence. */
  String describe(int keyspace, ByteString name) {
    return mayRead(reader.inKeyspace(keyspace), name)
        ? "The key " + Refusals.printable(name)
        : "A key that you may not read";
  }

  Optional<GroupView> group(int id) {
    return groups.stream().filter(group -> group.id() == id).findFirst();
  }
}
