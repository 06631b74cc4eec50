<?xml version="1.0" encoding="UTF-8"?>
<!-- db-scheduler on PostgreSQL for the benchmark of jobs.
     Built by bench/run on first use, apart from the project: it is no module of the root, and nothing of it is in the
     distribution. -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>dev.flotilla.compare</groupId>
  <artifactId>compare-db-scheduler</artifactId>
  <version>0.8.0</version>

  <name>Comparison with db-scheduler</name>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- The directory of Flotilla's own jars, set by bench/run. -->
    <flotilla.lib>${project.basedir}/../../../bench/target/flotilla/lib</flotilla.lib>
    <flotilla.version>0.8.0</flotilla.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.github.kagkarlsson</groupId>
      <artifactId>db-scheduler</artifactId>
      <version>16.12.0</version>
    </dependency>
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
      <version>42.7.15</version>
    </dependency>
    <dependency>
      <groupId>com.zaxxer</groupId>
      <artifactId>HikariCP</artifactId>
      <version>5.1.0</version>
    </dependency>
    <!-- Lets db-scheduler's statements join the application's transactions. -->
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-jdbc</artifactId>
      <version>7.1.0</version>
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
