package dev.flotilla.spring;

import jakarta.servlet.DispatcherType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.DelegatingFilterProxyRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.session.web.http.SessionRepositoryFilter;

/**
 * Registers Spring Session's servlet filter if Spring Boot has not, as in Spring Boot 4 without its
 * session module. A filter that is merely declared as a bean is skipped for error and async
 * dispatches, in which Spring Security would then find no authenticated user.
 */
@AutoConfiguration(
    after = FlotillaSessionAutoConfiguration.class,
    afterName = {
      "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration",
      "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration"
    })
@ConditionalOnClass(name = "org.springframework.session.SessionRepository")
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnBean(
    type = "dev.flotilla.spring.FlotillaSessionRepository",
    name = SessionFilterAutoConfiguration.FILTER)
@ConditionalOnMissingBean(name = "sessionRepositoryFilterRegistration")
final class SessionFilterAutoConfiguration {
  static final String FILTER = "springSessionRepositoryFilter";

  @Bean
  DelegatingFilterProxyRegistrationBean flotillaSessionFilterRegistration() {
    var registration = new DelegatingFilterProxyRegistrationBean(FILTER);
    // Use a distinct name, because the application may register the filter too.
    registration.setName("flotillaSessionFilter");
    registration.setDispatcherTypes(
        DispatcherType.REQUEST, DispatcherType.ERROR, DispatcherType.ASYNC);
    registration.setOrder(SessionRepositoryFilter.DEFAULT_ORDER);
    return registration;
  }
}
