package dev.flotilla.kv.state;

/**
 * What a session stores of a command: the answer, and a 32-bit fingerprint of its content. The
 * fingerprint distinguishes a retry from a new command that reuses a sequence number, as when a
 * client restarts and counts from 1 again.
 *
 * <p>After a collision the client gets an old answer and its command has no effect. That happens to
 * one in 4 billion reused numbers. The fingerprint does not resist deliberate collisions; client
 * ids are secret for that reason.
 */
public record ExecutedCommand(int fingerprint, byte[] answer) {
  /** Of commands of format 1, which had none. It matches every command. */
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
    return new RecordWriter(RecordWriter.sizeOf(unsigned) + answer.length)
        .writeNumber(unsigned)
        .writeBytes(answer)
        .toArray();
  }
}
