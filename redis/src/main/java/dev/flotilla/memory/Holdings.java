package dev.flotilla.memory;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Everything that a connection, or one of its requests, holds: memory, places in queues, watches
 * and counts. Whatever is acquired is registered here, so that a protocol only has to close this
 * object, however its client leaves. Thread-safe.
 */
public final class Holdings implements AutoCloseable {
  // Guarded by this. Most requests hold nothing.
  private @Nullable List<AutoCloseable> resources;
  private boolean closed;

  /** Registers a resource and returns it. After {@link #close}, it is released at once. */
  public <T extends AutoCloseable> T add(T resource) {
    synchronized (this) {
      if (!closed) {
        if (resources == null) {
          resources = new ArrayList<>(4);
        }
        resources.add(resource);
        return resource;
      }
    }
    release(List.of(resource));
    return resource;
  }

  public void onClose(Runnable action) {
    this.<AutoCloseable>add(action::run);
  }

  /** Releases everything once, the newest first. */
  @Override
  public void close() {
    List<AutoCloseable> held;
    synchronized (this) {
      closed = true;
      held = resources;
      resources = null;
    }
    if (held != null) {
      release(held.reversed());
    }
  }

  /** Releases all resources, even if some throw. */
  private static void release(List<AutoCloseable> held) {
    Exception failure = null;
    for (AutoCloseable resource : held) {
      try {
        resource.close();
      } catch (Exception e) {
        failure = failure == null ? e : failure;
      }
    }
    if (failure != null) {
      throw new IllegalStateException("a resource could not be released", failure);
    }
  }
}
