package dev.flotilla.bench.compare;

import dev.flotilla.bench.compare.client.Trial;
import dev.flotilla.bench.compare.client.Trial.Cell;
import dev.flotilla.bench.compare.server.Starter;
import dev.flotilla.bench.load.Mix;
import java.util.ArrayList;
import java.util.List;

/**
 * One database, and the kinds of client it is measured with.
 *
 * @param name identifier in results and options
 * @param title display name
 * @param what description of the setup, for the page
 * @param remark caveats about the results, for the page; may be empty
 * @param drivers class name of its {@code SystemDrivers}; only the client process loads it
 */
public record SystemUnderTest(
    String name,
    String title,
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
  public record ClientType(String name, String title) {}

  /** The benchmark cases of each trial. */
  List<Cell> cells(List<Integer> outstanding) {
    List<Cell> cells = new ArrayList<>();
    for (ClientType clientType : clientTypes) {
      for (Mix work : Trial.WORKLOADS) {
        outstanding.forEach(count -> cells.add(new Cell(clientType.name(), work, count)));
      }
    }
    return cells;
  }
}
