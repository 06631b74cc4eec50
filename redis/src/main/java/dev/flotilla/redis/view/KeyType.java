package dev.flotilla.redis.view;

import static dev.flotilla.redis.view.TreeForm.Length.ANY;
import static dev.flotilla.redis.view.TreeForm.Length.NONE;
import static dev.flotilla.redis.view.TreeForm.Length.atLeast;
import static dev.flotilla.redis.view.TreeForm.Length.exactly;

import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.operation.ValueTypes;
import dev.flotilla.redis.view.TreeForm.Length;
import dev.flotilla.redis.view.TreeForm.Order;
import java.util.List;

/**
 * What a key holds. Each constant is the one description of its type: its stored number, whom a
 * write wakes, the elements of its export, the bytes of its header, and its trees. Storage, waiting
 * and export follow from it, so only a type's own family names a collection's constant.
 */
public enum KeyType {
  STRING(ValueType.VALUE_TYPE_STRING, Wakes.NOBODY, Elements.VALUES, 0),
  HASH(
      ValueType.VALUE_TYPE_HASH,
      Wakes.NOBODY,
      Elements.FIELDS,
      0,
      new TreeForm(Order.HASH, ANY, ANY)),
  LIST(
      ValueType.VALUE_TYPE_LIST,
      Wakes.TAKERS,
      Elements.VALUES,
      0,
      new TreeForm(Order.POSITION, NONE, ANY)),
  SET(
      ValueType.VALUE_TYPE_SET,
      Wakes.NOBODY,
      Elements.VALUES,
      0,
      new TreeForm(Order.HASH, ANY, NONE)),
  ZSET(
      ValueType.VALUE_TYPE_ZSET,
      Wakes.TAKERS,
      Elements.SCORED,
      0,
      new TreeForm(Order.HASH, ANY, exactly(Double.BYTES)),
      new TreeForm(Order.KEY, atLeast(Double.BYTES), new Length(0, 1))),
  STREAM(
      ValueType.VALUE_TYPE_STREAM,
      Wakes.READERS,
      Elements.ENTRIES,
      5 * Long.BYTES,
      new TreeForm(Order.KEY, exactly(2 * Long.BYTES), ANY)),

  /** A later release's. The key is listed, expires and can be replaced, but it cannot be read. */
  UNKNOWN(ValueType.UNRECOGNIZED, Wakes.NOBODY, Elements.VALUES, 0);

  /** The blocked commands that a write concerns. */
  public enum Wakes {
    NOBODY,
    /** They remove what they find, so they take turns. */
    TAKERS,
    /** They take nothing away, so all run. */
    READERS
  }

  /** What an export has. */
  public enum Elements {
    VALUES,
    FIELDS,
    SCORED,
    ENTRIES
  }

  private static final List<KeyType> ALL = List.of(values());

  /** Groups, consumers, their names, pending entries, their owners, and destroyed groups. */
  private static final List<TreeForm> OF_GROUPS =
      List.of(
          new TreeForm(Order.KEY, ANY, exactly(29)),
          new TreeForm(Order.KEY, atLeast(5), exactly(21)),
          new TreeForm(Order.KEY, exactly(10), ANY),
          new TreeForm(Order.KEY, exactly(21), new Length(14, 21)),
          new TreeForm(Order.KEY, exactly(26), NONE),
          new TreeForm(Order.KEY, exactly(5), NONE));

  /** A hash's fields with a deadline, and their names in the order of the deadlines. */
  private static final List<TreeForm> OF_DEADLINES =
      List.of(
          new TreeForm(Order.HASH, ANY, atLeast(Long.BYTES)),
          new TreeForm(Order.KEY, atLeast(Long.BYTES), NONE));

  private final ValueType stored;
  private final String redisName;
  private final Wakes wakes;
  private final Elements elements;
  private final int headerBytes;

  @SuppressWarnings("ImmutableEnumChecker") // List.of makes it.
  private final List<TreeForm> trees;

  KeyType(ValueType stored, Wakes wakes, Elements elements, int headerBytes, TreeForm... trees) {
    this.stored = stored;
    this.redisName = ValueTypes.name(stored);
    this.wakes = wakes;
    this.elements = elements;
    this.headerBytes = headerBytes;
    this.trees = List.of(trees);
  }

  public static KeyType of(ValueType stored) {
    for (KeyType type : ALL) {
      if (type.stored == stored) {
        return type;
      }
    }
    return UNKNOWN;
  }

  /** The types that are stored as trees. */
  public static List<KeyType> collections() {
    return ALL.stream().filter(type -> !type.trees.isEmpty()).toList();
  }

  /**
   * This type, for a command whose answer depends on it.
   *
   * @throws CommandError if it is {@link #UNKNOWN}
   */
  public KeyType known() {
    if (this == UNKNOWN) {
      throw new CommandError("ERR the key has a type that only a later release knows");
    }
    return this;
  }

  public ValueType stored() {
    return stored;
  }

  /** As TYPE answers it. */
  public String redisName() {
    return redisName;
  }

  public Wakes wakes() {
    return wakes;
  }

  public Elements elements() {
    return elements;
  }

  public int headerBytes() {
    return headerBytes;
  }

  /** Whether it remembers something beyond its elements, so that its key stays without any. */
  public boolean hasHeader() {
    return headerBytes > 0;
  }

  /** Whether its elements lie all over a tree, in whatever order they come. */
  public boolean isByHash() {
    return !trees.isEmpty() && trees.getFirst().order() == Order.HASH;
  }

  /** In the order in which a root has them. The first has every element without a deadline. */
  public List<TreeForm> trees() {
    return trees;
  }

  /** The optional trees, which a root stores after {@link #trees} unless all of them are empty. */
  public List<TreeForm> furtherTrees() {
    return switch (this) {
      case STREAM -> OF_GROUPS;
      case HASH -> OF_DEADLINES;
      default -> List.of();
    };
  }

  /**
   * @param slot counts the trees, and then the further trees
   */
  public TreeForm tree(int slot) {
    return slot < trees.size() ? trees.get(slot) : furtherTrees().get(slot - trees.size());
  }
}
