package dev.flotilla.balancer.redis;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Withholds a client's close_notify alert from the TLS engine while replies are pending. TLS 1.3
 * lets a client close only its own direction, but Netty's BoringSSL engine then closes both.
 *
 * <p>The alert is encrypted, so it can be recognised only by the size of its record. A short data
 * record can have the same size. Such a record is forwarded as soon as more input follows, or an
 * incomplete command needs it.
 */
final class CloseNotifyDelay extends ByteToMessageDecoder {
  private static final int HEADER_BYTES = 5;
  private static final int FIRST_RECORD_TYPE = 20;
  private static final int ENCRYPTED = 23;

  /** The header, the alert, its inner content type, and the authentication tag. */
  private static final int ALERT_RECORD_BYTES = HEADER_BYTES + 2 + 1 + 16;

  /** The size of an alert record from the JDK's TLS implementation, which pads its records. */
  private static final int PADDED_RECORD_BYTES = ALERT_RECORD_BYTES + 16;

  private final BooleanSupplier hasPendingReplies;

  /** The handler's context while a record is withheld, and null otherwise. */
  private @Nullable ChannelHandlerContext withheldContext;

  CloseNotifyDelay(BooleanSupplier hasPendingReplies) {

    this.hasPendingReplies = hasPendingReplies;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf bytes, List<Object> records) {
    withheldContext = null;
    int type = bytes.getUnsignedByte(bytes.readerIndex());
    if (type < FIRST_RECORD_TYPE || type > ENCRYPTED) {
      context.pipeline().remove(this); // not TLS, which the next handlers reject
    } else if (bytes.readableBytes() >= HEADER_BYTES) {
      int size = HEADER_BYTES + bytes.getUnsignedShort(bytes.readerIndex() + 3);
      boolean mayBeAlert =
          type == ENCRYPTED && (size == ALERT_RECORD_BYTES || size == PADDED_RECORD_BYTES);
      if (mayBeAlert && size == bytes.readableBytes() && hasPendingReplies.getAsBoolean()) {
        withheldContext = context;
      } else if (size <= bytes.readableBytes()) {
        records.add(bytes.readRetainedSlice(size));
      }
    }
  }

  /** Forwards the withheld record, if there is one and no more replies are pending. */
  void releaseIfDrained() {
    ChannelHandlerContext context = withheldContext;
    if (context != null && !hasPendingReplies.getAsBoolean()) {
      withheldContext = null;
      context.executor().execute(() -> context.pipeline().fireChannelRead(Unpooled.EMPTY_BUFFER));
    }
  }
}
