<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.flotilla</groupId>
    <artifactId>flotilla</artifactId>
    <version>0.3.0</version>
  </parent>

  <artifactId>flotilla-launcher</artifactId>
  <name>Flotilla launcher</name>
  <description>The flotilla command: a local cluster, one node, the balancer, admin and data commands.</description>

  <dependencies>
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-server</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-backup</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <!-- JLine edits the lines of flotilla shell. With the provider ffm it needs none of its native libraries. -->
    <dependency>
      <groupId>org.jline</groupId>
      <artifactId>jline-reader</artifactId>
      <version>${jline.version}</version>
      <exclusions>
        <exclusion>
          <groupId>org.jline</groupId>
          <artifactId>jline-native</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.jline</groupId>
      <artifactId>jline-terminal-ffm</artifactId>
      <version>${jline.version}</version>
      <exclusions>
        <exclusion>
          <groupId>org.jline</groupId>
          <artifactId>jline-native</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- The JDK reads certificates but makes none; Bouncy Castle signs those of the cluster's own authority. -->
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
    </dependency>
  </dependencies>

  <properties>
    <!-- The distribution: java -cp 'launcher/target/flotilla/lib/*' dev.flotilla.launcher.Main -->
    <jar.directory>${project.build.directory}/flotilla/lib</jar.directory>
    <!-- Judges what clients of real processes were told. As sources, so that these tests need not wait for the simulator's. -->
    <test.fixtures>${project.basedir}/../simulation/history/src/main/java</test.fixtures>
  </properties>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <mainClass>dev.flotilla.launcher.Main</mainClass>
            </manifest>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>org.cyclonedx</groupId>
        <artifactId>cyclonedx-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>checks</id>
      <activation>
        <property>
          <name>!quick</name>
        </property>
      </activation>
      <dependencies>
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
    </profile>

    <profile>
      <id>full</id>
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
                  <executable>${project.basedir}/../flotilla</executable>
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

    <!-- With -Pfull: one process test again, with certificates and tokens. It uses the Java client, HTTP and etcd's API. -->
    <profile>
      <id>secure</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <executions>
              <execution>
                <id>secure</id>
                <goals>
                  <goal>integration-test</goal>
                  <goal>verify</goal>
                </goals>
                <configuration>
                  <test>EtcdFailoverIT</test>
                  <reportNameSuffix>secure</reportNameSuffix>
                  <summaryFile>${project.build.directory}/failsafe-reports/failsafe-summary-secure.xml</summaryFile>
                  <systemPropertyVariables>
                    <flotilla.secure>true</flotilla.secure>
                  </systemPropertyVariables>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
