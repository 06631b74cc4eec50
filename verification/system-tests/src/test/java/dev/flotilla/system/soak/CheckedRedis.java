package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.SuiteSecurity.Party;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A {@link RespSocket} that throws an {@link IOException} for the errors of an outage, and an
 * {@link AssertionError} for any other.
 */
final class CheckedRedis implements AutoCloseable {
  private static final Pattern OUTAGE = Pattern.compile("-(TRYAGAIN|TIMEOUT|LOADING) .*");

  private final RespSocket socket;

  private CheckedRedis(RespSocket socket) {
    this.socket = socket;
  }

  /** Connects, and sends commands that set the connection's state, such as SELECT. */
  static CheckedRedis open(String address, String... commands) throws IOException {
    int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
    Socket socket = SuiteSecurity.socket(Party.USER);
    try {
      CheckedRedis connection = new CheckedRedis(new RespSocket(socket, port));
      String authorization = SuiteSecurity.headers().get("Authorization");
      if (authorization != null) {
        connection.call(authorization.replace("Bearer", "AUTH"));
      }
      for (String command : commands) {
        connection.call(command);
      }
      return connection;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  void send(String command) throws IOException {
    socket.write(RespSocket.command(command.split(" ", -1)));
  }

  String call(String command) throws IOException {
    send(command);
    return read();
  }

  /** Like {@link #call}, for arguments that contain spaces. */
  String callWords(String... words) throws IOException {
    socket.write(RespSocket.command(words));
    return read();
  }

  /** Sends a command that returns a string or nil. */
  Optional<String> string(String command) throws IOException {
    return Optional.of(call(command))
        .filter(reply -> !reply.equals("$-1"))
        .map(CheckedRedis::lastWord);
  }

  String read() throws IOException {
    String reply = socket.read();
    if (reply.equals(RespSocket.CLOSED) || OUTAGE.matcher(reply).matches()) {
      throw new IOException(reply);
    }
    assertThat(reply).doesNotStartWith("-");
    return reply;
  }

  static String lastWord(String reply) {
    return reply.substring(reply.lastIndexOf(' ') + 1);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
