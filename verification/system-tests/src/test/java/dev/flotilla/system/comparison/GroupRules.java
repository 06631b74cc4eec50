package dev.flotilla.system.comparison;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;

/** Normalizes replies about consumer groups for comparison. Times are rounded. */
final class GroupRules {
  /**
   * The rounding step for idle times. The random commands produce idle times of about 0, 500 or
   * 1,000 seconds, or years.
   */
  private static final long STEP_MILLIS = 400_000;

  private GroupRules() {}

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
      case "GROUPS", "CONSUMERS" -> each(reply, GroupRules::fields);
      default -> fields(reply);
    };
  }

  private static Frame fields(Frame map) {
    List<Frame> items = new ArrayList<>();
    for (int i = 0; i + 1 < map.items().size(); i += 2) {
      String name = map.items().get(i).text();
      items.add(map.items().get(i));
      items.add(field(name, map.items().get(i + 1)));
    }
    return ReplyRules.sorted(map.with(items), 2);
  }

  private static Frame field(String name, Frame value) {
    return switch (name) {
      case "groups", "consumers" -> each(value, GroupRules::fields);
      case "pending" -> each(value, one -> at(one, one.items().size() - 2, GroupRules::instant));
      case "idle", "inactive" -> duration(value);
      case "seen-time", "active-time" -> instant(value);
      default -> value;
    };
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
