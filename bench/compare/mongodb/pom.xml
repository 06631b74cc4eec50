<?xml version="1.0" encoding="UTF-8"?>
<!-- A client of sharded MongoDB for the benchmark of transactions.
     Built by bench/run on first use, apart from the project: it is no module of the root, and nothing of it is in the
     distribution. -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>dev.flotilla.compare</groupId>
  <artifactId>compare-mongodb</artifactId>
  <version>0.8.0</version>

  <name>Comparison with MongoDB</name>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <mongodb.version>5.13.0</mongodb.version>
    <!-- The directory of Flotilla's own jars, set by bench/run. -->
    <flotilla.lib>${project.basedir}/../../../bench/target/flotilla/lib</flotilla.lib>
    <flotilla.version>0.8.0</flotilla.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.mongodb</groupId>
      <artifactId>mongodb-driver-sync</artifactId>
      <version>${mongodb.version}</version>
    </dependency>
    <!-- The load generator. A file, since the project's modules are not installed anywhere. -->
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-bench</artifactId>
      <version>${flotilla.version}</version>
      <scope>system</scope>
      <systemPath>${flotilla.lib}/flotilla-bench-${flotilla.version}.jar</systemPath>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <release>25</release>
          <parameters>true</parameters>
          <proc>none</proc>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
        <executions>
          <execution>
            <id>jars-for-the-class-path</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
              <excludeScope>system</excludeScope>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
