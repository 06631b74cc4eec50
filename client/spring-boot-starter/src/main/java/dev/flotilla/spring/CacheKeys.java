package dev.flotilla.spring;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.objenesis.SpringObjenesis;

/**
 * Converts Spring cache keys to strings that are the same in every JVM. A short string is used as
 * it is. Any other key becomes a hash of its types and contents, because {@code toString()} gives
 * {@code 1L} and {@code "1"} the same text, and Java serialization may give equal sets different
 * bytes.
 */
final class CacheKeys {
  private static final String HASH_PREFIX = "#";
  private static final int MAX_PLAIN_CHARS = 200;
  private static final int MAX_DEPTH = 50;
  private static final int MAX_OBJECTS = 100_000;
  private static final SpringObjenesis INSTANCES = new SpringObjenesis();

  /** The objects that are being hashed, outermost first. */
  private final List<Object> path = new ArrayList<>();

  private int objectCount;

  private static final class UnhashableKeyException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  private CacheKeys() {}

  /**
   * Returns the key's string form, or empty if the key is too large or contains an object that has
   * only identity semantics, which no other JVM could reproduce.
   */
  static Optional<String> encode(Object key) {
    if (key instanceof String text
        && text.length() <= MAX_PLAIN_CHARS
        && !text.startsWith(HASH_PREFIX)
        && StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
      return Optional.of(text);
    }
    try {
      return Optional.of(HASH_PREFIX + HexFormat.of().formatHex(new CacheKeys().hash(key)));
    } catch (UnhashableKeyException e) {
      return Optional.empty();
    }
  }

  @SuppressWarnings("ReferenceEquality") // Cycles are detected by identity.
  private byte[] hash(@Nullable Object value) {
    if (value == null) {
      return combine("null", List.of());
    }
    for (int i = 0; i < path.size(); i++) {
      if (path.get(i) == value) {
        return combine("cycle " + i, List.of());
      }
    }
    if (path.size() == MAX_DEPTH || ++objectCount > MAX_OBJECTS) {
      throw new UnhashableKeyException();
    }
    path.add(value);
    byte[] hash = hashContents(value);
    path.removeLast();
    return hash;
  }

  private byte[] hashContents(Object value) {
    Class<?> type = value.getClass();
    return switch (value) {
      case String text -> hashText("String", text);
      case byte[] bytes -> combine("byte[]", List.of(bytes));
      case Enum<?> constant -> hashText(constant.getDeclaringClass().getName(), constant.name());
      case Class<?> named -> hashText("Class", named.getName());
      case Path file -> hashText("Path", file.toString());
      case Charset charset -> hashText("Charset", charset.name());
      case Optional<?> optional -> combine("Optional", hashAll(optional.stream()));
      case Set<?> set -> combine("Set", hashUnordered(set));
      case Map<?, ?> map -> combine("Map", hashUnordered(map.entrySet()));
      case Map.Entry<?, ?> entry ->
          combine("Entry", hashAll(Stream.of(entry.getKey(), entry.getValue())));
      case List<?> list -> combine("List", hashAll(list.stream()));
      case Collection<?> other when isJdkClass(type) || !overrides(type, "equals", Object.class) ->
          combine(type.getName(), hashAll(other.stream()));
      case Object array when type.isArray() ->
          combine(
              type.getName(),
              hashAll(
                  IntStream.range(0, Array.getLength(array)).mapToObj(i -> Array.get(array, i))));
      case Object other when type.isHidden() || !isValueType(type) ->
          throw new UnhashableKeyException();
      case Serializable serializable when isJdkClass(type) -> hashSerialized(serializable);
      default -> combine(type.getName(), hashAll(fields(value).stream()));
    };
  }

  private List<byte[]> hashAll(Stream<?> values) {
    return values.map(this::hash).toList();
  }

  private List<byte[]> hashUnordered(Set<?> values) {
    return hashAll(values.stream()).stream().sorted(Arrays::compare).toList();
  }

