package dev.flotilla.bench.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.MessageToMessageDecoder;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.LastHttpContent;
import java.net.URLEncoder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the load generator's HTTP/1.1 protocols. Requests are written directly into the
 * send buffer, to save CPU time on a machine that the client shares with the servers.
 */
public abstract class HttpProtocol implements Protocol<HttpAnswer> {
  private static final int MAX_BODY_BYTES = 8 << 20;
  private static final DefaultHttpHeadersFactory HEADERS =
      DefaultHttpHeadersFactory.headersFactory().withValidation(false);

  private final String versionAndHost;

  /** Creates a protocol that sends the given host:port in the Host header. */
  protected HttpProtocol(String authority) {
    this.versionAndHost = " HTTP/1.1\r\nHost: " + authority + "\r\n";
  }

  /** Percent-encodes bytes for a form or path. Generated keys and values need no encoding. */
  static byte[] percentEncode(byte[] bytes) {
    for (byte each : bytes) {
      if (!Character.isLetterOrDigit(each) && each != '-' && each != '_') {
        // %20 works in both forms and paths; a plus sign is literal in paths.
        return URLEncoder.encode(new String(bytes, UTF_8), UTF_8)
            .replace("+", "%20")
            .getBytes(ISO_8859_1);
      }
    }
    return bytes;
  }

  /**
   * Writes a request.
   *
   * @param line the method and path
   * @param headers additional headers, each terminated by CRLF
   */
  protected final void write(ByteBuf out, String line, String headers, byte[] body) {
    String head = line + versionAndHost + headers + "Content-Length: " + body.length + "\r\n\r\n";
    out.writeBytes(head.getBytes(ISO_8859_1)).writeBytes(body);
  }

  @Override
  public void addDecoder(ChannelPipeline pipeline) {
    HttpDecoderConfig config =
        new HttpDecoderConfig().setHeadersFactory(HEADERS).setTrailersFactory(HEADERS);
    pipeline.addLast(new HttpResponseDecoder(config), new ResponseAggregator());
  }

  @Override
  public boolean keepsAlive(HttpAnswer response) {
    return !"close".equalsIgnoreCase(response.header().apply("Connection"));
  }

  /** Aggregates the parts of a response. */
  private static final class ResponseAggregator extends MessageToMessageDecoder<HttpObject> {
    private final ByteBuf body = Unpooled.buffer(256, MAX_BODY_BYTES);
    private @Nullable HttpResponse head;

    @Override
    protected void decode(ChannelHandlerContext context, HttpObject part, List<Object> out) {
      if (part.decoderResult().isFailure()) {
        throw new DecoderException(part.decoderResult().cause());
      }
      if (part instanceof HttpResponse response) {
        head = response;
      }
      if (part instanceof HttpContent content) {
        body.writeBytes(content.content());
      }
      HttpResponse response = head;
      if (part instanceof LastHttpContent && response != null) {
        out.add(
            new HttpAnswer(
                response.status().code(), response.headers()::get, ByteBufUtil.getBytes(body)));
        body.clear();
      }
    }
  }
}
