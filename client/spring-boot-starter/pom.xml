<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.flotilla</groupId>
    <artifactId>flotilla</artifactId>
    <version>0.3.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>flotilla-spring-boot-starter</artifactId>
  <name>Flotilla Spring Boot starter</name>
  <description>The client, a cache manager and a health indicator for Spring Boot applications.</description>

  <dependencies>
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-client</artifactId>
    </dependency>
    <!-- Conditions and properties of auto-configurations. -->
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-autoconfigure</artifactId>
    </dependency>
    <!-- Health indicators, for applications that have the actuator. -->
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-health</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- HTTP sessions, for applications that have Spring Session. -->
    <dependency>
      <groupId>org.springframework.session</groupId>
      <artifactId>spring-session-core</artifactId>
      <optional>true</optional>
    </dependency>
  </dependencies>

  <properties>
    <main.release>21</main.release>
    <!-- Its tests need a cluster, so they are the launcher's. -->
    <maven.test.skip>true</maven.test.skip>
  </properties>
</project>
