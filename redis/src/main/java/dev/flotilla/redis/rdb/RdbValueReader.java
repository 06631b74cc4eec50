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
  private static final int TEMPLATE_NAME_OVERHEAD_BYTES = 64;

  // The container types of a quicklist node: a single element, or a listpack.
  private static final int CONTAINER_PLAIN = 1;
  private static final int CONTAINER_PACKED = 2;

  // The forms of a template hash's own field names: a listpack, or a count and that many strings.
  private static final int NAMES_PACKED = 0;
  private static final int NAMES_PLAIN = 1;

  private final RdbInput in;
  private final boolean isValkey;
  private final RdbLimits limits;
  private final long nowMillis;

  /** The hash templates by ID. A template is a list of field names that several hashes share. */
  private final Map<Long, List<ByteString>> templates = new HashMap<>();

  private long templateBytes;

  /** Creates a reader that skips the hash fields which have expired by {@code nowMillis}. */
  RdbValueReader(RdbInput in, int version, RdbLimits limits, long nowMillis) {
    this.in = in;
    this.isValkey = version >= RdbPayload.FIRST_VALKEY_VERSION;
    this.limits = limits;
    this.nowMillis = nowMillis;
  }

  /** Returns a type code's key type, or {@link KeyType#UNKNOWN} if it can only be skipped. */
  KeyType typeOf(int code) {
    // HASH_2 is Valkey's hash with expiring fields. The higher codes are Redis's.
    if (isValkey ? code > RdbCodes.HASH_2 : code == RdbCodes.HASH_2) {
      throw unknownType(code);
    }
    return switch (code) {
      case RdbCodes.STRING -> KeyType.STRING;
      case RdbCodes.LIST,
          RdbCodes.LIST_ZIPLIST,
          RdbCodes.LIST_QUICKLIST,
          RdbCodes.LIST_QUICKLIST_2 ->
          KeyType.LIST;
      case RdbCodes.SET, RdbCodes.SET_INTSET, RdbCodes.SET_LISTPACK -> KeyType.SET;
      case RdbCodes.ZSET_2, RdbCodes.ZSET, RdbCodes.ZSET_ZIPLIST, RdbCodes.ZSET_LISTPACK ->
          KeyType.ZSET;
      case RdbCodes.HASH,
          RdbCodes.HASH_ZIPMAP,
          RdbCodes.HASH_ZIPLIST,
          RdbCodes.HASH_LISTPACK,
          RdbCodes.HASH_2,
          RdbCodes.HASH_METADATA,
          RdbCodes.HASH_LISTPACK_EX,
          RdbCodes.HASH_TMPL_ARRAY,
          RdbCodes.HASH_TMPL_ARRAY_REF,
          RdbCodes.HASH_TMPL_LP,
          RdbCodes.HASH_TMPL_LP_REF ->
          KeyType.HASH;
      case RdbCodes.STREAM_LISTPACKS,
          RdbCodes.STREAM_LISTPACKS_2,
          RdbCodes.STREAM_LISTPACKS_3,
          RdbCodes.STREAM_LISTPACKS_4,
          RdbCodes.STREAM_LISTPACKS_5 ->
          KeyType.STREAM;
      case RdbCodes.MODULE_2, RdbCodes.ARRAY -> KeyType.UNKNOWN;
      default -> throw unknownType(code);
    };
  }

  private RdbException unknownType(int code) {
    return in.formatError("the type " + code + " is not known to this release");
  }

  RdbValue read(int code, Consumer<Element> receiver) {
    ElementSink out = new ElementSink(limits, receiver);
    CollectionHeader header = null;
    switch (typeOf(code)) {
      case STRING, LARGE_STRING -> out.add(new Element.Value(out.readString(in)));
      case LIST, SET -> readListOrSet(code, out);
      case ZSET -> readSortedSet(code, out);
      case HASH -> readHash(code, out);
      case STREAM -> header = new RdbStreamReader(in, code, out).read();
      case UNKNOWN -> out.reject(skipUnsupported(code));
    }
    return out.finish(header);
  }

  private String skipUnsupported(int code) {
    if (code == RdbCodes.MODULE_2) {
      return "it has the type "
          + UnsupportedValues.skipModuleValue(in)
          + ", which belongs to a module";
    }
    UnsupportedValues.skipArray(in);
    return "it has the type array, which came after Redis 7.2";
  }

  private void readCountAndRepeat(Runnable step) {
    for (long left = in.length(); left > 0; left--) {
      step.run();
    }
  }

  private static void forEachPacked(PackedElements packed, Consumer<PackedElements> step) {
    while (packed.hasNext()) {
      step.accept(packed);
    }
  }

  private void readListOrSet(int code, ElementSink out) {
    Runnable plain = () -> out.add(new Element.Value(out.readString(in)));
    Consumer<PackedElements> packed =
        elements -> out.add(new Element.Value(out.readPacked(elements)));
    switch (code) {
      case RdbCodes.SET_INTSET -> forEachPacked(PackedElements.intset(in), packed);
      case RdbCodes.SET_LISTPACK -> forEachPacked(PackedElements.listpack(in), packed);
      case RdbCodes.LIST_ZIPLIST -> forEachPacked(PackedElements.ziplist(in), packed);
      case RdbCodes.LIST_QUICKLIST ->
          readCountAndRepeat(() -> forEachPacked(PackedElements.ziplist(in), packed));
      case RdbCodes.LIST_QUICKLIST_2 ->
          readCountAndRepeat(() -> {
            switch (in.u8()) {
              case CONTAINER_PLAIN -> plain.run();
              case CONTAINER_PACKED -> forEachPacked(PackedElements.listpack(in), packed);
              default -> throw in.formatError("a node of a list has an unknown form");
            }
          });
      default -> readCountAndRepeat(plain);
    }
  }

  private void readSortedSet(int code, ElementSink out) {
    Consumer<PackedElements> packed =
        elements ->
            out.add(
                new Element.Scored(
                    out.readPacked(elements), score(elements.next(MAX_SCORE_BYTES))));
    switch (code) {
      case RdbCodes.ZSET_ZIPLIST -> forEachPacked(PackedElements.ziplist(in), packed);
      case RdbCodes.ZSET_LISTPACK -> forEachPacked(PackedElements.listpack(in), packed);
      case RdbCodes.ZSET_2 ->
          readCountAndRepeat(() -> out.add(new Element.Scored(out.readString(in), binaryScore())));
      default ->
          readCountAndRepeat(() -> out.add(new Element.Scored(out.readString(in), textScore())));
    }
  }

  private double binaryScore() {
    return requireNotNaN(Double.longBitsToDouble(in.littleEndian(Double.BYTES)));
  }

  private double textScore() {
    int size = in.u8();
    return switch (size) {
      case 253 -> requireNotNaN(Double.NaN);
      case 254 -> Double.POSITIVE_INFINITY;
      case 255 -> Double.NEGATIVE_INFINITY;
      default -> score(in.bytes(size, size));
    };
  }

  /** Parses a score with the lenient rules that Redis applies to the bounds of a score range. */
  private double score(ByteString text) {
    return requireNotNaN(
        text.size() > MAX_SCORE_BYTES ? Double.NaN : Floats.parseBound(text).orElse(Double.NaN));
  }

  private double requireNotNaN(double score) {
    if (Double.isNaN(score)) {
      throw in.formatError("a score is no number");
    }
    return score;
  }

  private void readHash(int code, ElementSink out) {
    Supplier<Element.Field> plain = () -> new Element.Field(out.readString(in), out.readString(in));
    Consumer<PackedElements> packed = elements -> out.add(field(elements, out));
    switch (code) {
      case RdbCodes.HASH_ZIPMAP -> forEachPacked(PackedElements.zipmap(in), packed);
      case RdbCodes.HASH_ZIPLIST -> forEachPacked(PackedElements.ziplist(in), packed);
      case RdbCodes.HASH_LISTPACK -> forEachPacked(PackedElements.listpack(in), packed);
      case RdbCodes.HASH_2 ->
          readCountAndRepeat(() -> add(plain.get(), in.littleEndian(Long.BYTES), out));
      case RdbCodes.HASH_METADATA -> {
        long earliest = in.littleEndian(Long.BYTES);
        readCountAndRepeat(() -> {
          long offset = in.number();
          add(plain.get(), offset == 0 ? 0 : earliest + offset - 1, out);
        });
      }
      case RdbCodes.HASH_LISTPACK_EX -> {
        in.skip(Long.BYTES);
        forEachPacked(
            PackedElements.listpack(in),
            elements -> add(field(elements, out), elements.nextNumber(), out));
      }
      case RdbCodes.HASH_TMPL_ARRAY, RdbCodes.HASH_TMPL_ARRAY_REF ->
          (code == RdbCodes.HASH_TMPL_ARRAY ? readOwnTemplate(out) : template(in.number(), out))
              .forEach(name -> out.add(new Element.Field(name, out.readString(in))));
      case RdbCodes.HASH_TMPL_LP, RdbCodes.HASH_TMPL_LP_REF -> {
        List<ByteString> own = code == RdbCodes.HASH_TMPL_LP ? readOwnTemplate(out) : null;
        PackedElements elements = PackedElements.listpack(in);
        long id = elements.nextNumber();
        (own == null ? template(id, out) : own)
            .forEach(name -> out.add(new Element.Field(name, out.readPacked(elements))));
        if (elements.hasNext()) {
          throw in.formatError("a hash has more values than its template has fields");
        }
      }
      default -> readCountAndRepeat(() -> out.add(plain.get()));
    }
  }

  private static Element.Field field(PackedElements elements, ElementSink out) {
    return new Element.Field(out.readPacked(elements), out.readPacked(elements));
  }

  /** Emits a hash field unless it has expired. A time of 0 or less means that it never does. */
  private void add(Element.Field field, long expiresAtMillis, ElementSink out) {
    Element.Field expiring = field.withExpiry(expiresAtMillis);
    if (expiring.hasExpired(nowMillis)) {
      out.skipExpiredField();
    } else {
      out.add(expiring);
    }
  }

  void readTemplate() {
    List<ByteString> names = new ArrayList<>();
    templates.put(in.number(), names);
    reserveTemplateBytes(0);
    readCountAndRepeat(() -> {
      names.add(in.string(limits.maxElementBytes()));
      reserveTemplateBytes(names.getLast().size());
    });
  }

  private List<ByteString> readOwnTemplate(ElementSink out) {
    long sharedBytes = templateBytes;
    List<ByteString> names = new ArrayList<>();
    Consumer<ByteString> add =
        name -> {
          reserveTemplateBytes(name.size());
          names.add(name);
        };
    switch (in.u8()) {
      case NAMES_PACKED ->
          forEachPacked(PackedElements.listpack(in), packed -> add.accept(out.readPacked(packed)));
      case NAMES_PLAIN -> readCountAndRepeat(() -> add.accept(out.readString(in)));
      default -> throw in.formatError("the names of a hash have an unknown form");
    }
    templateBytes = sharedBytes;
    return names;
  }

  private void reserveTemplateBytes(int bytes) {
    templateBytes += bytes + TEMPLATE_NAME_OVERHEAD_BYTES;
    if (templateBytes > MAX_TEMPLATE_BYTES) {
      throw in.formatError("the templates of hashes take more than 32 MiB");
    }
  }

  private List<ByteString> template(long id, ElementSink out) {
    List<ByteString> names = templates.get(id);
    if (names == null) {
      throw in.formatError("a hash names a template that is missing");
    }
    if (names.stream().anyMatch(name -> name.size() > limits.maxElementBytes())) {
      out.rejectAsTooLarge();
    }
    return names;
  }
}
