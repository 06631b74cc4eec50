<?xml version="1.0" encoding="UTF-8"?>
<!-- RheaKV, the key-value store of SOFAJRaft, and a client for the load generator.
     Built by ../run on first use, apart from the project: it is no module of the root, and nothing of it is in the
     distribution. -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>dev.flotilla.compare</groupId>
  <artifactId>compare-rheakv</artifactId>
  <version>0.8.0</version>

  <name>Comparison with RheaKV</name>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <rheakv.version>1.3.15</rheakv.version>
    <slf4j.version>2.0.18</slf4j.version>
    <!-- The directory of Flotilla's own jars, set by ../run. -->
    <flotilla.lib>${project.basedir}/../../../launcher/target/flotilla/lib</flotilla.lib>
    <flotilla.version>0.8.0</flotilla.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.alipay.sofa</groupId>
      <artifactId>jraft-rheakv-core</artifactId>
      <version>${rheakv.version}</version>
    </dependency>
    <!-- Prints warnings and errors to the log file of each process; named with its interface, of which an older
         version would win otherwise. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
      <version>${slf4j.version}</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>${slf4j.version}</version>
    </dependency>
    <!-- The walls of the load generator. A file, since the project's modules are not installed anywhere. -->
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
