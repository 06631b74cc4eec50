package dev.flotilla.redis.lua.vm;

import static dev.flotilla.redis.lua.vm.LuaValues.NIL;
import static dev.flotilla.redis.lua.vm.LuaValues.NONE;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A Lua table, made of an array part and a hash part. All accesses are raw: they ignore metatables.
 * Work and memory are charged to the script's {@link LuaBudget}.
 *
 * <p>The array part grows by Lua 5.1's rule, because the length of a table with holes depends on
 * its size. The hash part keeps its keys in insertion order.
 */
public final class LuaTable extends LuaObject {
  /** The estimated size of a reference plus the boxed number that it may point to. */
  static final int SLOT_BYTES = 28;

  private static final int BASE_BYTES = 112;
  private static final int LINK_BYTES = 8;
  private static final int[] NO_LINKS = {};

  /** The budget to charge, or null if the table is frozen, and so may be shared by threads. */
  private @Nullable LuaBudget budget;

  private @Nullable LuaTable metatable;
  private Object[] array = NONE;

  // A removed entry keeps its key with the value nil, so that a traversal can continue from it.
  private Object[] keys = NONE;
  private Object[] values = NONE;
  private int entries;

  /**
   * The hash chains: the first entry of each bucket, followed by the successor of each entry.
   * Indexes are 1-based, and 0 ends a chain.
   */
  private int[] links = NO_LINKS;

  public LuaTable(LuaBudget budget) {
    super(budget, BASE_BYTES);
    this.budget = budget;
  }

  public LuaTable(LuaBudget budget, int arraySize, int hashSize) {
    this(budget);
    resize(arraySize, hashSize);
  }

  /**
   * Returns a frozen copy of this frozen table, with new values for some of its existing keys. The
   * value of {@code selfKey}, such as {@code _G}, becomes the copy itself.
   */
  public LuaTable copyWith(LuaBudget owner, String selfKey, Object... keysAndValues) {
    LuaTable copy = new LuaTable(owner).freeze();
    copy.metatable = metatable;
    copy.array = array;
    copy.keys = keys;
    copy.links = links;
    copy.entries = entries;
    copy.values = values.clone();
    copy.values[find(selfKey)] = copy;
    for (int i = 0; i < keysAndValues.length; i += 2) {
      copy.values[find(keysAndValues[i])] = keysAndValues[i + 1];
    }
    return copy;
  }

  public LuaTable freeze() {
    budget = null;
    return this;
  }

  public boolean isFrozen() {
    return budget == null;
  }

  public @Nullable LuaTable metatable() {
    return metatable;
  }

  public void metatable(@Nullable LuaTable table) {
    requireWritable();
    metatable = table;
  }

  public Object get(int index) {
    return index > 0 && index <= array.length
        ? toLuaValue(array[index - 1])
        : lookUp((double) index);
  }

  public Object get(Object key) {
    int index = arrayIndex(key);
    return index > 0 && index <= array.length ? toLuaValue(array[index - 1]) : lookUp(key);
  }

  public void set(int index, Object value) {
    if (index > 0 && index <= array.length) {
      requireWritable();
      array[index - 1] = value;
    } else {
      set((Object) (double) index, value);
    }
  }

  /** Stores a value. The key must be neither nil nor NaN. */
  public void set(Object key, Object value) {
    requireWritable();
    int index = arrayIndex(key);
    if (index > 0 && index <= array.length) {
      array[index - 1] = value;
      return;
    }
    int entry = find(key);
    if (entry >= 0) {
      values[entry] = value;
    } else if (value != NIL) {
      if (entries == keys.length) {
        rehash(index);
      }
      insert(key, value);
    }
  }

  /** Returns Lua's {@code #}: the index of a non-nil value that is followed by nil, or 0. */
  public int length() {
    int present = 0;
    int absent = array.length;
    if (absent == 0 || array[absent - 1] != NIL) {
      if (entries == 0) {
        return absent;
      }
      present = absent++;
      while (get(absent) != NIL) {
        present = absent;
        if (absent > Integer.MAX_VALUE / 2) {
          return lengthByLinearScan();
        }
        absent *= 2;
      }
    }
    while (absent - present > 1) {
      int middle = (present + absent) >>> 1;
      if (get(middle) == NIL) {
        absent = middle;
      } else {
        present = middle;
      }
    }
    return present;
  }

  /**
   * Returns the first traversal position at or after {@code position} that has a value, or -1 if
   * there is none. Positions start at 0, and cover the array part and then the hash part.
   */
  public int nextPosition(int position) {
    int end = array.length + entries;
    int at = position;
    while (at < end && storedAt(at) == NIL) {
      at++;
    }
    charge(1 + (at - position) / 8);
    return at < end ? at : -1;
  }

  /** Returns the traversal position of a key, or -1 if the table has no entry for it. */
  public int positionOf(Object key) {
    int index = arrayIndex(key);
    if (index > 0 && index <= array.length) {
      return index - 1;
    }
    int entry = find(key);
    return entry < 0 ? -1 : array.length + entry;
  }

  public Object keyAt(int position) {
    return position < array.length ? (Object) (position + 1.0) : keys[position - array.length];
  }

  public Object valueAt(int position) {
    return toLuaValue(storedAt(position));
  }

  /**
   * Converts a stored value to a Lua value. A {@link ByteString} (a script argument that is copied
   * lazily) becomes a new string each time it is read.
   */
  private Object toLuaValue(Object stored) {
    if (stored instanceof ByteString bytes) {
      requireWritable().allocateString(bytes.size());
      return bytes.toString(StandardCharsets.ISO_8859_1);
    }
    return stored;
  }

