package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.control.source.SourceCheckpoint;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.ObjectReference;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Uploads one backup's content-addressed objects, unless the generation has them. Thread-safe. */
final class ObjectUpload {
  private final WriterSession session;

  private final ObjectStore store;
  private final String prefix;
  private final boolean verifyReusedObjects;
  private final Map<String, Target.ObjectInfo> existing = new HashMap<>();

  /** This backup's uploads by default object name. The backup fails unless all succeed. */
  private final Map<String, Upload> uploads = new ConcurrentHashMap<>();

  /** Whether the storage has refused to overwrite an object. */
  private volatile boolean writeOnce;

  private final AtomicLong sentBytes = new AtomicLong();

  /** The upload of one distinct content. Its monitor is held while the content is sent. */
  private static final class Upload {
    @Nullable ObjectReference sent;
  }

  ObjectUpload(WriterSession session, Generation generation, boolean verifyReusedObjects) {
    this.session = session;
    this.verifyReusedObjects = verifyReusedObjects;
    store = session.archive().store();
    prefix = ObjectNames.objects(session.generation());
    generation.objects().stream()
        .filter(object -> object.name().startsWith(prefix))
        .forEach(object -> existing.put(object.name().substring(prefix.length()), object));
  }

  /** Stores a chunk of a checkpoint file, fetching it from its node only if it is not stored. */
  ObjectReference store(SourceCheckpoint checkpoint, SourceCheckpoint.Part part)
      throws IOException {
    if (!existing.isEmpty()) {
      Optional<ObjectReference> known =
          findIntact(store.reference(checkpoint.sha256(part), part.length()));
      if (known.isPresent()) {
        return known.get();
      }
    }
    byte[] content = new byte[part.length()];
    try (InputStream in = checkpoint.read(part)) {
      if (in.readNBytes(content, 0, content.length) < content.length) {
        throw new SourceException(
            SourceException.Reason.CHECKPOINT_LOST,
            "A node has sent only a part of " + part.file() + ".");
      }
    }
    return send(store.reference(content), content);
  }

  ObjectReference store(byte[] content) throws IOException {
    ObjectReference reference = store.reference(content);
    Optional<ObjectReference> known = findIntact(reference);
    return known.isPresent() ? known.get() : send(reference, content);
  }

  private Optional<ObjectReference> findIntact(ObjectReference defaultReference)
      throws ArchiveException {
    for (var candidate = defaultReference;
        existing.containsKey(candidate.getName());
        candidate = withAlternativeName(candidate)) {
      if (isIntact(candidate)) {
        return Optional.of(candidate);
      }
    }
    return Optional.empty();
  }

  /** Derives a name for content whose name is taken by an unusable, protected object. */
  private ObjectReference withAlternativeName(ObjectReference taken) {
    byte[] seed = ("the name after " + taken.getName()).getBytes(StandardCharsets.US_ASCII);
    return taken.toBuilder().setName(store.reference(seed).getName()).build();
  }

  /** An object that is damaged or in cold storage is uploaded again, repairing earlier backups. */
  private boolean isIntact(ObjectReference reference) throws ArchiveException {
    if (!Objects.requireNonNull(existing.get(reference.getName())).archiveClass().isEmpty()) {
      return false;
    }
    try {
      if (verifyReusedObjects) {
        var _ = store.get(session.generation(), reference);
      }
      return true;
    } catch (ArchiveException e) {
      if (e.isUnreadableObject()) {
        return false;
      }
      throw e;
    }
  }

  private ObjectReference send(ObjectReference defaultReference, byte[] content)
      throws IOException {
    Upload upload = uploads.computeIfAbsent(defaultReference.getName(), _ -> new Upload());
    synchronized (upload) {
      for (var candidate = defaultReference;
          upload.sent == null;
          candidate = withAlternativeName(candidate)) {
        if (tryPut(candidate, content)) {
          upload.sent = candidate;
        }
      }
      return upload.sent;
    }
  }

  private boolean tryPut(ObjectReference reference, byte[] content) throws IOException {
    Target.ObjectInfo existingObject = existing.get(reference.getName());
    // Avoid the name of an object that is temporarily restored from cold storage. WriterSession.put
    // treats a refused overwrite as a success if the stored content matches, so the backup could
    // come to rely on an object that later returns to cold storage and becomes unreadable.
    if (existingObject != null && (writeOnce || existingObject.thawed())) {
      return false;
    }
    try {
      put(reference, content);
      return true;
    } catch (ArchiveException e) {
      if (existingObject == null || e.reason() != ArchiveException.Reason.PROTECTED) {
        throw e;
      }
      writeOnce = true;
      return false;
    }
  }

  private void put(ObjectReference reference, byte[] content) throws IOException {
    sentBytes.addAndGet(session.put(prefix + reference.getName(), content));
  }

  long sentBytes() {
    return sentBytes.get();
  }

  /** Deletes the objects that this backup has added. No manifest may reference them yet. */
  void undo() throws IOException {
    for (Upload upload : new TreeMap<>(uploads).values()) {
      if (upload.sent != null && !existing.containsKey(upload.sent.getName())) {
        session.delete(prefix + upload.sent.getName());
      }
    }
  }
}
