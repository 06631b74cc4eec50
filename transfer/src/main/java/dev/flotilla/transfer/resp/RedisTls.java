package dev.flotilla.transfer.resp;

import java.io.IOException;
import java.net.Socket;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings for a {@code rediss} URL.
 *
 * @param context the TLS context, or null to trust the system's certificate authorities
 * @param serverName the name sent with SNI and expected in the certificate, or null for the URL's
 *     host
 * @param verifiesHostname whether to verify the host name in the certificate
 */
public record RedisTls(
    @Nullable SSLContext context, @Nullable String serverName, boolean verifiesHostname) {
  public static final RedisTls DEFAULT = new RedisTls(null, null, /* verifiesHostname= */ true);

  Socket handshake(Socket plain, RedisAddress address) throws IOException {
    SSLSocketFactory factory =
        context == null
            ? (SSLSocketFactory) SSLSocketFactory.getDefault()
            : context.getSocketFactory();
    SSLSocket secure =
        (SSLSocket)
            factory.createSocket(
                plain, serverName == null ? address.host() : serverName, address.port(), true);
    SSLParameters parameters = secure.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm(verifiesHostname ? "HTTPS" : null);
    secure.setSSLParameters(parameters);
    secure.startHandshake();
    return secure;
  }
}
