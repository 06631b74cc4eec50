package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.syntax.Floats;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Decodes RDB values of every encoding, and emits their elements one at a time. Methods may throw
 * {@link RdbException}.
 */
final class RdbValueReader {
  private static final int MAX_SCORE_BYTES = 512;
  private static final long MAX_TEMPLATE_BYTES = 32 << 20;
  private static final int TEMPLATE_NAME_BYTES = 64;

  // The container types of a quicklist node: a single element, or a listpack.
  private static final int ONE_ELEMENT = 1;
  private static final int PACKED = 2;

  private final RdbInput in;
  private final boolean isValkey;
  private final RdbLimits limits;
  private final long nowMillis;

  /** The hash templates by ID. A template is a list of field names that several hashes share. */
  private final Map<Long, List<ByteString>> templates = new HashMap<>();

  private long templateBytes;

  /**
   * Creates a reader.
   *
   * @param nowMillis the current time; hash fields that have already expired are skipped
   */
  RdbValueReader(RdbInput in, int version, RdbLimits limits, long nowMillis) {
    this.in = in;
    this.isValkey = version >= RdbPayload.FIRST_OF_VALKEY;
    this.limits = limits;
    this.nowMillis = nowMillis;
  }

  /**
   * Returns the key type for an RDB type code, or {@link KeyType#UNKNOWN} for an unsupported value
   * that can only be skipped.
   */
  KeyType typeOf(int code) {
    if (isValkey ? code > RdbCodes.HASH_WITH_DEADLINES : code == RdbCodes.HASH_WITH_DEADLINES) {
      throw unknown(code);
    }
    return switch (code) {
      case RdbCodes.STRING -> KeyType.STRING;
      case RdbCodes.LIST, RdbCodes.LIST_ZIPLIST, RdbCodes.LIST_ZIPLISTS, RdbCodes.LIST_LISTPACKS ->
          KeyType.LIST;
      case RdbCodes.SET, RdbCodes.SET_INTSET, RdbCodes.SET_LISTPACK -> KeyType.SET;
      case RdbCodes.ZSET, RdbCodes.ZSET_WITH_TEXT, RdbCodes.ZSET_ZIPLIST, RdbCodes.ZSET_LISTPACK ->
          KeyType.ZSET;
      case RdbCodes.HASH,
          RdbCodes.HASH_ZIPMAP,
          RdbCodes.HASH_ZIPLIST,
          RdbCodes.HASH_LISTPACK,
          RdbCodes.HASH_WITH_DEADLINES,
          RdbCodes.HASH_WITH_EXPIRY,
          RdbCodes.HASH_LISTPACK_WITH_EXPIRY,
          RdbCodes.HASH_OF_TEMPLATE,
          RdbCodes.HASH_LISTPACK_OF_TEMPLATE ->
          KeyType.HASH;
      case RdbCodes.STREAM,
          RdbCodes.STREAM_WITH_COUNTS,
          RdbCodes.STREAM_WITH_ACTIVE_TIMES,
          RdbCodes.STREAM_WITH_PRODUCERS,
          RdbCodes.STREAM_WITH_RETURNS ->
          KeyType.STREAM;
      case RdbCodes.MODULE, RdbCodes.ARRAY -> KeyType.UNKNOWN;
      default -> throw unknown(code);
    };
  }

  private RdbException unknown(int code) {
    return in.damaged("the type " + code + " is not known to this release");
  }

  RdbValue read(int code, Consumer<Element> receiver) {
    ElementOutlet out = new ElementOutlet(limits, receiver);
    CollectionHeader header = null;
    switch (typeOf(code)) {
      case STRING -> out.add(new Element.Value(out.string(in)));
      case LIST, SET -> values(code, out);
      case ZSET -> scored(code, out);
      case HASH -> fields(code, out);
      case STREAM -> header = new RdbStreamReader(in, code, out).read();
      case UNKNOWN -> out.refuse(skipForeign(code));
    }
    return out.end(header);
  }

  private String skipForeign(int code) {
    if (code == RdbCodes.MODULE) {
      return "it has the type " + ForeignValues.skipOfModule(in) + ", which belongs to a module";
    }
    ForeignValues.skipArray(in);
    return "it has the type array, which came after Redis 7.2";
  }

  private void times(Runnable step) {
    for (long left = in.length(); left > 0; left--) {
      step.run();
    }
  }

  private static void each(PackedElements packed, Consumer<PackedElements> step) {
    while (packed.hasNext()) {
      step.accept(packed);
    }
  }

  private void values(int code, ElementOutlet out) {
    Runnable plain = () -> out.add(new Element.Value(out.string(in)));
    Consumer<PackedElements> packed = from -> out.add(new Element.Value(out.next(from)));
    switch (code) {
      case RdbCodes.SET_INTSET -> each(PackedElements.intset(in), packed);
      case RdbCodes.SET_LISTPACK -> each(PackedElements.listpack(in), packed);
      case RdbCodes.LIST_ZIPLIST -> each(PackedElements.ziplist(in), packed);
      case RdbCodes.LIST_ZIPLISTS -> times(() -> each(PackedElements.ziplist(in), packed));
      case RdbCodes.LIST_LISTPACKS ->
          times(() -> {
            switch (in.u8()) {
              case ONE_ELEMENT -> plain.run();
              case PACKED -> each(PackedElements.listpack(in), packed);
              default -> throw in.damaged("a node of a list has an unknown form");
            }
          });
      default -> times(plain);
    }
  }

