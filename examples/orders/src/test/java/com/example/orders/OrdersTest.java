package com.example.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.doThrow;
import static org.springframework.http.MediaType.APPLICATION_JSON;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.test.FlotillaTest;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.bean.override.mockito.MockitoSpyBean;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.test.web.servlet.assertj.MvcTestResult;
import org.springframework.web.context.WebApplicationContext;

@SpringBootTest
@FlotillaTest
class OrdersTest {
  // The tests share one server, so each has its own product, customer and order.
  private final String tea = unique();
  private final String ann = unique();
  private final String id = unique();

  @Autowired private Shop shop;
  @MockitoSpyBean private Bank bank;
  @MockitoSpyBean private Carrier carrier;
  private MockMvcTester http;

  @BeforeEach
  void offerFiveTeas(WebApplicationContext application) {
    http = MockMvcTester.from(application);
    setPrice(10_00);
    assertThat(http.post().uri("/products/{sku}/stock?add=5", tea)).hasStatusOk();
  }

  @Test
  void aDeliveryCannotLowerTheStock() {
    assertThat(http.post().uri("/products/{sku}/stock?add=-6", tea)).hasStatus(400);

    assertThat(shop.stock(tea)).isEqualTo(5);
  }

  @Test
  void aRepeatedOrderIsPlacedOnce() {
    assertThat(order(id, ann, 5)).bodyJson().extractingPath("total").isEqualTo(50_00);
    assertThat(order(id, ann, 5)).hasStatusOk();

    assertThat(shop.stock(tea)).isZero();
  }

  @Test
  void theStockIsNeverOversold() throws Exception {
    List<Integer> statuses = atOnce(8, () -> order(unique(), unique(), 2));

    assertThat(statuses).containsExactly(200, 200, 409, 409, 409, 409, 409, 409);
    assertThat(shop.stock(tea)).isEqualTo(1);
  }

  @Test
  void ordersAtTheSameTimeCannotExceedTheCredit() throws Exception {
    setPrice(60_00);

    assertThat(atOnce(4, () -> order(unique(), ann, 1))).containsExactly(200, 402, 402, 402);
  }

  @Test
  void anOrderThatHasLostItsLockChangesNothing(FlotillaClient client) {
    doAnswer(call -> client.delete("lock/{" + ann + "}")).when(bank).allowsDebt(eq(ann), anyLong());

    assertThat(order(id, ann, 1)).hasStatus(503);
    assertThat(http.get().uri("/orders/{id}", id)).hasStatus(404);
    assertThat(shop.stock(tea)).isEqualTo(5);
  }

  @Test
  void anOrderIsShippedAlthoughTheCarrierFailsAtFirst() {
    Order expected = new Order(new Purchase(ann, tea, 1), 10_00, null);
    doThrow(new IllegalStateException("no van"))
        .doReturn("parcel-7")
        .when(carrier)
        .book(any(), eq(expected));

    assertThat(order(id, ann, 1)).hasStatusOk();

    await()
        .untilAsserted(
            () -> assertThat(http.get().uri("/orders/{id}", id)).bodyText().contains("parcel-7"));
  }

  @Test
  void aPriceThatAnotherInstanceSetsReachesTheCache(FlotillaClient other) {
    assertThat(order(id, ann, 1)).hasStatusOk();

    other.put("product/" + tea, "{\"name\": \"Rare tea\", \"price\": 50000}");

    await().untilAsserted(() -> assertThat(order(unique(), ann, 6)).hasStatus(402));
  }

  private void setPrice(int cents) {
    String product = "{\"name\": \"Tea\", \"price\": %d}".formatted(cents);
    assertThat(put("/products/" + tea, product)).hasStatusOk();
  }

  private MvcTestResult order(String id, String customer, int quantity) {
    String purchase = "{\"customer\": \"%s\", \"sku\": \"%s\", \"quantity\": %d}";
    return put("/orders/" + id, purchase.formatted(customer, tea, quantity));
  }

  private MvcTestResult put(String path, String json) {
    return http.put().uri(path).contentType(APPLICATION_JSON).content(json).exchange();
  }

  /** Returns the sorted statuses of requests that run at the same time. */
  private static List<Integer> atOnce(int count, Callable<MvcTestResult> request) throws Exception {
    try (var threads = Executors.newFixedThreadPool(count)) {
      return threads.invokeAll(Collections.nCopies(count, request)).stream()
          .map(Future::resultNow)
          .map(result -> result.getResponse().getStatus())
          .sorted()
          .toList();
    }
  }

  private static String unique() {
    return UUID.randomUUID().toString();
  }
}
