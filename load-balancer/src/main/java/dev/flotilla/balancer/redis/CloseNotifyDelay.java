package dev.flotilla.balancer.redis;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a client's close_notify from the TLS engine while replies are owed. TLS 1.3 lets a client
 * close only its side, but BoringSSL's engine in Netty then closes both.
 *
 * <p>The alert is encrypted, so only its size gives it away. A few bytes of data look the same, and
 * are passed on as soon as more follows, or a command needs them.
 */
final class CloseNotifyDelay extends ByteToMessageDecoder {
  private static final int HEADER_BYTES = 5;
  private static final int FIRST_RECORD_TYPE = 20;
  private static final int ENCRYPTED = 23;

  /** The record header, the alert, its inner content type, and the authentication tag. */
  private static final int ALERT_RECORD_BYTES = HEADER_BYTES + 2 + 1 + 16;

  /** The JDK's TLS implementation pads its records. */
  private static final int PADDED_RECORD_BYTES = ALERT_RECORD_BYTES + 16;

  private final BooleanSupplier owesReplies;

  /** Not null while a record is held back. */
  private @Nullable ChannelHandlerContext holding;

  CloseNotifyDelay(BooleanSupplier owesReplies) {

    this.owesReplies = owesReplies;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf bytes, List<Object> records) {
    holding = null;
    int type = bytes.getUnsignedByte(bytes.readerIndex());
    if (type < FIRST_RECORD_TYPE || type > ENCRYPTED) {
      context.pipeline().remove(this); // the next handlers refuse it
    } else if (bytes.readableBytes() >= HEADER_BYTES) {
      int size = HEADER_BYTES + bytes.getUnsignedShort(bytes.readerIndex() + 3);
      boolean mayBeAlert =
          type == ENCRYPTED && (size == ALERT_RECORD_BYTES || size == PADDED_RECORD_BYTES);
      if (mayBeAlert && size == bytes.readableBytes() && owesReplies.getAsBoolean()) {
        holding = context;
      } else if (size <= bytes.readableBytes()) {
        records.add(bytes.readRetainedSlice(size));
      }
    }
  }

  /** Passes on the record that is held back, if no reply is owed any more. */
  void lookAgain() {
    ChannelHandlerContext context = holding;
    if (context != null && !owesReplies.getAsBoolean()) {
      holding = null;
      context.executor().execute(() -> context.pipeline().fireChannelRead(Unpooled.EMPTY_BUFFER));
    }
  }
}
