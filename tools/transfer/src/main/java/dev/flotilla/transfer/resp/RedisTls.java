package dev.flotilla.transfer.resp;

import java.io.IOException;
import java.net.Socket;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings for a {@code rediss} URL. A null {@code context} trusts the system's certificate
 * authorities. The {@code serverName} is sent with SNI and expected in the certificate, and is null
 * for the URL's host.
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
