package dev.flotilla.transfer.cluster;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.redis.dump.RemoteSteps;
import dev.flotilla.redis.lua.FunctionLibraries;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.transfer.CopyOutcome;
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

  /**
   * Stores a library, unless the cluster has the same one, or {@code keepsExisting} is set and it
   * has another with that name.
   */
  public CopyOutcome load(ByteString source, boolean keepsExisting) {
    return RemoteSteps.run(
        cluster,
        random,
        KEY,
        view -> {
          CopyOutcome outcome = outcomeOfLoading(view, source, keepsExisting);
          if (outcome == CopyOutcome.COPIED) {
            compiler.replace(view, KEY, source);
          }
          return outcome;
        });
  }

  /** Returns what {@link #load} would do. */
  CopyOutcome predict(ByteString source, boolean keepsExisting) {
    return RemoteSteps.run(
        cluster, random, KEY, view -> outcomeOfLoading(view, source, keepsExisting));
  }

  private static CopyOutcome outcomeOfLoading(
      KeyView view, ByteString source, boolean keepsExisting) {
    ByteString existing = FunctionLibraries.libraryNamedLike(view, KEY, source);
    if (source.equals(existing)) {
      return CopyOutcome.EQUAL;
    }
    return existing != null && keepsExisting ? CopyOutcome.KEPT : CopyOutcome.COPIED;
  }
}
