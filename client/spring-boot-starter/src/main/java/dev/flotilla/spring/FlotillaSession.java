package dev.flotilla.spring;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.session.MapSession;
import org.springframework.session.Session;

/**
 * An HTTP session of a {@link FlotillaSessionRepository}. The session tracks what has changed since
 * it was loaded or saved, so that a save can be merged with the changes of concurrent requests.
 * This class is not thread-safe.
 */
public final class FlotillaSession implements Session {
  private final Set<String> changedAttributes = new HashSet<>();
  private MapSession content;

  /** What the content is based on, or null before the first save. */
  private @Nullable Stored stored;

  private boolean changed;
  private boolean intervalChanged;

  /**
   * The two keys of a session, as they were last read or written.
   *
   * @param bytes the content as this process serializes it, to detect changes inside attributes
   * @param accessedInContent the time of last access that those bytes have
   * @param accessRevision the revision of the key for the last access, or 0 if it is absent
   */
  record Stored(
      String id, long revision, ByteBuffer bytes, Instant accessedInContent, long accessRevision) {}

  /** Creates a session, which is new if {@code stored} is null. */
  FlotillaSession(MapSession content, @Nullable Stored stored) {
    this.content = content;
    this.stored = stored;
    this.changed = stored == null;
  }

  MapSession content() {
    return content;
  }

  @Nullable Stored stored() {
    return stored;
  }

  boolean isChanged() {
    return changed;
  }

  /** Applies this session's changes to a newer stored version, and adopts the result. */
  void rebaseOnto(FlotillaSession newer) {
    MapSession merged = newer.content;
    // An equal string in place of the stored one would change the serialized form.
    if (!merged.getId().equals(getId())) {
      merged.setId(getId());
    }
    for (String name : changedAttributes) {
      merged.setAttribute(name, content.getAttribute(name)); // A null value removes the attribute.
    }
    if (intervalChanged) {
      merged.setMaxInactiveInterval(getMaxInactiveInterval());
    }
    if (getLastAccessedTime().isAfter(merged.getLastAccessedTime())) {
      merged.setLastAccessedTime(getLastAccessedTime());
    }
    content = merged;
    stored = newer.stored;
  }

  void markSaved(Stored saved) {
    stored = saved;
    changed = false;
    intervalChanged = false;
    changedAttributes.clear();
  }

  @Override
  public String getId() {
    return content.getId();
  }

  @Override
  public String changeSessionId() {
    content.setId(UUID.randomUUID().toString());
    changed = true;
    return getId();
  }

  @Override
  @SuppressWarnings("TypeParameterUnusedInFormals") // Spring Session dictates the signature.
  public <T> @Nullable T getAttribute(String name) {
    return content.getAttribute(name);
  }

  @Override
  public Set<String> getAttributeNames() {
    return content.getAttributeNames();
  }

  @Override
  public void setAttribute(String name, @Nullable Object value) {
    content.setAttribute(name, value);
    changedAttributes.add(name);
    changed = true;
  }

  @Override
  public void removeAttribute(String name) {
    setAttribute(name, null);
  }

  @Override
  public Instant getCreationTime() {
    return content.getCreationTime();
  }

  @Override
  public void setLastAccessedTime(Instant time) {
    content.setLastAccessedTime(time);
    changed = true;
  }

  @Override
  public Instant getLastAccessedTime() {
    return content.getLastAccessedTime();
  }

  @Override
  public void setMaxInactiveInterval(Duration interval) {
    content.setMaxInactiveInterval(interval);
    intervalChanged = true;
    changed = true;
  }

  @Override
  public Duration getMaxInactiveInterval() {
    return content.getMaxInactiveInterval();
  }

  @Override
  public boolean isExpired() {
    return content.isExpired();
  }
}
