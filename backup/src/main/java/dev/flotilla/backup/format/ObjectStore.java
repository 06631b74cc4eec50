package dev.flotilla.backup.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.flotilla.backup.format.ArchiveException.Reason;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.proto.archive.v1.ObjectReference;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A target whose objects are checked, versioned and, with a key, encrypted. */
public final class ObjectStore {
  private final Target target;
  private final @Nullable Encryption encryption;

  /**
   * @param encryption null for a target without a key
   */
  public ObjectStore(Target target, @Nullable Encryption encryption) {
    this.target = target;
    this.encryption = encryption;
  }

  /** A store on another target, with the same key. */
  public ObjectStore on(Target other) {
    return new ObjectStore(other, encryption);
  }

  public String location() {
    return target.location();
  }

  /** Stores an object, and returns its size in the target. */
  public int put(String name, byte[] content) throws ArchiveException {
    byte[] object = Envelope.wrap(name, content, encryption);
    if (object.length > Target.MAX_OBJECT_BYTES) {
      throw ArchiveException.refused(name + " would have " + object.length + " bytes: too many");
    }
    try {
      target.put(name, object);
    } catch (IOException e) {
      throw unavailable("write " + name + " to", e);
    }
    return object.length;
  }

  public byte[] get(String name) throws ArchiveException {
    byte[] object;
    try {
      object = target.get(name).orElse(null);
    } catch (IOException e) {
      throw unavailable("read " + name + " from", e);
    }
    if (object == null) {
      throw ArchiveException.missing(name);
    }
    return Envelope.unwrap(name, object, encryption);
  }

  public <M> M get(String name, Parser<M> parser) throws ArchiveException {
    return parse(name, get(name), parser);
  }

  /** The content that a manifest refers to, checked against its hash. */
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

  /** How a manifest refers to this content. */
  public ObjectReference reference(byte[] content) {
    return reference(sha256(content), content.length);
  }

  /** How a manifest refers to the content with this SHA-256. */
  public ObjectReference reference(ByteString hash, long size) {
    byte[] name = hash.toByteArray();
    return ObjectReference.newBuilder()
        .setName(HexFormat.of().formatHex(encryption == null ? name : encryption.keyedHash(name)))
        .setSha256(hash)
        .setSize(size)
        .build();
  }

  public List<Target.Listed> list(String folder) throws ArchiveException {
    try {
      return target.list(folder);
    } catch (IOException e) {
      throw unavailable("list", e);
    }
  }

  public List<String> folders() throws ArchiveException {
    try {
      return target.folders();
    } catch (IOException e) {
      throw unavailable("list", e);
    }
  }

  public void delete(String name) throws ArchiveException {
    try {
      target.delete(name);
    } catch (IOException e) {
      throw unavailable("delete " + name + " from", e);
    }
  }

  private ArchiveException unavailable(String action, IOException e) {
    if (e instanceof ArchiveException known) {
      return known;
    }
    String why =
        e instanceof AccessDeniedException
            ? "permission denied: " + e.getMessage()
            : Objects.requireNonNullElse(e.getMessage(), e.getClass().getSimpleName());
    return new ArchiveException(
        Reason.UNAVAILABLE, "cannot " + action + " " + target.location() + ": " + why, e);
  }

  private static ByteString sha256(byte[] content) {
    try {
      return ByteString.copyFrom(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
