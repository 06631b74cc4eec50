package dev.flotilla.spring;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredValue;
import dev.flotilla.client.WriteResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.core.serializer.support.SerializationDelegate;
import org.springframework.session.MapSession;
import org.springframework.session.SessionRepository;

/**
 * A Spring Session repository that stores each HTTP session as one key with a TTL. Saves use
 * optimistic concurrency control, so concurrent requests that change different attributes do not
 * overwrite each other. A request that still holds a session cannot resurrect it after it was
 * deleted or its id was changed.
 */
public final class FlotillaSessionRepository implements SessionRepository<FlotillaSession> {
  private static final Log LOG = LogFactory.getLog(FlotillaSessionRepository.class);
  private static final int MAX_ATTEMPTS = 1_000;

  /** Ids come from cookies, so they could otherwise exceed the key size limit. */
  private static final int MAX_ID_CHARS = 200;

  private final FlotillaClient client;
  private final String prefix;
  private final Duration timeout;
  private final SerializationDelegate format;

  /**
   * Creates a repository.
   *
   * @param prefix the key prefix, to which the session id is appended
   * @param timeout the idle time after which a session expires, or a negative value for no expiry
   * @param format serializes and deserializes a {@link MapSession}
   */
  public FlotillaSessionRepository(
      FlotillaClient client, String prefix, Duration timeout, SerializationDelegate format) {
    this.client = client;
    this.prefix = prefix;
    this.timeout = timeout;
    this.format = format;
  }

  @Override
  public FlotillaSession createSession() {
    MapSession content = new MapSession();
    content.setMaxInactiveInterval(timeout);
    return new FlotillaSession(content);
  }

  @Override
  public void save(FlotillaSession session) {
    // The loop retries only if another request has saved the session concurrently.
    for (int i = 0; i < MAX_ATTEMPTS; i++) {
      if (!session.isChanged() || trySave(session)) {
        return;
      }
      String storedId = session.storedId();
      FlotillaSession newer = storedId == null ? null : findById(storedId);
      if (newer == null) {
        return;
      }
      session.rebaseOnto(newer);
    }
    throw new IllegalStateException("a session changes too often");
  }

  /**
   * Writes the session, or returns false on a conflict. The session's stored id is null before the
   * first save, and differs from its current id after an id change.
   */
  private boolean trySave(FlotillaSession session) {
    String storedId = session.storedId();
    Request.Put put = putRequest(session);
    Optional<WriteResult> written;
    if (session.getId().equals(storedId)) {
      written = client.execute(put.ifRevision(session.revision()));
    } else if (storedId == null
        // Delete the old id first, so that a failure between the two writes cannot leave it valid.
        || client
            .execute(Request.delete(prefix + storedId).ifRevision(session.revision()))
            .isPresent()) {
      written = Optional.of(client.execute(put));
    } else {
      written = Optional.empty();
    }
    written.ifPresent(result -> session.markSaved(result.revision()));
    return written.isPresent();
  }

  private Request.Put putRequest(FlotillaSession session) {
    try {
      Request.Put put =
          Request.put(prefix + session.getId(), format.serializeToByteArray(session.content()));
      Duration interval = session.getMaxInactiveInterval();
      return interval.isNegative() ? put : put.ttl(interval.plusMillis(1));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public @Nullable FlotillaSession findById(String id) {
    return id.length() > MAX_ID_CHARS
        ? null
        : client
            .get(prefix + id)
            .flatMap(this::deserialize)
            .filter(found -> !found.isExpired())
            .orElse(null);
  }

  /** Returns empty if that fails, as when another version of the application wrote the session. */
  private Optional<FlotillaSession> deserialize(StoredValue stored) {
    try {
      MapSession content = (MapSession) format.deserializeFromByteArray(stored.bytes());
      return Optional.of(new FlotillaSession(content, stored.revision()));
    } catch (IOException | RuntimeException | LinkageError e) {
      LOG.warn("A session cannot be read and counts as expired: " + e);
      return Optional.empty();
    }
  }

  @Override
  public void deleteById(String id) {
    if (id.length() <= MAX_ID_CHARS) {
      client.delete(prefix + id);
    }
  }
}
