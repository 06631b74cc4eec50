<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.flotilla</groupId>
    <artifactId>flotilla</artifactId>
    <version>0.8.0</version>
  </parent>

  <artifactId>flotilla-client-core</artifactId>
  <name>Flotilla client core</name>
  <description>The Java client: finds the cluster, routes by slot, remembers leaders, retries exactly once. Applications get it as flotilla-client.</description>

  <properties>
    <fast.test.args>${concurrent.test.args}</fast.test.args>
    <main.release>21</main.release>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-common</artifactId>
    </dependency>
    <!-- Caffeine is the bounded cache of leaders. -->
    <dependency>
      <groupId>com.github.ben-manes.caffeine</groupId>
      <artifactId>caffeine</artifactId>
    </dependency>
    <!-- Resilience4j's retry paces attempts, with jitter. -->
    <dependency>
      <groupId>io.github.resilience4j</groupId>
      <artifactId>resilience4j-retry</artifactId>
    </dependency>
    <!-- SLF4J lets the embedding program choose where log lines go. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <!-- Micrometer measures requests in applications that have it. -->
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- OpenTelemetry traces requests in applications that have it. -->
    <dependency>
      <groupId>io.opentelemetry</groupId>
      <artifactId>opentelemetry-api</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- ShedLock runs scheduled tasks on one of many servers; its locks can be in the cluster. -->
    <dependency>
      <groupId>net.javacrumbs.shedlock</groupId>
      <artifactId>shedlock-core</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- Logback prints the log lines of tests. -->
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
