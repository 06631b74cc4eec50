package dev.flotilla.system.comparison;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;

/**
 * Normalizes replies about consumer groups for comparison. Times are rounded. Against Redis 7.0,
 * the changes of 7.2 are also masked: an empty read or claim creates its consumer, consumers have
 * an active time, and the lag is correct after deletions and trims.
 */
final class GroupRules {
  /**
   * The rounding step for idle times. The random commands produce idle times of about 0, 500 or
   * 1,000 seconds, or years.
   */
  private static final long STEP_MILLIS = 400_000;

  private static final boolean OLD = ReferenceRedis.isVersion("7.0");

  private GroupRules() {}

  /** Whether only 7.2 refuses this XSETID, so that the streams may now differ. */
  static boolean isRefusedSince72(Frame actual) {
    return OLD && actual.isError() && actual.text().contains("than current max_deleted_entry_id");
  }

  static Frame ofXgroup(List<String> command, Frame reply) {
    return OLD && command.get(1).equalsIgnoreCase("CREATECONSUMER") ? reply.with("") : reply;
  }

  /** A map that has passed through a script has lost its order. */
  static Frame ofRead(Frame reply) {
    boolean isMap = reply.items().stream().anyMatch(item -> item.type() == '$');
    return isMap ? ReplyRules.sorted(reply, 2) : reply;
  }

  static Frame ofXpending(List<String> command, Frame reply) {
    return command.size() == 3 ? reply : each(reply, entry -> at(entry, 2, GroupRules::duration));
  }

  static Frame ofXinfo(List<String> command, Frame reply) {
    return switch (command.get(1).toUpperCase(Locale.ROOT)) {
      case "GROUPS" -> each(reply, GroupRules::fields);
      case "CONSUMERS" -> consumers(reply);
      default -> fields(reply);
    };
  }

  private static Frame fields(Frame map) {
    List<Frame> items = new ArrayList<>();
    for (int i = 0; i + 1 < map.items().size(); i += 2) {
      String name = map.items().get(i).text();
      if (!OLD || !name.matches("inactive|active-time|lag|entries-read")) {
        items.add(map.items().get(i));
        items.add(field(name, map.items().get(i + 1)));
      }
    }
    return ReplyRules.sorted(map.with(items), 2);
  }

  private static Frame field(String name, Frame value) {
    return switch (name) {
      case "groups" -> each(value, GroupRules::fields);
      case "consumers" -> OLD ? consumers(value).with("") : consumers(value);
      case "pending" -> each(value, one -> at(one, one.items().size() - 2, GroupRules::instant));
      case "idle", "inactive" -> duration(value);
      case "seen-time", "active-time" -> instant(value);
      default -> value;
    };
  }

  private static Frame consumers(Frame list) {
    return list.with(
        list.items().stream()
            .filter(consumer -> !OLD || hasPending(consumer))
            .map(GroupRules::fields)
            .toList());
  }

  private static boolean hasPending(Frame consumer) {
    Frame pending = consumer.items().get(consumer.texts().lastIndexOf("pending") + 1);
    return pending.type() == ':' ? !pending.text().equals("0") : !pending.items().isEmpty();
  }

  private static Frame duration(Frame millis) {
    long value = Long.parseLong(millis.text());
    return value < 0 ? millis : millis.with("" + Math.min(3, value / STEP_MILLIS));
  }

  private static Frame instant(Frame millis) {
    long value = Long.parseLong(millis.text());
    long age = Math.max(0, System.currentTimeMillis() - value);
    return value < 0 ? millis : duration(millis.with("" + age));
  }

  private static Frame each(Frame list, UnaryOperator<Frame> change) {
    return list.with(list.items().stream().map(change).toList());
  }

  private static Frame at(Frame list, int index, UnaryOperator<Frame> change) {
    List<Frame> items = new ArrayList<>(list.items());
    items.set(index, change.apply(items.get(index)));
    return list.with(items);
  }
}
