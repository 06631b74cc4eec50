package dev.flotilla.kv.state;

/**
 * The entry that a client's session stores for a command in order to deduplicate retries: the
 * response, and a 32-bit fingerprint of the command. The fingerprint distinguishes a retry from a
 * new command that reuses a sequence number, as when a client restarts and counts from 1 again.
 *
 * <p>After a hash collision the client receives an old response, and its command has no effect.
 * That happens for one in 4 billion reused numbers. The fingerprint does not resist deliberate
 * collisions, so a client must keep its id secret: anyone who knows the id can store entries in its
 * session.
 */
public record ExecutedCommand(int fingerprint, byte[] response) {
  /** The fingerprint of commands from storage format 1, which had none. It matches any command. */
  public static final int NO_FINGERPRINT = 0;

  boolean matches(int other) {
    return fingerprint == other || fingerprint == NO_FINGERPRINT;
  }

  static ExecutedCommand decode(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes);
    return new ExecutedCommand((int) reader.readNumber(), reader.readRest());
  }

  public byte[] encode() {
    long unsigned = Integer.toUnsignedLong(fingerprint);
    return new RecordWriter(RecordWriter.sizeOf(unsigned) + response.length)
        .writeNumber(unsigned)
        .writeBytes(response)
        .toArray();
  }
}
