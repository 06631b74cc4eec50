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

/**
 * The complete value of a Redis key in memory, as DUMP or RESTORE reads or writes it. The {@code
 * header} is null if there is no metadata beside the elements.
 */
public record WholeValue(KeyType type, List<Element> elements, @Nullable CollectionHeader header) {
  /**
   * Reads all elements of a key.
   *
   * @throws NotReadYet if the view has not yet loaded all pages of the collection's B+tree
   * @throws LimitExceeded if the value exceeds the size limit of a reply
   */
  public static WholeValue read(KeyView view, ByteString key, Item item) {
    if (!item.knownType().isString() && !TreeCopy.readAll(view, key, item.type())) {
      throw NotReadYet.INSTANCE;
    }
    ElementTransfer transfer = ElementTransfer.of(item.type(), view, key);
    List<Element> elements = new ArrayList<>();
    for (Supplier<Step> nextStep = transfer.begin(); nextStep != null; ) {
      Step step = nextStep.get();
      elements.addAll(step.elements());
      nextStep = step.next();
    }
    return new WholeValue(item.type().forClients(), elements, transfer.header());
  }

  /** Returns this value with the deadlines of its hash fields on a clock that is so far ahead. */
  public WholeValue withFieldsPostponed(long millis) {
    return new WholeValue(type, Element.withFieldsPostponed(elements, millis), header);
  }

  /**
   * Creates the key with this value and no expiry. The key must not exist.
   *
   * @throws DumpException if the elements are inconsistent
   */
  public void write(KeyView view, ByteString key) {
    ElementTransfer transfer = ElementTransfer.of(type, view, key);
    transfer.add(elements, header);
    // The size() of the empty page(0, 0) is still the element count of the whole key.
    if (header == null && !type.isString() && transfer.page(0, 0).size() != elements.size()) {
      throw new DumpException("an element comes twice");
    }
  }
}
