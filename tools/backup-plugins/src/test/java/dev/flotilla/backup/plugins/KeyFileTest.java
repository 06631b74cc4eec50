package dev.flotilla.backup.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.backup.format.Encryption;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.storage.DirectoryTarget;
import dev.flotilla.backup.storage.MemoryTarget;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KeyFileTest {
  private static final byte[] SECRET = "a secret value".repeat(1000).getBytes(UTF_8);

  private final MemoryTarget target = new MemoryTarget();

  @TempDir Path temp;

  private Path newKey(String name) throws IOException {
    KeyFile.create(temp.resolve(name));
    return temp.resolve(name);
  }

  private ObjectStore store(Path key) throws IOException {
    return new ObjectStore(target, KeyFile.read(key));
  }

  @Test
  void encryptionHidesThePlaintextAndKeysTheObjectNames() throws IOException {
    ObjectStore store = store(newKey("k"));
    store.put("a", SECRET);
    store.put("empty", new byte[0]);
    assertThat(store.get("a")).isEqualTo(SECRET);
    assertThat(store.get("empty")).isEmpty();
    assertThat(new String(target.get("a").orElseThrow(), UTF_8)).doesNotContain("secret");
    assertThat(store.reference(SECRET).getName())
        .isEqualTo(store(temp.resolve("k")).reference(SECRET).getName())
        .isNotEqualTo(new ObjectStore(target, null).reference(SECRET).getName());
  }

  @Test
  void storedSizeIsPredictedFromThePlaintextSize() throws IOException {
    ObjectStore store = store(newKey("k"));
    for (int size : new int[] {0, 1, 4039, 4040, 4041, 8119, 8120, 8121, 100_000}) {
      assertThat(store.storedSize(size)).isEqualTo(store.put("a", new byte[size]));
    }
  }

  @Test
  void aWrongOrAbsentKeyIsNotTakenForDamage() throws IOException {
    ObjectStore store = store(newKey("k"));
    ObjectStore plain = new ObjectStore(target, null);
    store.put("a", SECRET);
    plain.put("b", SECRET);
    assertThatThrownBy(() -> store(newKey("other")).get("a"))
        .hasMessage("wrong key: it does not decrypt a");
    assertThatThrownBy(() -> plain.get("a")).hasMessageContaining("a is encrypted");
    assertThatThrownBy(() -> store.get("b")).hasMessageContaining("b is not encrypted");
    byte[] object = target.get("a").orElseThrow();
    object[100] ^= 1;
    target.put("a", object);
    assertThatThrownBy(() -> store.get("a")).hasMessageContaining("a is damaged");
  }

  @Test
  void decryptionFailsForAnotherNameOrATruncatedCiphertext() throws Exception {
    Encryption key = KeyFile.read(newKey("k"));
    byte[] bytes = key.encrypt("a", SECRET);
    assertThatThrownBy(() -> key.decrypt("b", bytes, 0, bytes.length))
        .isInstanceOf(GeneralSecurityException.class);
    for (int length : List.of(0, 40, 4096, 8192, bytes.length - 1)) {
      assertThatThrownBy(() -> key.decrypt("a", bytes, 0, length))
          .isInstanceOf(GeneralSecurityException.class);
    }
  }

  @Test
  void aRotatedKeyReadsOldObjectsAndSharesNone() throws IOException {
    Path file = newKey("k");
    ObjectStore old = store(file);
    old.put("before", SECRET);
    assertThat(KeyFile.rotate(file)).isEqualTo(2);
    ObjectStore rotated = store(file);
    rotated.put("after", SECRET);
    assertThat(rotated.get("before")).isEqualTo(SECRET);
    assertThat(rotated.get("after")).isEqualTo(SECRET);
    assertThatThrownBy(() -> old.get("after")).hasMessageContaining("wrong key");
    assertThat(rotated.reference(SECRET).getName()).isNotEqualTo(old.reference(SECRET).getName());
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  /** The recorded key file was rotated after the object had been encrypted. */
  @Test
  void theKeysAndObjectsOfEarlierReleasesAreRead() throws IOException {
    Path recorded = Path.of("src/test/resources/encrypted-0.3.0");
    ObjectStore store =
        new ObjectStore(
            new DirectoryTarget(recorded), KeyFile.read(recorded.resolve("test-key.json")));
    assertThat(store.get("object")).asString(UTF_8).isEqualTo("written by release 0.3.0");
    assertThat(store.reference(new byte[0]).getName())
        .isEqualTo("450adfe56e2790569bccd453f8d7b7b848700894933517e019fb401f2a95a3fa");
  }

  @Test
  void aKeyIsReadAsWindowsSavesIt() throws IOException {
    Path file = newKey("k");
    store(file).put("a", SECRET);
    String text = Files.readString(file).replace("\n", "\r\n");
    for (String charset : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
      Files.writeString(file, "\uFEFF" + text, Charset.forName(charset));
      assertThat(store(file).get("a")).isEqualTo(SECRET);
      assertThat(KeyFile.rotate(file)).isEqualTo(2);
    }
    Files.writeString(file, text, Charset.forName("UTF-16LE"));
    assertThatThrownBy(() -> KeyFile.rotate(file))
        .hasMessageContaining("without a byte order mark");
  }

  @Test
  void concurrentRotationsLoseNoKey() throws Exception {
    Path file = newKey("k");
    List<Callable<Integer>> rotations = Collections.nCopies(300, () -> KeyFile.rotate(file));
    try (ExecutorService threads = Executors.newFixedThreadPool(16)) {
      long succeeded =
          threads.invokeAll(rotations).stream()
              .filter(rotation -> rotation.state() == Future.State.SUCCESS)
              .count();

      assertThat(succeeded).isPositive();
      assertThat(KeyFile.rotate(file)).as("the pairs of keys").isEqualTo(succeeded + 2);
    }
  }

  @Test
  void aRotationDoesNotShowTheNewKeyToEverybody() throws IOException {
    Path file = newKey("k");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    KeyFile.rotate(file);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-r-----");
  }

  @Test
  void aKeyThatRootMakesInAUsersFolderBelongsToThatUser() throws IOException {
    assumeTrue(Files.getAttribute(temp, "unix:uid").equals(0), "only root can give files away");
    Files.setAttribute(temp, "unix:uid", 4242);
    Path file = newKey("k");
    assertThat(Files.getAttribute(file, "unix:uid")).isEqualTo(4242);
    Files.setAttribute(file, "unix:uid", 4243);
    KeyFile.rotate(file);
    assertThat(Files.getAttribute(file, "unix:uid")).isEqualTo(4243);
  }

  @Test
  void aFileThatIsNotAKeyFileIsRejectedAndNeverOverwritten() throws IOException {
    for (String content :
        List.of("", "password", "{}", "[1]", "{\"primaryKeyId\": 1, \"key\": []}")) {
      Path file = Files.writeString(temp.resolve("other"), content);
      assertThatThrownBy(() -> KeyFile.create(file)).hasMessageContaining("exists");
      assertThatThrownBy(() -> KeyFile.read(file)).hasMessageContaining("is not a key file");
      assertThatThrownBy(() -> KeyFile.rotate(file)).hasMessageContaining("is not a key file");
      assertThat(file).hasContent(content);
    }
    assertThatThrownBy(() -> KeyFile.read(temp.resolve("absent")))
        .hasMessageContaining("there is no key file");
  }
}
