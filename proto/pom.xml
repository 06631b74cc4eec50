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
  <description>The messages and services of the wire.</description>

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
