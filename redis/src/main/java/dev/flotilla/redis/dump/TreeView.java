package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.KeyView;
import org.jspecify.annotations.Nullable;

/**
 * A base class for a {@link KeyView} that gives access to one collection's B+trees outside a
 * command. The trees always read a page by its number and stamp. The methods that they never call,
 * such as reads by number alone, throw {@link UnsupportedOperationException}.
 */
abstract class TreeView implements KeyView {
  @Override
  public final @Nullable ByteString part(ByteString key, long number) {
    throw unsupported();
  }

  @Override
  public final void prefetchPart(ByteString key, long number) {
    throw unsupported();
  }

  @Override
  public final void expire(ByteString key, long expiresAtMillis) {
    throw unsupported();
  }

  @Override
  public final boolean delete(ByteString key) {
    throw unsupported();
  }

  @Override
  public final long now() {
    throw unsupported();
  }

  private static UnsupportedOperationException unsupported() {
    return new UnsupportedOperationException("a tree that is read or filled does not need this");
  }
}
