package dev.flotilla.redis.view;

import static dev.flotilla.redis.view.TreeSchema.Length.ANY;
import static dev.flotilla.redis.view.TreeSchema.Length.NONE;
import static dev.flotilla.redis.view.TreeSchema.Length.atLeast;
import static dev.flotilla.redis.view.TreeSchema.Length.exactly;

import dev.flotilla.common.operation.ValueTypes;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.redis.view.TreeSchema.Length;
import dev.flotilla.redis.view.TreeSchema.Order;
import java.util.List;

/**
 * The Redis data types. Each constant fully describes its type: the stored type code, the blocked
 * commands that a write wakes, the kind of elements in an export, the size of the metadata header,
 * and the B+trees (each with its order and its allowed key and value lengths in bytes). Storage,
 * blocking and export are driven by this description, so only the code for a specific collection
 * type refers to its constant.
 */
public enum KeyType {
  STRING(ValueType.VALUE_TYPE_STRING, WaiterKind.NOBODY, Elements.VALUES, 0),
  HASH(
      ValueType.VALUE_TYPE_HASH,
      WaiterKind.NOBODY,
      Elements.FIELDS,
      0,
      new TreeSchema(Order.HASH, ANY, ANY)),
  LIST(
      ValueType.VALUE_TYPE_LIST,
      WaiterKind.CONSUMERS,
      Elements.VALUES,
      0,
      new TreeSchema(Order.POSITION, NONE, ANY)),
  SET(
      ValueType.VALUE_TYPE_SET,
      WaiterKind.NOBODY,
      Elements.VALUES,
      0,
      new TreeSchema(Order.HASH, ANY, NONE)),
  ZSET(
      ValueType.VALUE_TYPE_ZSET,
      WaiterKind.CONSUMERS,
      Elements.SCORED,
      0,
      new TreeSchema(Order.HASH, ANY, exactly(Double.BYTES)),
      // The members by score. A one-byte value distinguishes a score of -0.0 from 0.0.
      new TreeSchema(Order.KEY, atLeast(Double.BYTES), new Length(0, 1))),
  STREAM(
      ValueType.VALUE_TYPE_STREAM,
      WaiterKind.READERS,
      Elements.ENTRIES,
      5 * Long.BYTES,
      new TreeSchema(Order.KEY, exactly(2 * Long.BYTES), ANY)),
  /** A string in overflow pages. Its tree holds the chunks by number, and its header two sizes. */
  LARGE_STRING(
      ValueType.VALUE_TYPE_LARGE_STRING,
      WaiterKind.NOBODY,
      Elements.VALUES,
      2 * Integer.BYTES,
      new TreeSchema(Order.KEY, exactly(Integer.BYTES), ANY)),

  /** A later release's type. Such a key can be listed, expired and replaced, but not read. */
  UNKNOWN(ValueType.UNRECOGNIZED, WaiterKind.NOBODY, Elements.VALUES, 0);

  /** The kind of blocked commands that a write to the type wakes. */
  public enum WaiterKind {
    NOBODY,
    /** Commands that remove what they find, such as BLPOP, and are therefore woken in order. */
    CONSUMERS,
    /** Commands that remove nothing, such as XREAD, and are therefore all woken. */
    READERS
  }

  /** The kind of elements that an export file lists for the type. */
  public enum Elements {
    VALUES,
    FIELDS,
    SCORED,
    ENTRIES
  }

  private static final List<KeyType> ALL = List.of(values());

  /**
   * A stream's auxiliary trees: consumer groups, consumers, consumer names, pending entries by ID,
   * pending entries by consumer, and destroyed groups whose data has yet to be removed.
   */
  private static final List<TreeSchema> CONSUMER_GROUP_TREES =
      List.of(
          new TreeSchema(Order.KEY, ANY, exactly(29)),
          new TreeSchema(Order.KEY, atLeast(5), exactly(21)),
          new TreeSchema(Order.KEY, exactly(10), ANY),
          new TreeSchema(Order.KEY, exactly(21), new Length(14, 21)),
          new TreeSchema(Order.KEY, exactly(26), NONE),
          new TreeSchema(Order.KEY, exactly(5), NONE));

  /** A hash's auxiliary trees: the expiring fields by name, and their names by expiration time. */
  private static final List<TreeSchema> FIELD_EXPIRY_TREES =
      List.of(
          new TreeSchema(Order.HASH, ANY, atLeast(Long.BYTES)),
          new TreeSchema(Order.KEY, atLeast(Long.BYTES), NONE));

  private final ValueType storedType;
  private final String redisName;
  private final WaiterKind waiterKind;
  private final Elements elements;
  private final int headerBytes;

  @SuppressWarnings("ImmutableEnumChecker") // List.of returns an immutable list
  private final List<TreeSchema> trees;

  KeyType(
      ValueType storedType,
      WaiterKind waiterKind,
      Elements elements,
      int headerBytes,
      TreeSchema... trees) {
    this.storedType = storedType;
    this.redisName = ValueTypes.name(storedType);
    this.waiterKind = waiterKind;
    this.elements = elements;
    this.headerBytes = headerBytes;
    this.trees = List.of(trees);
  }

  public static KeyType of(ValueType storedType) {
    for (KeyType type : ALL) {
      if (type.storedType == storedType) {
        return type;
      }
    }
    return UNKNOWN;
  }

  /** Returns the types that have elements. */
  public static List<KeyType> collections() {
    return ALL.stream().filter(type -> !type.trees.isEmpty() && !type.isString()).toList();
  }

  /** Returns this type, or throws a {@link CommandError} if it is {@link #UNKNOWN}. */
  public KeyType requireKnown() {
    if (this == UNKNOWN) {
      throw new CommandError("ERR the key has a type that only a later release knows");
    }
    return this;
  }

  public ValueType storedType() {
    return storedType;
  }

  /** Returns the name that the TYPE command reports. */
  public String redisName() {
    return forClients().redisName;
  }

  /** Returns the type as clients and exports see it, to which both kinds of string are the same. */
  public KeyType forClients() {
    return this == LARGE_STRING ? STRING : this;
  }

  public boolean isString() {
    return forClients() == STRING;
  }

  public boolean mayHaveExpiringFields() {
    return this == HASH;
  }

  /** Returns whether WATCH ignores some writes of such a key, and so compares a fingerprint. */
  public boolean hasFingerprint() {
    return this == STREAM;
  }

  public WaiterKind waiterKind() {
    return waiterKind;
  }

  public Elements elements() {
    return elements;
  }

  public int headerBytes() {
    return headerBytes;
  }

  /** Returns whether the type stores metadata, so that an empty collection keeps its key. */
  public boolean hasHeader() {
    return headerBytes > 0;
  }

  /** Returns whether the first tree is ordered by hash, so that insertions are scattered. */
  public boolean isHashOrdered() {
    return !trees.isEmpty() && trees.getFirst().order() == Order.HASH;
  }

  /** Returns the main trees, in stored order. The first has all elements that do not expire. */
  public List<TreeSchema> trees() {
    return trees;
  }

  /**
   * Returns the auxiliary trees, which are stored after the {@link #trees} unless all are empty.
   */
  public List<TreeSchema> auxiliaryTrees() {
    return switch (this) {
      case STREAM -> CONSUMER_GROUP_TREES;
      case HASH -> FIELD_EXPIRY_TREES;
      default -> List.of();
    };
  }

  /** Returns the schema at an index into the main trees followed by the auxiliary trees. */
  public TreeSchema tree(int index) {
    return index < trees.size() ? trees.get(index) : auxiliaryTrees().get(index - trees.size());
  }
}
