package dev.flotilla.common.net;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The shared secret that takes the place of certificates in a cluster without TLS, as one process
 * sees it. The file may appear or change while the process runs. Thread-safe.
 *
 * <p>The secret never travels. On each connection, the node first proves that it has the secret, by
 * an HMAC of the caller's nonce and its own address. Then the caller sends an HMAC of the node's
 * nonce with each call. So a listener at a wrong address learns nothing, and cannot pass the
 * challenge on to a real node. Nothing is encrypted.
 */
public final class ClusterSecret {
  /** The file's default name, in the data directory. */
  public static final String FILE_NAME = "cluster.secret";

  /** What a node tells a caller without the secret. */
  public static final String ADVICE =
      "access control is on, so nodes serve only callers that have the cluster's secret. Log in with"
          + " a token, or use the file "
          + FILE_NAME
          + " from a server's data directory: docs/operate/security.md#without-tls";

  /** The header with the caller's proof. */
  public static final Metadata.Key<byte[]> PROOF_HEADER =
      Metadata.Key.of("flotilla-proof-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** Anybody can get a proof from a node, and could guess a short secret from it. */
  private static final int MIN_CHARS = 32;

  private static final int MAX_FILE_BYTES = 1_024;
  private static final long RELOAD_NANOS = Duration.ofMillis(200).toNanos();
  private static final String ALGORITHM = "HmacSHA256";

  /**
   * One version of the secret. Each kind of proof has its own label, so none passes for another.
   */
  public static final class Key {
    private final byte[] text;

    private Key(String text) {
      this.text = text.getBytes(UTF_8);
    }

    public ByteString nodeProof(ByteString callerNonce, String nodeAddress) {
      return hmac("node " + nodeAddress, callerNonce);
    }

    public ByteString callerProof(ByteString nodeNonce) {
      return hmac("caller", nodeNonce);
    }

    /** Returns a value that may be published, and is equal for equal secrets. */
    public ByteString id() {
      return hmac("id", ByteString.EMPTY);
    }

    /** Returns a bearer token for the operations of nodes' HTTP ports, which gives no key. */
    public String httpToken() {
      return HexFormat.of().formatHex(hmac("http", ByteString.EMPTY).toByteArray());
    }

    /**
     * Returns whether a bearer token is the {@link #httpToken} or, from an operator, the secret.
     */
    public boolean acceptsBearer(String token) {
      byte[] given = token.getBytes(UTF_8);
      return MessageDigest.isEqual(given, text)
          || MessageDigest.isEqual(given, httpToken().getBytes(UTF_8));
    }

    private ByteString hmac(String label, ByteString nonce) {
      try {
        Mac mac = Mac.getInstance(ALGORITHM);
        mac.init(new SecretKeySpec(text, ALGORITHM));
        mac.update((label + "\n").getBytes(UTF_8));
        return ByteString.copyFrom(mac.doFinal(nonce.toByteArray()));
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("every JDK has " + ALGORITHM, e);
      }
    }
  }

  /** Loaded on first use, because most processes never need it. */
  private static final class Randomness {
    static final SecureRandom SOURCE = new SecureRandom();
  }

  private final Path file;
  private final boolean keepsPrivate;
  private final AtomicBoolean reloading = new AtomicBoolean();
  private final AtomicBoolean hasUnprovedCalls = new AtomicBoolean();
  private volatile @Nullable Key key;
  private volatile long loadedNanos;
  private volatile boolean required;
  private volatile Runnable listener = () -> {};

  private ClusterSecret(Path file, boolean keepsPrivate) {
    this.file = file;
    this.keepsPrivate = keepsPrivate;
  }

  /** Follows a file that need not exist yet. A missing or invalid file is no secret. */
  public static ClusterSecret follow(Path file) {
    ClusterSecret secret = new ClusterSecret(file, /* keepsPrivate= */ false);
    secret.reload();
    return secret;
  }

  /**
   * Like {@link #follow}, for the file in a data directory. All users of the machine may be able to
   * enter that, so a copy which they can read is closed to them.
   */
  public static ClusterSecret followOwn(Path file) {
    ClusterSecret secret = new ClusterSecret(file, /* keepsPrivate= */ true);
    secret.reload();
    return secret;
  }

  /** Follows a file that must hold a secret now. */
  public static ClusterSecret load(Path file) throws IOException {
    ClusterSecret secret = new ClusterSecret(file, /* keepsPrivate= */ false);
    secret.read();
    return secret;
  }

  public Path file() {
    return file;
  }

  /** Returns the secret, or null if there is none. Never blocks: it rereads in the background. */
  public @Nullable Key current() {
    if (System.nanoTime() - loadedNanos > RELOAD_NANOS && reloading.compareAndSet(false, true)) {
      Thread.startVirtualThread(() -> {
        try {
          reload();
        } finally {
          reloading.set(false);
        }
      });
    }
    return key;
  }

  private void reload() {
    try {
      read();
    } catch (IOException unusable) {
      // The last secret stays, so that deleting or rewriting the file does not split a cluster.
    }
  }

  private synchronized void read() throws IOException {
    loadedNanos = System.nanoTime();
    String text;
    try (InputStream in = Files.newInputStream(file)) {
      text = new String(in.readNBytes(MAX_FILE_BYTES), UTF_8).strip();
    }
    if (text.length() < MIN_CHARS) {
      throw new IOException(
          "%s is no secret: it needs at least %d random characters".formatted(file, MIN_CHARS));
    }
    if (keepsPrivate) {
      closeToOthers();
    }
    Key before = key;
    Key found = new Key(text);
    if (before == null || !MessageDigest.isEqual(before.text, found.text)) {
      key = found;
      listener.run();
    }
  }

  /** The file's group keeps its rights, by which an operator may share the secret on purpose. */
  private void closeToOthers() {
    try {
      Set<PosixFilePermission> permissions = new HashSet<>(Files.getPosixFilePermissions(file));
      if (permissions.removeAll(PosixFilePermissions.fromString("------rwx"))) {
        Files.setPosixFilePermissions(file, permissions);
      }
    } catch (IOException | UnsupportedOperationException ignored) {
      // The file is another user's, or its file system is read-only or has no permissions.
    }
  }

  /** Reads the file, after creating it if it is missing. Its directory must exist. */
  public synchronized void createIfAbsent() throws IOException {
    if (Files.notExists(file)) {
      Key known = key;
      write(
          known == null
              ? HexFormat.of().formatHex(nonce().concat(nonce()).toByteArray()).getBytes(UTF_8)
              : known.text);
    }
    read();
  }

  private void write(byte[] text) throws IOException {
    Path directory = file.toAbsolutePath().resolveSibling("");
    // Only its owner may read a temporary file.
    Path temporary = Files.createTempFile(directory, FILE_NAME, null);
    try {
      try (FileChannel out = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
        out.write(ByteBuffer.allocate(text.length + 1).put(text).put((byte) '\n').flip());
        out.force(true);
      }
      if (System.getProperty("user.name").equals("root")) {
        // The servers must be able to read what a command under sudo creates.
        Files.setOwner(temporary, Files.getOwner(directory));
      }
      Files.move(temporary, file);
      try (FileChannel entries = FileChannel.open(directory, StandardOpenOption.READ)) {
        entries.force(true);
      }
    } catch (IOException e) {
      Files.deleteIfExists(temporary);
      if (Files.notExists(file)) {
        throw e;
      }
      // Another process has created the file meanwhile.
    }
  }

  /** Sets what runs when the secret has appeared or changed. */
  public void onChange(Runnable newListener) {
    listener = newListener;
  }

  /**
   * Sets whether this process calls only nodes that prove that they have the secret. Returns
   * whether a running call would now be refused.
   */
  boolean setRequired(boolean isRequired) {
    required = isRequired;
    return isRequired && hasUnprovedCalls.getAndSet(false);
  }

  /** Returns whether a call to a node that has proved nothing may begin. */
  boolean beginUnprovedCall() {
    if (required) {
      return false;
    }
    hasUnprovedCalls.set(true);
    return !required; // setRequired may have missed this call
  }

  public static ByteString nonce() {
    byte[] bytes = new byte[16];
    Randomness.SOURCE.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  /** Compares in constant time. */
  public static boolean matches(ByteString expected, byte[] given) {
    return MessageDigest.isEqual(expected.toByteArray(), given);
  }

  /** Names a socket in a proof, in the same way at both ends of a connection. */
  public static String addressOf(@Nullable SocketAddress socket) {
    return socket instanceof InetSocketAddress inet && inet.getAddress() != null
        ? HexFormat.of().formatHex(inet.getAddress().getAddress()) + "/" + inet.getPort()
        : String.valueOf(socket);
  }
}
