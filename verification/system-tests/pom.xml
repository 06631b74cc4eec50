<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.flotilla</groupId>
    <artifactId>flotilla</artifactId>
    <version>0.8.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>flotilla-system-tests</artifactId>
  <name>Flotilla system tests</name>
  <description>Tests of the whole product: clusters, faults, upgrades, packages, deployments and the manual.</description>

  <properties>
    <!-- A cluster in this JVM allocates a quarter of the heap as caches. Three at a time need three times the usual
         heap, with caches of the usual size. -->
    <fast.test.args>${concurrent.test.args} -Xmx3g -Dflotilla.memory.caches=228</fast.test.args>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <!-- Judges what clients of real processes were told. As sources, so that these tests need not wait for the simulator's. -->
    <test.fixtures>${maven.multiModuleProjectDirectory}/verification/simulation/history/src/main/java</test.fixtures>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-launcher</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <!-- Only for the order of the build: the tests' commands load these jars from their own folder. -->
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-backup-plugins</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- SnakeYAML reads manifests of several documents as maps. -->
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- A Redis client that is not ours tries the Redis port. -->
    <dependency>
      <groupId>io.lettuce</groupId>
      <artifactId>lettuce-core</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- OTLP's own messages and service, for a receiver of traces. -->
    <dependency>
      <groupId>io.opentelemetry.proto</groupId>
      <artifactId>opentelemetry-proto</artifactId>
      <version>${opentelemetry-proto.version}</version>
      <scope>test</scope>
    </dependency>
    <!-- What the client offers to ShedLock and to Spring Boot is tried with a cluster. -->
    <dependency>
      <groupId>net.javacrumbs.shedlock</groupId>
      <artifactId>shedlock-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-spring-boot-starter</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
      <exclusions>
        <!-- The server has the same classes from flotilla-client-core. -->
        <exclusion>
          <groupId>dev.flotilla</groupId>
          <artifactId>flotilla-client</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-health</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.session</groupId>
      <artifactId>spring-session-core</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Helm inside the JVM lints and renders the chart; its native library comes with it. -->
    <dependency>
      <groupId>com.marcnuri.helm-java</groupId>
      <artifactId>helm-java</artifactId>
      <scope>test</scope>
      <exclusions>
        <!-- A second binding beside logback. -->
        <exclusion>
          <groupId>org.slf4j</groupId>
          <artifactId>slf4j-simple</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- Testcontainers runs the image; docker-java's API comes with it. -->
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Selenium drives a real browser over the dashboard. -->
    <dependency>
      <groupId>org.seleniumhq.selenium</groupId>
      <artifactId>selenium-chrome-driver</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Its waiting for conditions. -->
    <dependency>
      <groupId>org.seleniumhq.selenium</groupId>
      <artifactId>selenium-support</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>fixtures</id>
            <goals>
              <goal>add-test-source</goal>
            </goals>
            <configuration>
              <sources>
                <source>${project.basedir}/src/fixtures/java</source>
                <source>${maven.multiModuleProjectDirectory}/launcher/src/fixtures/java</source>
              </sources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <!-- There is no main code. -->
          <execution>
            <id>default-jar</id>
            <phase>none</phase>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>full</id>
      <dependencies>
        <!-- Only for the order of the build: slow tests run these programs, and need the cores that their tests use. -->
        <dependency>
          <groupId>dev.flotilla</groupId>
          <artifactId>flotilla-simulation</artifactId>
          <version>${project.version}</version>
          <type>pom</type>
          <scope>test</scope>
          <exclusions>
            <exclusion>
              <groupId>*</groupId>
              <artifactId>*</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
        <dependency>
          <groupId>dev.flotilla</groupId>
          <artifactId>flotilla-bench</artifactId>
          <version>${project.version}</version>
          <type>pom</type>
          <scope>test</scope>
          <exclusions>
            <exclusion>
              <groupId>*</groupId>
              <artifactId>*</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
        <dependency>
          <groupId>dev.flotilla</groupId>
          <artifactId>flotilla-test</artifactId>
          <version>${project.version}</version>
          <type>pom</type>
          <scope>test</scope>
          <exclusions>
            <exclusion>
              <groupId>*</groupId>
              <artifactId>*</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <!-- Runs the start script's rehearsal before real processes are tested: they start as users' do, in half the time. -->
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>rehearse</id>
                <phase>pre-integration-test</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <skip>${skipTests}</skip>
                  <executable>${maven.multiModuleProjectDirectory}/flotilla</executable>
                  <arguments>
                    <argument>rehearse</argument>
                    <argument>processes</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <environmentVariables>
                <!-- Up to ten servers share the cores for a minute or two. To measure times, pass -Dtest.jit.level=4. -->
                <FLOTILLA_JAVA_OPTS>-XX:TieredStopAtLevel=${test.jit.level}</FLOTILLA_JAVA_OPTS>
                <FLOTILLA_MEMORY>1GiB</FLOTILLA_MEMORY>
                <!-- Its cleaner is an image to pull; the tests clean up after themselves. -->
                <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
                <!-- The engine is on this machine, since containers read files of it. Otherwise an image would be pulled to
                     find out, wherever the tests themselves run in a container. -->
                <TESTCONTAINERS_HOST_OVERRIDE>localhost</TESTCONTAINERS_HOST_OVERRIDE>
              </environmentVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
