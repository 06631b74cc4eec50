package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.ElementTransfer.Step;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.TreeCopy;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.NotReadYet;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A key with all its elements, as one command reads or writes it. */
public record WholeValue(KeyType type, List<Element> elements, @Nullable CollectionHeader header) {
  /**
   * @throws NotReadYet until the view has all its pages
   * @throws LimitExceeded if it is larger than a reply may be
   */
  public static WholeValue read(KeyView view, ByteString key, Item item) {
    if (item.knownType() != KeyType.STRING && !TreeCopy.readAll(view, key, item.type())) {
      throw NotReadYet.INSTANCE;
    }
    ElementTransfer transfer = ElementTransfer.of(item.type(), view, key);
    List<Element> elements = new ArrayList<>();
    for (Supplier<Step> rest = transfer.begin(); rest != null; ) {
      Step step = rest.get();
      elements.addAll(step.elements());
      rest = step.rest();
    }
    return new WholeValue(item.type(), elements, transfer.header());
  }

  /**
   * Creates the key, without an expiry.
   *
   * @param key is absent
   * @throws DumpException if the elements contradict each other
   */
  public void write(KeyView view, ByteString key) {
    ElementTransfer transfer = ElementTransfer.of(type, view, key);
    transfer.add(elements, header);
    if (header == null && transfer.page(0, 0).size() != elements.size()) {
      throw new DumpException("an element comes twice");
    }
  }
}
