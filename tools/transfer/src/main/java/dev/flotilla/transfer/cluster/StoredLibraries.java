package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.redis.dump.RemoteSteps;
import dev.flotilla.redis.lua.FunctionLibraries;
import dev.flotilla.redis.view.RedisKeys;
import java.security.SecureRandom;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and writes the Redis function libraries that a cluster stores under one internal key,
 * through {@link RemoteSteps}. Failures are thrown as {@link DumpException}.
 */
public final class StoredLibraries {
  public static final ByteString KEY = RedisKeys.ROOT.concat(RedisKeys.FUNCTIONS);

  private static final Pattern NAME = Pattern.compile("(?i)name=(\\w{1,100})");

  private final Function<KvRequest, KvAnswer> cluster;
  private final RandomGenerator random = new SecureRandom();
  private final FunctionLibraries compiler = new FunctionLibraries();

  public StoredLibraries(Function<KvRequest, KvAnswer> cluster) {
    this.cluster = cluster;
  }

  /** Returns a library's description for messages, even if its code is invalid. */
  public static String describe(ByteString code) {
    Matcher name = NAME.matcher(code.toStringUtf8());
    return "the library " + (name.find() ? name.group(1) : "without a name");
  }

  public List<ByteString> sources() {
    return RemoteSteps.run(cluster, random, KEY, view -> FunctionLibraries.sources(view, KEY));
  }

  /** Stores a library, or returns false if {@code keepsExisting} is set and its name exists. */
  public boolean load(ByteString source, boolean keepsExisting) {
    return RemoteSteps.run(
        cluster,
        random,
        KEY,
        view -> {
          if (keepsExisting && FunctionLibraries.containsLibrary(view, KEY, source)) {
            return false;
          }
          compiler.replace(view, KEY, source);
          return true;
        });
  }

  public boolean hasLibraryWithSameName(ByteString source) {
    return RemoteSteps.run(
        cluster, random, KEY, view -> FunctionLibraries.containsLibrary(view, KEY, source));
  }
}
