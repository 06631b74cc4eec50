package dev.flotilla.client;

import java.util.List;
import java.util.Optional;

/**
 * A page of scan results.
 *
 * @param keys the keys, which may be fewer than the limit, or none
 * @param cursor the start of the next page, for {@link Request.Scan#after}, or empty on the last
 *     page
 */
public record KeyPage(List<StoredKey> keys, Optional<String> cursor) {
  public KeyPage {
    keys = List.copyOf(keys);
  }
}
