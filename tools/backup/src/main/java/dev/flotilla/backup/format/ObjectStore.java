package dev.flotilla.backup.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.flotilla.backup.format.ArchiveException.Reason;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.backup.storage.TargetException;
import dev.flotilla.backup.storage.TargetException.Kind;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.ObjectReference;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Adds checksums, format versions, optional encryption and retries to a {@link Target}. An {@link
 * Envelope} frames each object's content.
 */
public final class ObjectStore {
  /**
   * Confirms that this process still holds its lease on the target, or throws {@link
   * SourceException}. Runs before each attempt to write or delete, so that no retry outlives the
   * lease.
   */
  public interface LeaseCheck {
    void check() throws SourceException;
  }

  private final Target target;
  private final @Nullable Encryption encryption;
  private final @Nullable Retries retries;

  /** Creates a store that does not retry. */
  public ObjectStore(Target target, @Nullable Encryption encryption) {
    this(target, encryption, null);
  }

  public ObjectStore(Target target, @Nullable Encryption encryption, @Nullable Retries retries) {
    this.target = target;
    this.encryption = encryption;
    this.retries = retries;
  }

  /** Returns a store for another target, with the same encryption key and without retries. */
  public ObjectStore withTarget(Target other) {
    return new ObjectStore(other, encryption);
  }

  public String location() {
    return target.location();
  }

  /** See {@link Target#canonicalLocation}. */
  public String canonicalLocation() {
    return target.canonicalLocation();
  }

  /** Returns the stored size of an object with the given content length. */
  public long storedSize(long contentBytes) {
    return Envelope.size(contentBytes, encryption);
  }

  /** Stores an object, and returns its size in the target. */
  public int put(String name, byte[] content) throws ArchiveException {
    try {
      return put(name, content, () -> {});
    } catch (SourceException e) {
      throw new IllegalStateException("only a permit refuses", e);
    }
  }

  public int put(String name, byte[] content, LeaseCheck leaseCheck)
      throws ArchiveException, SourceException {
    return put(name, Envelope.VERSION, content, leaseCheck);
  }

  /** Stores an object with a format version that keeps release 0.3 from using the target. */
  public void putMarker(String name, byte[] content, LeaseCheck leaseCheck)
      throws ArchiveException, SourceException {
    var _ = put(name, Envelope.MARKER_VERSION, content, leaseCheck);
  }

  private int put(String name, int version, byte[] content, LeaseCheck leaseCheck)
      throws ArchiveException, SourceException {
    byte[] object = Envelope.wrap(name, version, content, encryption);
    if (object.length > Target.MAX_OBJECT_BYTES) {
      throw ArchiveException.refused(name + " would have " + object.length + " bytes: too many");
    }
    try {
      change("write " + name + " to", leaseCheck, () -> target.put(name, object));
    } catch (ArchiveException e) {
      // An earlier attempt whose response was lost may have stored the protected object.
      if (e.reason() != Reason.PROTECTED || !hasContent(name, content)) {
        throw e;
      }
    }
    return object.length;
  }

  private boolean hasContent(String name, byte[] content) throws ArchiveException {
    try {
      return Arrays.equals(get(name), content);
    } catch (ArchiveException e) {
      if (e.isUnreadableObject()) {
        return false;
      }
      throw e;
    }
  }

  public byte[] get(String name) throws ArchiveException {
    byte[] object =
        call("read " + name + " from", name, () -> target.get(name))
            .orElseThrow(() -> ArchiveException.missing(name));
    return Envelope.unwrap(name, object, encryption);
  }

  public <M> M get(String name, Parser<M> parser) throws ArchiveException {
    return parse(name, get(name), parser);
  }

  /** Returns the content that a manifest references, verified against its hash. */
  public byte[] get(String generation, ObjectReference reference) throws ArchiveException {
    String name = ObjectNames.objects(generation) + reference.getName();
    byte[] content = get(name);
    if (!sha256(content).equals(reference.getSha256())) {
      throw ArchiveException.damaged(name, "its SHA-256 is not the one in the manifest");
    }
    return content;
  }

  public static <M> M parse(String name, byte[] content, Parser<M> parser) throws ArchiveException {
    try {
      return parser.parseFrom(content);
    } catch (InvalidProtocolBufferException e) {
      throw ArchiveException.damaged(name, "it does not parse");
    }
  }

  /** Returns the content-addressed reference under which a manifest lists the given content. */
  public ObjectReference reference(byte[] content) {
    return reference(sha256(content), content.length);
  }

  /** Returns the reference for content with the given SHA-256 and size. */
  public ObjectReference reference(ByteString hash, long size) {
    byte[] name = hash.toByteArray();
    return ObjectReference.newBuilder()
        .setName(HexFormat.of().formatHex(encryption == null ? name : encryption.keyedHash(name)))
        .setSha256(hash)
        .setSize(size)
        .build();
  }

  public List<Target.ObjectInfo> list(String prefix) throws ArchiveException {
    return call("list", () -> target.list(prefix));
  }

  public List<String> directories() throws ArchiveException {
    return call("list", target::directories);
  }

  public void delete(String name) throws ArchiveException {
    var _ = call("delete " + name + " from", () -> runChange(() -> target.delete(name)));
  }

  public void delete(String name, LeaseCheck leaseCheck) throws ArchiveException, SourceException {
    change("delete " + name + " from", leaseCheck, () -> target.delete(name));
  }

  private interface Change {
    void run() throws IOException;
  }

  private static boolean runChange(Change change) throws IOException {
    change.run();
    return true;
  }

  private void change(String action, LeaseCheck leaseCheck, Change change)
      throws ArchiveException, SourceException {
    try {
      var _ =
          call(
              action,
              () -> {
                leaseCheck.check();
                return runChange(change);
              });
    } catch (ArchiveException e) {
      if (e.getCause() instanceof SourceException refusal) {
        throw refusal;
      }
      throw e;
    }
  }

  private <R> R call(String action, Retries.Attempt<R> attempt) throws ArchiveException {
    return call(action, "", attempt);
  }

  private <R> R call(String action, String object, Retries.Attempt<R> attempt)
      throws ArchiveException {
    try {
      return retries == null
          ? attempt.run()
          : retries.run(action + " " + target.location(), attempt);
    } catch (IOException e) {
      throw failure(action, object, e);
    }
  }

  private ArchiveException failure(String action, String object, IOException e) {
    if (e instanceof ArchiveException known) {
      return known;
    }
    String detail =
        e instanceof AccessDeniedException
            ? "permission denied: " + e.getMessage()
            : Objects.requireNonNullElse(e.getMessage(), e.getClass().getSimpleName());
    Reason reason =
        switch (e) {
          case TargetException it when it.kind() == Kind.PROTECTED -> Reason.PROTECTED;
          case TargetException it when it.kind() == Kind.ARCHIVED -> Reason.ARCHIVED;
          default -> Reason.UNAVAILABLE;
        };
    return new ArchiveException(
        reason, object, "cannot " + action + " " + target.location() + ": " + detail, e);
  }

  private static ByteString sha256(byte[] content) {
    try {
      return ByteString.copyFrom(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
