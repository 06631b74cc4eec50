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
 * @param context null to trust the system's authorities
 * @param serverName is sent with SNI and expected in the certificate; null for the URL's host
 * @param checksName false to accept a certificate for any name
 */
public record RedisTls(
    @Nullable SSLContext context, @Nullable String serverName, boolean checksName) {
  public static final RedisTls DEFAULT = new RedisTls(null, null, true);

  Socket secure(Socket plain, RedisAddress address) throws IOException {
    SSLSocketFactory factory =
        context == null
            ? (SSLSocketFactory) SSLSocketFactory.getDefault()
            : context.getSocketFactory();
    SSLSocket secure =
        (SSLSocket)
            factory.createSocket(
                plain, serverName == null ? address.host() : serverName, address.port(), true);
    SSLParameters parameters = secure.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm(checksName ? "HTTPS" : null);
    secure.setSSLParameters(parameters);
    secure.startHandshake();
    return secure;
  }
}
