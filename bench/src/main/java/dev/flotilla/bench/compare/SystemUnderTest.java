package dev.flotilla.bench.compare;

import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.Starter;
import java.util.List;

/**
 * One database, and the kinds of client it is measured with.
 *
 * @param name identifier in results and options
 * @param variant tells two setups of one subject apart; may be empty
 * @param what description of the setup, for the page
 * @param remark caveats about the results, for the page; may be empty
 * @param drivers class name of its {@code SystemDrivers}; only the client process loads it
 */
record SystemUnderTest(
    String name,
    Subject subject,
    String variant,
    String what,
    String remark,
    Starter starter,
    String drivers,
    List<ClientType> clientTypes) {

  /**
   * One client type.
   *
   * @param name identifier passed to the drivers
   * @param title display name
   */
  record ClientType(String name, String title) {}

  /** The name of a row, after that of the subject. */
  String variant(ClientType clientType, int outstanding) {
    return (variant.isEmpty() ? "" : variant + ", ")
        + clientType.title()
        + ", "
        + outstanding
        + " in flight";
  }
}
