package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.control.source.SourceCheckpoint;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.ObjectReference;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Stores the objects of one backup, apart from those that the target has. Thread-safe. */
final class ObjectUpload {
  private final WriterSession session;
  private final ObjectStore store;
  private final String folder;
  private final boolean readBack;
  private final Set<String> existing = new HashSet<>();

  /** Stored by this backup, or being stored: the backup fails unless all of them arrive. */
  private final Set<String> claimed = ConcurrentHashMap.newKeySet();

  private final AtomicLong sentBytes = new AtomicLong();

  /**
   * @param readBack whether an object is read and checked before a backup relies on it
   */
  ObjectUpload(WriterSession session, Generation found, boolean readBack) {
    this.session = session;
    this.readBack = readBack;
    store = session.archive().store();
    folder = ObjectNames.objects(session.generation());
    found.objects().stream()
        .filter(object -> object.name().startsWith(folder))
        .forEach(object -> existing.add(object.name().substring(folder.length())));
  }

  /** Reads a part from its node only if the target lacks it. */
  ObjectReference store(SourceCheckpoint checkpoint, SourceCheckpoint.Part part)
      throws IOException {
    if (!existing.isEmpty()) {
      ObjectReference known = store.reference(checkpoint.sha256(part), part.length());
      if (isIntact(known)) {
        return known;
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
    return isIntact(reference) ? reference : send(reference, content);
  }

  /** A damaged object is written again, which also repairs the earlier backups that share it. */
  private boolean isIntact(ObjectReference reference) throws ArchiveException {
    if (!existing.contains(reference.getName())) {
      return false;
    }
    try {
      if (readBack) {
        var _ = store.get(session.generation(), reference);
      }
      return true;
    } catch (ArchiveException e) {
      if (e.concernsOneObject()) {
        return false;
      }
      throw e;
    }
  }

  private ObjectReference send(ObjectReference reference, byte[] content) throws IOException {
    if (claimed.add(reference.getName())) {
      sentBytes.addAndGet(session.put(folder + reference.getName(), content));
    }
    return reference;
  }

  long sentBytes() {
    return sentBytes.get();
  }

  /** Deletes what this backup has added. No manifest may name it yet. */
  void undo() throws IOException {
    for (String name : new TreeSet<>(claimed)) {
      if (!existing.contains(name)) {
        session.delete(folder + name);
      }
    }
  }
}
