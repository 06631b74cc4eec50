package dev.flotilla.balancer.load;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.control.load.LoadTable;
import dev.flotilla.control.load.ShownKey;
import dev.flotilla.proto.load.v1.LimitRefusal;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.slot.Slots;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/** Names of keys are data, so a reader gets only those that it may read. */
public final class KeyNames {
  private final Permissions reader;
  private final SlotTable slots;
  private final List<GroupView> groups;

  KeyNames(Permissions reader, KvService cluster) {
    this.reader = reader;
    this.slots = cluster.slots();
    this.groups = cluster.groups();
  }

  /** A name that was cut may go on in any way. */
  public static boolean mayRead(Permissions reader, ByteString name) {
    return isCut(name) ? reader.mayRead(KeyInterval.ofPrefix(name)) : reader.mayRead(name);
  }

  /** Hides what the reader may not see. An error can quote any of the command's keys. */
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

  private static boolean isCut(ByteString name) {
    return name.size() > LoadTable.MAX_NAME_BYTES;
  }

  /**
   * @param keyspace see {@link OperationRecord#keyspace}
   */
  ShownKey show(int keyspace, ByteString name) {
    boolean hasSlot = keyspace == OperationRecord.SHARDED && !isCut(name);
    Integer slot = hasSlot ? Slots.of(name) : null;
    String group =
        group(slot == null ? keyspace : slots.groupOf(slot)).map(GroupView::name).orElse(null);
    if (!mayRead(reader, name)) {
      return new ShownKey(null, null, false, group, null);
    }
    return new ShownKey(
        name.isValidUtf8() ? name.toStringUtf8() : null,
        Base64.getEncoder().encodeToString(name.toByteArray()),
        isCut(name),
        group,
        slot);
  }

  /** For the beginning of a sentence. */
  String describe(ByteString name) {
    return mayRead(reader, name)
        ? "The key " + Refusals.printable(name)
        : "A key that you may not read";
  }

  Optional<GroupView> group(int id) {
    return groups.stream().filter(group -> group.id() == id).findFirst();
  }
}
