package dev.flotilla.transfer.jsonl;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.transfer.HeapLimit;
import java.util.ArrayList;
import java.util.List;

/**
 * Splits a large value over several lines, so that no line outgrows the memory of a program that
 * reads it. A piece has the form of its element, and its first value continues the last value of
 * the piece before it.
 */
final class ElementPieces {
  private static final Element.Field NO_CONTINUATION =
      new Element.Field(ByteString.EMPTY, ByteString.EMPTY);

  private ElementPieces() {}

  /** Returns the pieces of an element, or only the element if it has no large value. */
  static List<Element> split(Element element) {
    List<Element> pieces = new ArrayList<>(1);
    switch (element) {
      case Element.Value(ByteString value) when value.size() > ValueLimits.MAX_BYTES ->
          split(value).forEach(piece -> pieces.add(new Element.Value(piece)));
      case Element.Field(ByteString name, ByteString value, long expiry)
          when value.size() > ValueLimits.MAX_BYTES ->
          split(value).forEach(piece -> pieces.add(new Element.Field(name, piece, expiry)));
      case Element.Entry entry when entry.bytes() > ValueLimits.MAX_BYTES + (64 << 10) -> {
        for (Element.Field field : entry.fields()) {
          List<ByteString> values = split(field.value());
          for (int i = 0; i < values.size(); i++) {
            Element.Field piece = new Element.Field(field.name(), values.get(i));
            boolean beginsLaterField = i == 0 && !pieces.isEmpty();
            pieces.add(
                new Element.Entry(
                    entry.id(),
                    beginsLaterField ? List.of(NO_CONTINUATION, piece) : List.of(piece)));
          }
        }
      }
      default -> pieces.add(element);
    }
    return pieces;
  }

  private static List<ByteString> split(ByteString value) {
    List<ByteString> pieces = new ArrayList<>();
    for (int at = 0; at == 0 || at < value.size(); at += Element.MAX_CHUNK_BYTES) {
      pieces.add(value.substring(at, Math.min(value.size(), at + Element.MAX_CHUNK_BYTES)));
    }
    return pieces;
  }

  /**
   * Appends the next piece.
   *
   * @throws IllegalArgumentException if it belongs to another element
   */
  static Element join(Element start, Element next) {
    if (start.bytes() + next.bytes() > 2L * ValueLimits.MAX_REDIS_BYTES) {
      throw new IllegalArgumentException("its value is too long");
    }
    if (start.bytes() + next.bytes() > HeapLimit.VALUE_BYTES) {
      throw new IllegalArgumentException(HeapLimit.MESSAGE);
    }
    if (start instanceof Element.Value first && next instanceof Element.Value second) {
      return new Element.Value(first.value().concat(second.value()));
    }
    if (start instanceof Element.Field first
        && next instanceof Element.Field second
        && first.name().equals(second.name())) {
      return concat(first, second);
    }
    if (start instanceof Element.Entry first
        && next instanceof Element.Entry second
        && first.id().equals(second.id())
        && !first.fields().isEmpty()
        && !second.fields().isEmpty()) {
      List<Element.Field> fields = new ArrayList<>(first.fields());
      fields.add(concat(fields.removeLast(), second.fields().getFirst()));
      fields.addAll(second.fields().subList(1, second.fields().size()));
      return new Element.Entry(first.id(), fields);
    }
    throw new IllegalArgumentException("it does not continue the element of the line before");
  }

  private static Element.Field concat(Element.Field first, Element.Field second) {
    return new Element.Field(
        first.name(), first.value().concat(second.value()), first.expiresAtMillis());
  }
}
