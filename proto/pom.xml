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

  <artifactId>flotilla-proto</artifactId>
  <name>Flotilla wire protocol</name>
  <description>The messages and services of the wire, and the slot hash both sides must agree on.</description>

  <properties>
    <main.release>21</main.release>
  </properties>

  <dependencies>
    <!-- Most of the generated code is in the modules kv, cluster and etcd of this folder, which compile in parallel. -->
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-proto-kv</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-proto-cluster</artifactId>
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

  <build>
    <plugins>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <!-- These import from both kv and cluster. -->
          <includes>
            <include>flotilla/{exchange,recovery}/**</include>
          </includes>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
