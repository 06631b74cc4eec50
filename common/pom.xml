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

  <artifactId>flotilla-common</artifactId>
  <name>Flotilla common code</name>
  <description>What several modules need: sockets, TLS, text, tasks, slots and the operations.</description>

  <properties>
    <main.release>21</main.release>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-proto</artifactId>
    </dependency>
    <!-- The transport over plain Netty, whose event loops all servers and channels of a process share. -->
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty</artifactId>
    </dependency>
    <!-- Its managers of keys and trusted authorities take new certificates while servers run. -->
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-util</artifactId>
    </dependency>
    <!-- Epoll's channel types; without the native part at run time the loops fall back to NIO. -->
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-classes-epoll</artifactId>
    </dependency>
    <!-- Epoll saves system calls and allocation against NIO on Linux (x86-64). -->
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <classifier>linux-x86_64</classifier>
      <scope>runtime</scope>
    </dependency>
    <!-- The same for 64-bit ARM. -->
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <classifier>linux-aarch_64</classifier>
      <scope>runtime</scope>
    </dependency>
    <!-- SnakeYAML Engine tells a text's encoding from its byte order mark. -->
    <dependency>
      <groupId>org.snakeyaml</groupId>
      <artifactId>snakeyaml-engine</artifactId>
    </dependency>
    <!-- SLF4J lets the embedding program choose where log lines go. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
  </dependencies>
</project>
