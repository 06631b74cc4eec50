package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.flotilla.client.Codec;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Store;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

@Tag("slow")
final class StoreTest extends ClientPaths {
  record Order(String item, int count) {}

  private static final JsonMapper MAPPER = new JsonMapper();
  private static final Codec<Order> JSON =
      Codec.of(MAPPER::writeValueAsBytes, bytes -> MAPPER.readValue(bytes, Order.class));
  private static final Order TEA = new Order("tea", 2);

  @ParameterizedTest(autoCloseArguments = false)
  @MethodSource("clients")
  void valuesAreStoredWithoutAWrapper(FlotillaClient client) {
    Store<Order> orders = client.store("shop/order/", JSON);
    Order large = new Order("x".repeat(100_000), 1);
    orders.put("1", TEA);
    orders.put("2", large);
    client.transact(tx -> {
      orders.put(tx, "3", orders.get(tx, "1").orElseThrow());
      orders.delete(tx, "1");
      return null;
    });

    assertThat(client.get("shop/order/3").orElseThrow().text())
        .isEqualTo("{\"item\":\"tea\",\"count\":2}");
    assertThat(orders.entries()).containsExactly(Map.entry("2", large), Map.entry("3", TEA));
    assertThat(orders.delete("3")).isTrue();
    assertThat(orders.get("3")).isEmpty();
  }

  @Test
  void aWriteThatOmitsTheTransactionIsRefused() {
    Store<Order> orders = ann.store("shop/omitted/", JSON);
    ann.transact(_ -> {
      assertThatIllegalStateException().isThrownBy(() -> orders.put("1", TEA));
      assertThatIllegalStateException().isThrownBy(() -> orders.delete("1"));
      return null;
    });
    assertThat(orders.entries()).isEmpty();
  }

  @Test
  void aValueThatCannotBeDecodedIsNotTakenForAbsent() {
    Store<Order> orders = ann.store("shop/bad/", JSON);
    for (String bad : List.of("{", "null", "")) {
      ann.put("shop/bad/1", bad);
      assertThatIllegalStateException()
          .isThrownBy(() -> orders.get("1"))
          .withMessageContaining("'shop/bad/1' cannot be decoded");
      assertThatIllegalStateException().isThrownBy(() -> orders.entries().toList());
    }
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ann.store("shop/bad/", Codec.text()).put("2", "\ud83d"));
  }
}