  private static boolean isJdkClass(Class<?> type) {
    return type.getClassLoader() == null
        || ClassLoader.getPlatformClassLoader().equals(type.getClassLoader());
  }

  private static boolean isValueType(Class<?> type) {
    return overrides(type, "equals", Object.class) || overrides(type, "toString");
  }

  static boolean overrides(Class<?> type, String method, Class<?>... parameters) {
    try {
      return type.getMethod(method, parameters).getDeclaringClass() != Object.class;
    } catch (NoSuchMethodException e) {
      throw new IllegalArgumentException(method, e);
    }
  }

  /** Returns the contents of the fields that make up the value. */
  private static List<@Nullable Object> fields(Object value) {
    List<Field> fields = new ArrayList<>();
    for (Class<?> type = value.getClass(); type != null; type = type.getSuperclass()) {
      Arrays.stream(type.getDeclaredFields())
          .filter(field -> !Modifier.isStatic(field.getModifiers()))
          .sorted(Comparator.comparing(Field::getName))
          .forEach(fields::add);
    }
    // A JDK class without visible fields has state that reflection cannot reach.
    if ((fields.isEmpty() && isJdkClass(value.getClass()))
        || !fields.stream().allMatch(Field::trySetAccessible)) {
      throw new UnhashableKeyException();
    }
    try {
      List<Field> ignored = ignoredFields(value, fields);
      List<@Nullable Object> values = new ArrayList<>();
      for (Field field : fields) {
        if (!mayBeIgnored(field)) {
          values.add(field.get(value));
        } else if (!ignored.contains(field)) {
          values.add(Arrays.asList(field.getName(), field.get(value)));
        }
      }
      return values;
    } catch (IllegalAccessException e) {
      throw new UnhashableKeyException();
    }
  }

  /** A transient field or an inner class's enclosing instance is usually no part of a value. */
  private static boolean mayBeIgnored(Field field) {
    return Modifier.isTransient(field.getModifiers()) || field.getName().startsWith("this$");
  }

  /**
   * Returns the fields without which a copy still equals the value. Hashing them would give equal
   * keys different entries, of which an eviction would remove only one.
   */
  private static List<Field> ignoredFields(Object value, List<Field> fields)
      throws IllegalAccessException {
    List<Field> ignored = new ArrayList<>();
    for (Field candidate : fields) {
      if (mayBeIgnored(candidate)) {
        Object copy = INSTANCES.newInstance(value.getClass());
        for (Field field : fields) {
          if (!field.equals(candidate) && !ignored.contains(field)) {
            field.set(copy, field.get(value));
          }
        }
        if (isSame(copy, value)) {
          ignored.add(candidate);
        }
      }
    }
    return ignored;
  }

  private static boolean isSame(Object copy, Object value) {
    try {
      return overrides(value.getClass(), "equals", Object.class)
          ? copy.equals(value)
          : copy.toString().equals(value.toString());
    } catch (RuntimeException e) {
      return false; // The method needs a field that the copy lacks.
    }
  }

  /**
   * Hashes a value's serialized form. Used for JDK types such as numbers and dates, whose fields
   * are closed to reflection.
   */
  private static byte[] hashSerialized(Serializable value) {
    MessageDigest digest = sha256();
    try (ObjectOutputStream out =
        new ObjectOutputStream(new DigestOutputStream(OutputStream.nullOutputStream(), digest))) {
      out.writeObject(value);
    } catch (IOException e) {
      throw new UnhashableKeyException();
    }
    return digest.digest();
  }

  private static byte[] hashText(String type, String text) {
    ByteBuffer chars = ByteBuffer.allocate(2 * text.length());
    chars.asCharBuffer().put(text);
    return combine(type, List.of(chars.array()));
  }

  private static byte[] combine(String type, List<byte[]> parts) {
    MessageDigest digest = sha256();
    digest.update((type + "\n").getBytes(StandardCharsets.UTF_8));
    parts.forEach(digest::update);
    return digest.digest();
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