  private void scored(int code, ElementOutlet out) {
    Consumer<PackedElements> packed =
        from -> out.add(new Element.Scored(out.next(from), score(from.next(MAX_SCORE_BYTES))));
    switch (code) {
      case RdbCodes.ZSET_ZIPLIST -> each(PackedElements.ziplist(in), packed);
      case RdbCodes.ZSET_LISTPACK -> each(PackedElements.listpack(in), packed);
      case RdbCodes.ZSET -> times(() -> out.add(new Element.Scored(out.string(in), binaryScore())));
      default -> times(() -> out.add(new Element.Scored(out.string(in), textScore())));
    }
  }

  private double binaryScore() {
    return checked(Double.longBitsToDouble(in.littleEndian(Double.BYTES)));
  }

  private double textScore() {
    int size = in.u8();
    return switch (size) {
      case 253 -> checked(Double.NaN);
      case 254 -> Double.POSITIVE_INFINITY;
      case 255 -> Double.NEGATIVE_INFINITY;
      default -> score(in.bytes(size, size));
    };
  }

  private double score(ByteString text) {
    return checked(
        text.size() > MAX_SCORE_BYTES ? Double.NaN : Floats.parseBound(text).orElse(Double.NaN));
  }

  private double checked(double score) {
    if (Double.isNaN(score)) {
      throw in.damaged("a score is no number");
    }
    return score;
  }

  private void fields(int code, ElementOutlet out) {
    Supplier<Element.Field> plain = () -> new Element.Field(out.string(in), out.string(in));
    Consumer<PackedElements> packed = from -> out.add(field(from, out));
    switch (code) {
      case RdbCodes.HASH_ZIPMAP -> each(PackedElements.zipmap(in), packed);
      case RdbCodes.HASH_ZIPLIST -> each(PackedElements.ziplist(in), packed);
      case RdbCodes.HASH_LISTPACK -> each(PackedElements.listpack(in), packed);
      case RdbCodes.HASH_WITH_DEADLINES ->
          times(() -> add(plain.get(), in.littleEndian(Long.BYTES), out));
      case RdbCodes.HASH_WITH_EXPIRY -> {
        long earliest = in.littleEndian(Long.BYTES);
        times(() -> {
          long offset = in.number();
          add(plain.get(), offset == 0 ? 0 : earliest + offset - 1, out);
        });
      }
      case RdbCodes.HASH_LISTPACK_WITH_EXPIRY -> {
        in.skip(Long.BYTES);
        each(PackedElements.listpack(in), from -> add(field(from, out), from.nextNumber(), out));
      }
      case RdbCodes.HASH_OF_TEMPLATE ->
          template(in.number(), out)
              .forEach(name -> out.add(new Element.Field(name, out.string(in))));
      case RdbCodes.HASH_LISTPACK_OF_TEMPLATE -> {
        PackedElements from = PackedElements.listpack(in);
        template(from.nextNumber(), out)
            .forEach(name -> out.add(new Element.Field(name, out.next(from))));
        if (from.hasNext()) {
          throw in.damaged("a hash has more values than its template has fields");
        }
      }
      default -> times(() -> out.add(plain.get()));
    }
  }

  private static Element.Field field(PackedElements from, ElementOutlet out) {
    return new Element.Field(out.next(from), out.next(from));
  }

  /**
   * Emits a hash field unless it has expired.
   *
   * @param expiresAtMillis the expiration time, or 0 or less if the field does not expire
   */
  private void add(Element.Field field, long expiresAtMillis, ElementOutlet out) {
    Element.Field timed = field.withExpiry(expiresAtMillis);
    if (timed.hasExpired(nowMillis)) {
      out.skipExpiredField();
    } else {
      out.add(timed);
    }
  }

  void readTemplate() {
    List<ByteString> names = new ArrayList<>();
    templates.put(in.number(), names);
    holdOfTemplate(0);
    times(() -> {
      names.add(in.string(limits.elementBytes()));
      holdOfTemplate(names.getLast().size());
    });
  }

  private void holdOfTemplate(int bytes) {
    templateBytes += bytes + TEMPLATE_NAME_BYTES;
    if (templateBytes > MAX_TEMPLATE_BYTES) {
      throw in.damaged("the templates of hashes take more than 32 MiB");
    }
  }

  private List<ByteString> template(long id, ElementOutlet out) {
    List<ByteString> names = templates.get(id);
    if (names == null) {
      throw in.damaged("a hash names a template that is missing");
    }
    if (names.stream().anyMatch(name -> name.size() > limits.elementBytes())) {
      out.refuse(limits.tooLarge());
    }
    return names;
  }
}
