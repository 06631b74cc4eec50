package dev.flotilla.bench.compare;

import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.ServerStarter;
import java.util.List;

/**
 * A database in the comparative benchmark, and the client types with which it is measured.
 *
 * @param name the identifier in results and options
 * @param subject the product under which the results are reported
 * @param variant a label that distinguishes setups of the same product; may be empty
 * @param description a description of the setup, for the report
 * @param caveats caveats about the results, for the report; may be empty
 * @param drivers the name of the class that creates the database's client drivers, which only the
 *     load generator's process loads
 */
record SystemUnderTest(
    String name,
    Subject subject,
    String variant,
    String description,
    String caveats,
    ServerStarter starter,
    String drivers,
    List<ClientType> clientTypes) {

  /**
   * A protocol and connection model.
   *
   * @param name the identifier that is passed to the drivers
   * @param title the display name
   */
  record ClientType(String name, String title) {}

  /** Returns the part of a report row's label that follows the product's name. */
  String variant(ClientType clientType, int outstanding) {
    return (variant.isEmpty() ? "" : variant + ", ")
        + clientType.title()
        + ", "
        + outstanding
        + " in flight";
  }
}
