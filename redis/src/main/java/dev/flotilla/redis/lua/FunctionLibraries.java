package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.redis.lua.FunctionCatalog.Library;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.resp.RedisRelease;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.NeedsMoreTime;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Compiles and stores libraries of functions, for the port and for imports and exports. Its methods
 * throw {@link NotReadYet} while a page is missing, and are then called again.
 */
public final class FunctionLibraries {
  private static final long CACHE_BYTES = 16 << 20;

  // A method reference would load the classes of Lua into a balancer that never needs them.
  private final ScriptCache<LuaLibrary> cache =
      new ScriptCache<>(CACHE_BYTES, library -> library.bytes());

  /**
   * The sources of all libraries, by their names.
   *
   * @param key the view's name for {@link RedisKeys#FUNCTIONS}
   */
  public static List<ByteString> sources(KeyView view, ByteString key) {
    return FunctionCatalog.open(view, key).libraries().values().stream()
        .map(Library::source)
        .toList();
  }

  /** Whether a library has the name that this text gives. */
  public static boolean hasNamesake(KeyView view, ByteString key, ByteString text) {
    return FunctionCatalog.open(view, key).source(LibrarySource.of(text).name()) != null;
  }

  /**
   * Does what FUNCTION LOAD REPLACE does, and returns the library's name. It needs level 6.
   *
   * @param key the view's name for {@link RedisKeys#FUNCTIONS}
   * @throws CommandError if the library is wrong, or does not fit with the others
   */
  public String replace(KeyView view, ByteString key, ByteString text) {
    LibrarySource source = LibrarySource.of(text);
    store(
        FunctionCatalog.open(view, key),
        List.of(source),
        false,
        RedisRelease.atLevel(Levels.NEWEST));
    return source.name();
  }

  /**
   * Adds libraries in place of any with their names.
   *
   * @param sources with different names
   * @param brief whether it must throw {@link NeedsMoreTime} instead of computing for long
   */
  void store(
      FunctionCatalog catalog,
      Collection<LibrarySource> sources,
      boolean brief,
      RedisRelease release) {
    Map<String, Library> kept = catalog.libraries();
    for (LibrarySource source : sources) {
      Library old = kept.remove(source.name());
      if (old != null) {
        catalog.remove(old);
      }
    }
    FunctionCatalog.requireRoom(kept.size() + sources.size(), 0);
    if (brief && sources.size() > 1) {
      throw NeedsMoreTime.INSTANCE;
    }
    for (LibrarySource source : sources) {
      catalog.add(
          new Library(
              source.name(), source.text(), compiled(source.text()).functions(brief, release)));
    }
    catalog.save();
  }

  /** The library of a function. Its source is read only if this balancer has not compiled it. */
  LuaLibrary of(FunctionCatalog catalog, FunctionCatalog.Entry function) {
    LuaLibrary library = cache.get(function.sha());
    if (library != null) {
      return library;
    }
    ByteString source = catalog.source(function.library());
    if (source == null) {
      throw CommandError.unreadable();
    }
    return compiled(source);
  }

  private LuaLibrary compiled(ByteString source) {
    String sha = ScriptText.sha1(source);
    LuaLibrary library = cache.get(sha);
    if (library == null || !library.source().equals(source)) {
      library = LuaLibrary.compile(source);
      cache.put(sha, library);
    }
    return library;
  }
}
