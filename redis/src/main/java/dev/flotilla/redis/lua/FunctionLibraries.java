package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.redis.lua.FunctionCatalog.Library;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.NeedsMoreTime;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Compiles and stores Redis function libraries in the {@link FunctionCatalog}, for the FUNCTION
 * commands and for imports and exports. The methods throw {@link NotReadYet} if a page of the
 * catalog is not loaded, and must be called again once it is.
 */
public final class FunctionLibraries {
  private final ScriptCache<LuaLibrary> cache;

  /** Creates an instance outside a balancer, with a small cache. */
  public FunctionLibraries() {
    this(new MemoryPool(MemoryPlan.SMALLEST), Runnable::run);
  }

  FunctionLibraries(MemoryPool memory, Executor loop) {
    // A method reference would load the Lua classes even in a balancer that never needs them.
    cache = new ScriptCache<>(memory, loop, library -> library.bytes());
  }

  /**
   * Returns the sources of all libraries, sorted by library name.
   *
   * @param key the catalog's key: {@link RedisKeys#FUNCTIONS}, preceded by {@link RedisKeys#ROOT}
   *     unless {@code view} itself adds that prefix to all keys
   */
  public static List<ByteString> sources(KeyView view, ByteString key) {
    return FunctionCatalog.open(view, key).libraries().values().stream()
        .map(Library::source)
        .toList();
  }

  /** Returns the source of the library with the name that the text declares, or null. */
  public static @Nullable ByteString libraryNamedLike(
      KeyView view, ByteString key, ByteString text) {
    return FunctionCatalog.open(view, key).source(LibrarySource.of(text).name());
  }

  /**
   * Stores a library as FUNCTION LOAD REPLACE does, and returns its name.
   *
   * @param key the catalog's key, as for {@link #sources}
   * @throws CommandError if the library is invalid, conflicts with another, or exceeds the limits
   */
  public String replace(KeyView view, ByteString key, ByteString text) {
    LibrarySource source = LibrarySource.of(text);
    store(
        FunctionCatalog.open(view, key),
        List.of(source),
        /* isOnShortTaskThread= */ false,
        (_, _) -> {});
    return source.name();
  }

  /**
   * Adds libraries with distinct names, replacing existing ones of those names. With {@code
   * isOnShortTaskThread}, a long computation throws {@link NeedsMoreTime}.
   */
  void store(
      FunctionCatalog catalog,
      Collection<LibrarySource> sources,
      boolean isOnShortTaskThread,
      BiConsumer<Integer, String> log) {
    Map<String, Library> kept = catalog.libraries();
    for (LibrarySource source : sources) {
      Library old = kept.remove(source.name());
      if (old != null) {
        catalog.remove(old);
      }
    }
    FunctionCatalog.checkLimits(kept.size() + sources.size(), 0);
    if (isOnShortTaskThread && sources.size() > 1) {
      throw NeedsMoreTime.INSTANCE;
    }
    for (LibrarySource source : sources) {
      catalog.add(
          new Library(
              source.name(),
              source.text(),
              getOrCompile(source.text()).functions(isOnShortTaskThread, log)));
    }
    catalog.save();
  }

  /** Returns a function's compiled library. The source is read only if that is not cached. */
  LuaLibrary libraryOf(FunctionCatalog catalog, FunctionCatalog.Entry function) {
    LuaLibrary library = cache.get(function.sha());
    if (library != null) {
      return library;
    }
    ByteString source = catalog.source(function.library());
    if (source == null) {
      throw CommandError.unreadableData();
    }
    return getOrCompile(source);
  }

  private LuaLibrary getOrCompile(ByteString source) {
    String sha = ScriptText.sha1(source);
    LuaLibrary library = cache.get(sha);
    if (library == null || !library.source().equals(source)) {
      library = LuaLibrary.compile(source);
      cache.put(sha, library);
    }
    return library;
  }
}
