package dev.flotilla.spring;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredValue;
import dev.flotilla.client.TxnResult;
import dev.flotilla.spring.FlotillaSession.Stored;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.core.serializer.support.SerializationDelegate;
import org.springframework.session.MapSession;
import org.springframework.session.SessionRepository;

/**
 * A Spring Session repository. Each HTTP session has a key for its content, and a small one for its
 * last access, which decides when it ends. So a request that only reads writes next to nothing.
 *
 * <p>Saves use optimistic concurrency control, so concurrent requests that change different
 * attributes do not overwrite each other. A request that still holds a session cannot resurrect it
 * after it was deleted or its id was changed.
 */
public final class FlotillaSessionRepository implements SessionRepository<FlotillaSession> {
  private static final Log LOG = LogFactory.getLog(FlotillaSessionRepository.class);
  private static final int MAX_ATTEMPTS = 1_000;

  /** The content outlives its session by this part of the timeout, and is rewritten as often. */
  private static final int REWRITES_PER_TIMEOUT = 30;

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
    return new FlotillaSession(content, null);
  }

  @Override
  public void save(FlotillaSession session) {
    // The loop retries only if another request has saved the session concurrently.
    for (int i = 0; i < MAX_ATTEMPTS; i++) {
      if (!session.isChanged() || trySave(session)) {
        return;
      }
      Stored stored = session.stored();
      FlotillaSession newer = stored == null ? null : findById(stored.id());
      if (newer == null) {
        return;
      }
      session.rebaseOnto(newer);
    }
    throw new IllegalStateException("a session changes too often");
  }

  /** Writes the session, or returns false on a conflict. */
  private boolean trySave(FlotillaSession session) {
    Stored old = session.stored();
    return old != null && isContentCurrent(session, old)
        ? trySaveAccess(session, old)
        : trySaveAll(session, old);
  }

  /** Returns whether the stored content lacks only the last access, and outlives the session. */
  private boolean isContentCurrent(FlotillaSession session, Stored old) {
    Duration interval = session.getMaxInactiveInterval();
    Instant accessed = session.getLastAccessedTime();
    Duration age = Duration.between(old.accessedInContent(), accessed);
    if (age.isNegative()
        || (!interval.isNegative()
            && (old.accessRevision() == 0
                || age.compareTo(interval.dividedBy(REWRITES_PER_TIMEOUT)) >= 0))) {
      return false;
    }
    session.content().setLastAccessedTime(old.accessedInContent());
    try {
      return ByteBuffer.wrap(serialize(session.content())).equals(old.bytes());
    } finally {
      session.content().setLastAccessedTime(accessed);
    }
  }

  private boolean trySaveAccess(FlotillaSession session, Stored old) {
    Optional<TxnResult> written =
        client.execute(
            Request.txn(
                putAccess(session).ifChangeRevision(old.accessRevision()),
                Request.check(prefix + old.id()).ifRevision(old.revision())));
    written.ifPresent(result ->
        session.markSaved(
            new Stored(
                old.id(),
                old.revision(),
                old.bytes(),
                old.accessedInContent(),
                result.revision(0))));
    return written.isPresent();
  }

  private boolean trySaveAll(FlotillaSession session, @Nullable Stored old) {
    String id = session.getId();
    byte[] bytes = serialize(session.content());
    Duration interval = session.getMaxInactiveInterval();
    Request.Put content =
        expiring(
            Request.put(prefix + id, bytes),
            interval.plus(interval.dividedBy(REWRITES_PER_TIMEOUT)));
    Request.Put access = putAccess(session);
    List<Request<?>> writes;
    if (old == null) {
      writes = List.of(content, access);
    } else if (old.id().equals(id)) {
      writes =
          List.of(
              content.ifRevision(old.revision()), access.ifChangeRevision(old.accessRevision()));
    } else {
      writes =
          List.of(
              content,
              access,
              Request.delete(prefix + old.id()).ifRevision(old.revision()),
              Request.delete(accessKey(old.id())));
    }
    Optional<TxnResult> written = client.execute(Request.txn(writes));
    written.ifPresent(result ->
        session.markSaved(
            new Stored(
                id,
                result.revision(0),
                ByteBuffer.wrap(bytes),
                session.getLastAccessedTime(),
                result.revision(1))));
    return written.isPresent();
  }

  private Request.Put putAccess(FlotillaSession session) {
    return expiring(
        Request.put(accessKey(session.getId()), session.getLastAccessedTime().toString()),
        session.getMaxInactiveInterval());
  }

  private static Request.Put expiring(Request.Put put, Duration interval) {
    return interval.isNegative() ? put : put.ttl(interval.plusMillis(1));
  }

  /** The hash tag is the content's key, so both keys are in one slot. */
  private String accessKey(String id) {
    return prefix + "{" + prefix + id + "}";
  }

  private byte[] serialize(MapSession content) {
    try {
      return format.serializeToByteArray(content);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public @Nullable FlotillaSession findById(String id) {
    if (id.length() > MAX_ID_CHARS) {
      return null;
    }
    TxnResult both =
        client
            .execute(Request.txn(Request.get(prefix + id), Request.get(accessKey(id))))
            .orElseThrow();
    return both.value(0)
        .flatMap(content -> deserialize(content, both.value(1)))
        .filter(found -> !found.isExpired())
        .orElse(null);
  }

  /** Returns empty if that fails, as when another version of the application wrote the session. */
  private Optional<FlotillaSession> deserialize(StoredValue stored, Optional<StoredValue> access) {
    try {
      MapSession content = (MapSession) format.deserializeFromByteArray(stored.bytes());
      Stored base =
          new Stored(
              content.getId(),
              stored.revision(),
              // The same content may have had other bytes in the process that wrote it.
              ByteBuffer.wrap(serialize(content)),
              content.getLastAccessedTime(),
              access.map(StoredValue::changeRevision).orElse(0L));
      access
          .map(time -> Instant.parse(time.text()))
          .filter(content.getLastAccessedTime()::isBefore)
          .ifPresent(content::setLastAccessedTime);
      return Optional.of(new FlotillaSession(content, base));
    } catch (IOException | RuntimeException | LinkageError e) {
      LOG.warn("A session cannot be read and counts as expired: " + e);
      return Optional.empty();
    }
  }

  @Override
  public void deleteById(String id) {
    if (id.length() <= MAX_ID_CHARS) {
      client.execute(Request.txn(Request.delete(prefix + id), Request.delete(accessKey(id))));
    }
  }
}
