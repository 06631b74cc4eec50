package dev.flotilla.system.txn;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.slot.Slots;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/** Chooses the keys of transactions at random. */
record KeyChooser(Supplier<Layout> layout) {
  int groupOf(String key) {
    return layout.get().slots().groupOf(Slots.of(key.getBytes(UTF_8)));
  }

  /** Picks distinct random keys, of which the first two are usually in different groups. */
  List<String> pick(List<String> keys, int count) {
    List<String> shuffled = new ArrayList<>(keys);
    Collections.shuffle(shuffled);
    if (ThreadLocalRandom.current().nextInt(4) > 0) {
      int first = groupOf(shuffled.getFirst());
      shuffled.stream()
          .filter(key -> groupOf(key) != first)
          .findFirst()
          .ifPresent(other -> Collections.swap(shuffled, 1, shuffled.indexOf(other)));
    }
    return List.copyOf(shuffled.subList(0, count));
  }
}
