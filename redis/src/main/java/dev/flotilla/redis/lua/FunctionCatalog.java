package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.lua.library.FunctionRegistry;
import dev.flotilla.redis.lua.library.FunctionRegistry.Declaration;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.tree.HashField;
import dev.flotilla.redis.tree.TreeHash;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.NotReadYet;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One command's view of the stored Redis function libraries. All libraries are stored in a single
 * hash without an expiry, so changes are serialized, a call never sees a partial change, and any
 * tool that copies keys also copies the libraries. The hash has these fields:
 *
 * <pre>
 * library/NAME    the source
 * function/NAME   SHA-OF-SOURCE LIBRARY NAME FLAG,FLAG[ DESCRIPTION]; the field is in lower case
 * </pre>
 */
final class FunctionCatalog {
  private static final int MAX_LIBRARIES = 1024;

  /** The maximum total size of the libraries, so that one FUNCTION RESTORE can write them all. */
  static final int MAX_BYTES = 2 << 20;

  private static final String LIBRARY_PREFIX = "library/";
  private static final String FUNCTION_PREFIX = "function/";

  /** A function's declaration, with the name and the source hash of its library. */
  record Entry(String sha, String library, Declaration declaration) {
    ByteString encode() {
      String description = declaration.description();
      return ScriptText.bytes(
          String.join(" ", sha, library, declaration.name(), String.join(",", declaration.flags()))
              + (description == null ? "" : " " + description));
    }

    static Entry decode(ByteString value) {
      String[] tokens = ScriptText.of(value).split(" ", 5);
      if (tokens.length < 4) {
        throw CommandError.unreadableData();
      }
      List<String> flags = tokens[3].isEmpty() ? List.of() : List.of(tokens[3].split(",", -1));
      if (!FunctionRegistry.FLAGS.containsAll(flags)) {
        throw CommandError.unreadableData();
      }
      return new Entry(
          tokens[0],
          tokens[1],
          new Declaration(tokens[2], flags, tokens.length > 4 ? tokens[4] : null));
    }
  }

  record Library(String name, ByteString source, List<Declaration> functions) {}

  private final TreeHash hash;

  private FunctionCatalog(TreeHash hash) {
    this.hash = hash;
  }

  static FunctionCatalog open(CommandContext context) {
    return open(context.internalKeys(), RedisKeys.FUNCTIONS);
  }

  static FunctionCatalog open(KeyView view, ByteString key) {
    return new FunctionCatalog(TreeHash.open(view, key));
  }

  /** Returns the function with this name, ignoring case, or null if there is none. */
  @Nullable Entry function(String name) {
    ByteString value = hash.get(functionField(name));
    requireLoaded();
    return value == null ? null : Entry.decode(value);
  }

  @Nullable ByteString source(String library) {
    ByteString source = hash.get(libraryField(library));
    requireLoaded();
    return source;
  }

  /**
   * Returns all libraries and their functions, both sorted by name. This loads the whole hash, and
   * thus everything that a subsequent change needs.
   */
  NavigableMap<String, Library> libraries() {
    List<HashField> fields = hash.all();
    requireLoaded();
    NavigableMap<String, Library> libraries = new TreeMap<>();
    List<Entry> functions = new ArrayList<>();
    for (HashField field : fields) {
      String name = ScriptText.of(field.name());
      if (name.startsWith(LIBRARY_PREFIX)) {
        String library = name.substring(LIBRARY_PREFIX.length());
        libraries.put(library, new Library(library, field.value(), new ArrayList<>()));
      } else if (name.startsWith(FUNCTION_PREFIX)) {
        functions.add(Entry.decode(field.value()));
      } else {
        throw CommandError.unreadableData();
      }
    }
    functions.sort(Comparator.comparing(function -> function.declaration.name()));
    for (Entry function : functions) {
      Library library = libraries.get(function.library);
      if (library == null) {
        throw CommandError.unreadableData();
      }
      library.functions.add(function.declaration);
    }
    return libraries;
  }

  void remove(Library library) {
    hash.remove(libraryField(library.name));
    library.functions.forEach(function -> hash.remove(functionField(function.name())));
  }

  /**
   * Adds a library. Throws a {@link CommandError} if another library defines one of its functions,
   * or the size limit is exceeded.
   */
  void add(Library library) {
    put(libraryField(library.name), library.source);
    String sha = ScriptText.sha1(library.source);
    for (Declaration function : library.functions) {
      if (!put(functionField(function.name()), new Entry(sha, library.name, function).encode())) {
        throw Errors.quoting("ERR Function ", ScriptText.bytes(function.name()), " already exists");
      }
    }
  }

  private boolean put(ByteString field, ByteString value) {
    boolean isNew = hash.put(field, value);
    requireLoaded();
    checkLimits(0, hash.bytes());
    return isNew;
  }

  static void checkLimits(int libraries, long bytes) {
    if (bytes > MAX_BYTES) {
      throw new CommandError(
          "ERR all libraries together may have at most " + (MAX_BYTES >> 20) + " MiB");
    }
    if (libraries > MAX_LIBRARIES) {
      throw new CommandError("ERR there may be at most " + MAX_LIBRARIES + " libraries");
    }
  }

  void save() {
    hash.save();
  }

  /** Aborts this run of the command if a page of the hash is missing. */
  private void requireLoaded() {
    if (hash.hasMissingPages()) {
      throw NotReadYet.INSTANCE;
    }
  }

  private static ByteString libraryField(String name) {
    return ScriptText.bytes(LIBRARY_PREFIX + name);
  }

  private static ByteString functionField(String name) {
    return ScriptText.bytes(FUNCTION_PREFIX + name.toLowerCase(Locale.ROOT));
  }
}
