package dev.flotilla.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives a JUnit test class the {@linkplain FlotillaServer#shared shared server}. Its methods and
 * constructors may take a {@code FlotillaClient}, which is closed after the test, and the {@link
 * FlotillaServer}. Beside {@code @SpringBootTest}, it also connects the application to that server.
 *
 * {@snippet :
 * @FlotillaTest
 * class VisitsTest {
 *   @Test
 *   void counts(FlotillaClient client) {
 *     assertEquals(1, client.add("visits", 1));
 *   }
 * }
 * }
 *
 * <p>The data stays from test to test. Give each test its own keys, or call {@code
 * client.deleteAll()}. If the server dies, the test fails with the end of the server's log.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@ExtendWith(FlotillaExtension.class)
public @interface FlotillaTest {}