  private Object storedAt(int position) {
    return position < array.length ? array[position] : values[position - array.length];
  }

  /** Grows the array part to at least the given size, for the items of a table constructor. */
  void reserve(int arraySize) {
    if (arraySize > array.length) {
      resize(arraySize, keys.length);
    }
  }

  private Object lookUp(Object key) {
    int entry = find(key);
    return entry < 0 ? NIL : toLuaValue(values[entry]);
  }

  private int find(Object key) {
    if (entries == 0) {
      return -1;
    }
    // Long or colliding keys cost extra steps, so that slow lookups cannot evade the limit.
    int cost = key instanceof String text ? text.length() / 64 : 0;
    int probes = 0;
    for (int at = links[bucket(key)]; at != 0; at = links[keys.length + at - 1]) {
      if (cost > 0 || ++probes > 4) {
        charge(cost + 1);
      }
      if (LuaValues.rawEquals(key, keys[at - 1])) {
        return at - 1;
      }
    }
    return -1;
  }

  private int bucket(Object key) {
    int hash =
        switch (key) {
          case String text -> text.hashCode();
          case Double number -> Double.hashCode(number + 0.0); // -0 and 0 are the same key.
          case LuaObject object -> object.id;
          default -> LuaValues.isTrue(key) ? 1 : 0;
        };
    return (int) (Integer.toUnsignedLong(hash * 0x9e3779b9) * keys.length >>> 32);
  }

  private void insert(Object key, Object value) {
    int index = arrayIndex(key);
    if (index > 0 && index <= array.length) {
      array[index - 1] = value;
      return;
    }
    int bucket = bucket(key);
    keys[entries] = key;
    values[entries] = value;
    links[keys.length + entries] = links[bucket];
    links[bucket] = ++entries;
  }

  /**
   * Resizes the table to fit a new key. Unless dropping removed entries frees enough space, the
   * array part's size becomes the largest power of two at which it is more than half full.
   */
  private void rehash(int newIndex) {
    int hashKeys = 1;
    for (int i = 0; i < entries; i++) {
      hashKeys += values[i] == NIL ? 0 : 1;
    }
    if (hashKeys <= entries) {
      resize(array.length, hashKeys + hashKeys / 2);
      return;
    }
    int[] countsByLog2 = new int[33];
    int total = hashKeys;
    countsByLog2[ceilLog2(newIndex)]++;
    for (int i = 0; i < entries; i++) {
      countsByLog2[ceilLog2(arrayIndex(keys[i]))]++;
    }
    charge(4 + array.length / 4);
    for (int i = 0; i < array.length; i++) {
      if (array[i] != NIL) {
        countsByLog2[ceilLog2(i + 1)]++;
        total++;
      }
    }
    int size = 0;
    int inArray = 0;
    for (int bits = 0, sum = 0; (1 << bits) / 2 < total; bits++) {
      sum += countsByLog2[bits];
      if (sum > (1 << bits) / 2) {
        size = 1 << bits;
        inArray = sum;
      }
    }
    resize(size, total - inArray);
  }

  private void resize(int arraySize, int hashSize) {
    int capacity = hashSize <= 1 ? hashSize : Integer.highestOneBit(hashSize - 1) * 2;
    requireWritable()
        .allocate(
            (long) (arraySize - array.length) * SLOT_BYTES
                + (long) (capacity - keys.length) * (2 * SLOT_BYTES + LINK_BYTES));
    charge(entries);
    Object[] oldArray = array;
    Object[] oldKeys = keys;
    Object[] oldValues = values;
    int oldEntries = entries;
    if (arraySize != oldArray.length) {
      array = Arrays.copyOf(oldArray, arraySize);
      Arrays.fill(array, Math.min(oldArray.length, arraySize), arraySize, NIL);
    }
    keys = capacity == 0 ? NONE : new Object[capacity];
    values = capacity == 0 ? NONE : new Object[capacity];
    links = capacity == 0 ? NO_LINKS : new int[2 * capacity];
    entries = 0;
    for (int i = arraySize; i < oldArray.length; i++) {
      if (oldArray[i] != NIL) {
        insert(i + 1.0, oldArray[i]);
      }
    }
    for (int i = 0; i < oldEntries; i++) {
      if (oldValues[i] != NIL) {
        insert(oldKeys[i], oldValues[i]);
      }
    }
  }

  private int lengthByLinearScan() {
    int count = 0;
    while (get(count + 1) != NIL) {
      charge(1);
      count++;
    }
    return count;
  }

  /** Returns the base-2 logarithm of the index, rounded up, or 32 if the index is not positive. */
  private static int ceilLog2(int index) {
    return index > 0 ? 32 - Integer.numberOfLeadingZeros(index - 1) : 32;
  }

  private static int arrayIndex(Object key) {
    return key instanceof Double number && number.intValue() == number ? number.intValue() : 0;
  }

  private void charge(int steps) {
    if (budget != null) {
      budget.chargeSteps(steps);
    }
  }

  private LuaBudget requireWritable() {
    if (budget == null) {
      throw new LuaError("Attempt to modify a readonly table");
    }
    return budget;
  }

  @Override
  String type() {
    return "table";
  }

  @Override
  void measure(LiveMemory memory) {
    memory.add(BASE_BYTES + (long) LINK_BYTES * keys.length);
    memory.mark(metatable);
    memory.markAll(array);
    memory.markAll(keys);
    memory.markAll(values);
  }
}
