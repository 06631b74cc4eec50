package dev.flotilla.backup.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.crypto.tink.InsecureSecretKeyAccess;
import com.google.crypto.tink.Key;
import com.google.crypto.tink.KeysetHandle;
import com.google.crypto.tink.RegistryConfiguration;
import com.google.crypto.tink.StreamingAead;
import com.google.crypto.tink.TinkJsonProtoKeysetFormat;
import com.google.crypto.tink.prf.PredefinedPrfParameters;
import com.google.crypto.tink.prf.PrfConfig;
import com.google.crypto.tink.prf.PrfKey;
import com.google.crypto.tink.prf.PrfSet;
import com.google.crypto.tink.streamingaead.PredefinedStreamingAeadParameters;
import com.google.crypto.tink.streamingaead.StreamingAeadConfig;
import com.google.crypto.tink.streamingaead.StreamingAeadKey;
import dev.flotilla.backup.format.Encryption;
import dev.flotilla.backup.storage.PrivateFiles;
import dev.flotilla.common.text.TextEncoding;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.util.HashSet;
import java.util.Set;

/**
 * Reads, creates and rotates the backup encryption key file, a Tink keyset in JSON. Each rotation
 * adds a pair of keys: an AEAD key that encrypts objects, and a PRF key that derives object names.
 * New objects use the newest pair. Because the names change, a backup shares no object written with
 * an earlier key, so the earlier key is no longer needed once its backups are pruned.
 */
final class KeyFile {
  private static final long MAX_BYTES = 1 << 20;

  static {
    try {
      StreamingAeadConfig.register();
      PrfConfig.register();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private KeyFile() {}

  static Encryption read(Path file) throws IOException {
    try {
      return encryption(parse(file));
    } catch (GeneralSecurityException e) {
      throw invalidKeyFile(file);
    }
  }

  private static Encryption encryption(KeysetHandle keys) throws GeneralSecurityException {
    return new TinkEncryption(
        keysOfType(keys, StreamingAeadKey.class)
            .getPrimitive(RegistryConfiguration.get(), StreamingAead.class),
        keysOfType(keys, PrfKey.class).getPrimitive(RegistryConfiguration.get(), PrfSet.class));
  }

  /** Returns the keys of one type, newest first, because decryption tries them in order. */
  private static KeysetHandle keysOfType(KeysetHandle keys, Class<? extends Key> kind)
      throws GeneralSecurityException {
    KeysetHandle.Builder chosen = KeysetHandle.newBuilder();
    for (int i = keys.size() - 1; i >= 0; i--) {
      Key key = keys.getAt(i).getKey();
      if (kind.isInstance(key)) {
        KeysetHandle.Builder.Entry entry = KeysetHandle.importKey(key).withRandomId();
        chosen.addEntry(chosen.size() == 0 ? entry.makePrimary() : entry);
      }
    }
    return chosen.build();
  }

  static void create(Path file) throws IOException {
    try {
      write(file, withNewPair(KeysetHandle.newBuilder()));
      var _ = PrivateFiles.inheritOwner(file);
      syncParentDirectory(file);
    } catch (FileAlreadyExistsException e) {
      throw new IOException(
          file + " exists, and backups may need it. `flotilla backup key rotate` adds a key to it",
          e);
    } catch (NoSuchFileException | AccessDeniedException e) {
      throw new IOException(
          "cannot write " + file + ": its folder is missing, or may not be written to", e);
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot make a key: " + e.getMessage(), e);
    }
  }

  static int rotate(Path keyFile) throws IOException {
    KeysetHandle old;
    KeysetHandle keys;
    try {
      old = parse(keyFile);
      var _ = encryption(old);
      keys = withNewPair(KeysetHandle.newBuilder(old));
    } catch (GeneralSecurityException e) {
      throw invalidKeyFile(keyFile);
    }
    Path file = keyFile.toRealPath();
    // The temporary file also acts as a lock, because creating it fails if it exists. Of two
    // concurrent rotations, the later would overwrite the key that the earlier has added.
    Path next = file.resolveSibling(file.getFileName() + ".next");
    try {
      write(next, keys);
    } catch (FileAlreadyExistsException e) {
      throw new IOException(next + " exists. Delete it, unless another rotation is running", e);
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot make a key: " + e.getMessage(), e);
    }
    try {
      requireUnchanged(file, old);
      // Preserve the ownership, because root may rotate a service account's key file.
      PosixFileAttributes original = Files.readAttributes(file, PosixFileAttributes.class);
      PosixFileAttributeView view = Files.getFileAttributeView(next, PosixFileAttributeView.class);
      view.setOwner(original.owner());
      view.setGroup(original.group());
      Set<PosixFilePermission> modes = new HashSet<>(original.permissions());
      modes.removeAll(PosixFilePermissions.fromString("------rwx"));
      view.setPermissions(modes);
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      Files.deleteIfExists(next);
      throw e;
    }
    syncParentDirectory(file);
    return keys.size() / 2;
  }

  /** Fails if another rotation has finished between reading the keys and taking the lock. */
  private static void requireUnchanged(Path file, KeysetHandle keys) throws IOException {
    try {
      if (!parse(file).equalsKeyset(keys)) {
        throw new IOException("another rotation has just changed " + file);
      }
    } catch (GeneralSecurityException e) {
      throw invalidKeyFile(file);
    }
  }

  private static KeysetHandle withNewPair(KeysetHandle.Builder keys)
      throws GeneralSecurityException {
    return keys.addEntry(
            KeysetHandle.generateEntryFromParameters(
                    PredefinedStreamingAeadParameters.AES256_GCM_HKDF_4KB)
                .withRandomId()
                .makePrimary())
        .addEntry(
            KeysetHandle.generateEntryFromParameters(PredefinedPrfParameters.HMAC_SHA256_PRF)
                .withRandomId())
        .build();
  }

  private static KeysetHandle parse(Path file) throws IOException, GeneralSecurityException {
    try {
      if (Files.size(file) > MAX_BYTES || Files.isDirectory(file)) {
        throw invalidKeyFile(file);
      }
      return TinkJsonProtoKeysetFormat.parseKeyset(
          text(file, Files.readAllBytes(file)),
          RegistryConfiguration.get(),
          InsecureSecretKeyAccess.get());
    } catch (NoSuchFileException e) {
      throw new IOException("there is no key file " + file, e);
    } catch (AccessDeniedException e) {
      throw new IOException("the key file " + file + " may not be read by this user", e);
    }
  }

  private static String text(Path file, byte[] bytes) throws IOException {
    try {
      return new String(TextEncoding.toUtf8(bytes), UTF_8);
    } catch (IOException e) {
      throw new IOException("the key file " + file + " cannot be read: " + e.getMessage(), e);
    }
  }

  private static void write(Path file, KeysetHandle keys)
      throws IOException, GeneralSecurityException {
    ByteBuffer json =
        UTF_8.encode(
            TinkJsonProtoKeysetFormat.serializeKeyset(
                    keys, RegistryConfiguration.get(), InsecureSecretKeyAccess.get())
                + "\n");
    FileChannel out = PrivateFiles.createFile(file);
    try (out) {
      while (json.hasRemaining()) {
        out.write(json);
      }
      out.force(true);
    } catch (IOException e) {
      Files.deleteIfExists(file);
      throw e;
    }
  }

  private static void syncParentDirectory(Path file) throws IOException {
    PrivateFiles.sync(file.toAbsolutePath().resolveSibling("."));
  }

  /** Omits the cause, because its message may quote key material. */
  private static IOException invalidKeyFile(Path file) {
    return new IOException(file + " is not a key file of flotilla backup key create");
  }
}
