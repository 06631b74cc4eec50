<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>dev.flotilla</groupId>
  <artifactId>flotilla</artifactId>
  <version>0.8.0</version>
  <packaging>pom</packaging>

  <name>Flotilla</name>
  <description>A sharded, linearizable key-value database.</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <modules>
    <module>proto/kv</module>
    <module>proto/cluster</module>
    <module>proto/etcd</module>
    <module>proto</module>
    <module>common</module>
    <module>client</module>
    <module>client/bundle</module>
    <module>client/spring-boot-starter</module>
    <module>raft-node</module>
    <module>kv-fsm</module>
    <module>redis</module>
    <module>control</module>
    <module>tools/backup</module>
    <module>tools/backup-plugins</module>
    <module>tools/transfer</module>
    <module>load-balancer</module>
    <module>server</module>
    <module>verification/simulation</module>
    <module>bench</module>
    <module>bench/micro</module>
    <module>launcher</module>
    <module>client/test</module>
    <module>verification/system-tests</module>
  </modules>

  <properties>
    <java.release>25</java.release>
    <!-- The oldest Java that runs a module's main code. What applications depend on sets 21. -->
    <main.release>${java.release}</main.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.reporting.outputEncoding>UTF-8</project.reporting.outputEncoding>
    <!-- A fixed timestamp makes two builds of one commit produce the same jars. -->
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <!-- Where a module's jar goes; programs have a folder of jars that is their class path. -->
    <jar.directory>${project.build.directory}</jar.directory>

    <!-- -Pfull shows warnings, checks the format and runs all tests. -->
    <excludedGroups>slow</excludedGroups>
    <compiler.maxWarnings>1</compiler.maxWarnings>
    <maven.compiler.showWarnings>false</maven.compiler.showWarnings>

    <!-- -Prelease and -Pfull also make what is published: bills of materials, sources, Javadoc, a Maven repository. -->
    <release.phase>none</release.phase>
    <!-- Other builds fill the jars flotilla-client and flotilla-test only when they install them. -->
    <bundle.phase>install</bundle.phase>

    <!-- Compiled into every module's tests. -->
    <test.support>${maven.multiModuleProjectDirectory}/verification/testing/src/main</test.support>
    <!-- A further folder of sources for the tests of a module that sets this. -->
    <test.fixtures>${test.support}/java</test.fixtures>

    <!-- Libraries. Anything not named here has its version from the Spring Boot BOM. -->
    <spring-boot.version>4.2.1</spring-boot.version>
    <grpc.version>1.86.0</grpc.version>
    <netty.version>4.2.22.Final</netty.version>
    <protobuf.version>4.37.1</protobuf.version>
    <rocksdb.version>11.14.0</rocksdb.version>
    <hash4j.version>0.32.0</hash4j.version>
    <snakeyaml-engine.version>3.2</snakeyaml-engine.version>
    <luaj.version>3.0.1</luaj.version>
    <resilience4j.version>2.4.0</resilience4j.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <nimbus.version>10.11.2</nimbus.version>
    <!-- The sender for gRPC channels cannot be had in a newer version. -->
    <opentelemetry.version>1.68.0</opentelemetry.version>
    <opentelemetry-proto.version>1.11.0-alpha</opentelemetry-proto.version>
    <aws-sdk.version>2.61.10</aws-sdk.version>
    <tink.version>1.24.0</tink.version>
    <picocli.version>4.7.7</picocli.version>
    <jline.version>4.7.1</jline.version>
    <helm-java.version>0.0.21</helm-java.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <shedlock.version>7.12.0</shedlock.version>
    <jmh.version>1.37</jmh.version>
    <junit.version>6.1.3</junit.version>
    <archunit.version>1.5.1</archunit.version>

    <!-- Build tools. -->
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <google-java-format.version>2.0.0</google-java-format.version>
    <skipTests>false</skipTests>
    <cyclonedx-maven-plugin.version>2.9.3</cyclonedx-maven-plugin.version>
    <openapi-generator.version>7.29.0</openapi-generator.version>
    <exec-maven-plugin.version>3.8.1</exec-maven-plugin.version>
    <build-helper-maven-plugin.version>3.9.1</build-helper-maven-plugin.version>
    <maven-enforcer-plugin.version>3.8.0</maven-enforcer-plugin.version>
    <maven-antrun-plugin.version>3.2.0</maven-antrun-plugin.version>
    <maven-clean-plugin.version>3.5.0</maven-clean-plugin.version>
    <maven-resources-plugin.version>3.5.0</maven-resources-plugin.version>
    <maven-compiler-plugin.version>3.16.0</maven-compiler-plugin.version>
    <maven-surefire-plugin.version>3.7.0</maven-surefire-plugin.version>
    <maven-jar-plugin.version>3.5.1</maven-jar-plugin.version>
    <maven-dependency-plugin.version>3.11.0</maven-dependency-plugin.version>
    <maven-install-plugin.version>3.2.0</maven-install-plugin.version>
    <maven-deploy-plugin.version>3.2.0</maven-deploy-plugin.version>
    <maven-shade-plugin.version>3.6.2</maven-shade-plugin.version>
    <maven-javadoc-plugin.version>3.12.0</maven-javadoc-plugin.version>
    <moditect-maven-plugin.version>1.3.0.Final</moditect-maven-plugin.version>
    <protobuf-maven-plugin.version>5.1.14</protobuf-maven-plugin.version>
    <spotless-maven-plugin.version>3.12.0</spotless-maven-plugin.version>

    <!-- Error Prone options: every compilation has the first part, main code also has NullAway. -->
    <errorprone.args>-Xep:MissingSummary:OFF -Xep:ArrayRecordComponent:OFF -XepDisableWarningsInGeneratedCode -XepExcludedPaths:.*/generated-sources/.*</errorprone.args>
    <!-- More options for main code. The advisory checks take most of the time, so .ci/run leaves them out. -->
    <errorprone.more>-XepDisableWarningsInGeneratedCode</errorprone.more>
    <!-- Generated messages carry no null annotations, so NullAway must not assume anything of them. -->
    <nullaway.args>-Xep:NullAway:ERROR -XepOpt:NullAway:AnnotatedPackages=dev.flotilla -XepOpt:NullAway:UnannotatedSubPackages=dev.flotilla.proto.[a-z]+.v[0-9]+ -XepOpt:NullAway:JSpecifyMode=true -XepOpt:NullAway:CustomInitializerAnnotations=org.openjdk.jmh.annotations.Setup</nullaway.args>

    <!-- Most tests run their code too briefly for the optimising compiler to pay. Modules that compute much set 4. -->
    <test.jit.level>1</test.jit.level>
    <!-- JVM options of the tests; override with -Dtest.jvm.args=... -->
    <test.jvm.args>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -XX:+EnableDynamicAgentLoading -Xmx1g -Xss4m -XX:+UseParallelGC -XX:InlineSmallCode=500</test.jvm.args>
    <!-- Huge pages save page faults and TLB misses. Systems without them ignore the option. -->
    <huge.pages.args>-XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -Xlog:pagesize=off</huge.pages.args>
    <!-- More JVM options for a module's fast tests. The slow suites, -Pfull and .ci/test do not use them. -->
    <fast.test.args/>
    <!-- A value for fast.test.args that runs three test classes at a time. Tests may block threads of the common pool,
         so it grows too. No core is left for the optimising compiler. See IsolationTest. -->
    <concurrent.test.args>
      -Djunit.jupiter.execution.parallel.enabled=true
      -Djunit.jupiter.execution.parallel.mode.classes.default=concurrent
      -Djunit.jupiter.execution.parallel.config.strategy=fixed
      -Djunit.jupiter.execution.parallel.config.fixed.parallelism=3
      -Djunit.jupiter.execution.parallel.config.fixed.max-pool-size=3
      -Djava.util.concurrent.ForkJoinPool.common.parallelism=6
      -XX:TieredStopAtLevel=1
    </concurrent.test.args>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- This project's own modules. -->
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-proto-kv</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-proto-cluster</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-proto-etcd</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-proto</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-common</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-client-core</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-raft-node</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-kv-fsm</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-control</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-redis</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-transfer</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.luaj</groupId>
        <artifactId>luaj-jse</artifactId>
        <version>${luaj.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-backup</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-load-balancer</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-server</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-bench</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.flotilla</groupId>
        <artifactId>flotilla-simulation</artifactId>
        <version>${project.version}</version>
      </dependency>

      <!-- Bills of materials. The first to name a version wins, so the narrow ones stand before Spring Boot's. -->
      <!-- gRPC carries every call between nodes and between balancer and nodes; one version for all its parts. -->
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-bom</artifactId>
        <version>${grpc.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- Protocol Buffers is the wire format; the runtime must not be older than the generated code. -->
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-bom</artifactId>
        <version>${protobuf.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- Netty reads every byte from outside, so its newest patch is used, ahead of Spring Boot's. -->
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- OpenTelemetry makes and sends traces; one version for its API, SDK and exporter. -->
      <dependency>
        <groupId>io.opentelemetry</groupId>
        <artifactId>opentelemetry-bom</artifactId>
        <version>${opentelemetry.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- JUnit runs every test; the BOM keeps its engine, API and platform in step. -->
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- Spring Boot serves the HTTP API, and its BOM also chooses Micrometer, SLF4J, Logback,
           Caffeine, JSpecify, SnakeYAML, AssertJ and Awaitility, so that one tested set is used throughout. -->
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>${spring-boot.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>

      <!-- RocksDB stores the state machine's keys and values, which outgrow the heap. -->
      <dependency>
        <groupId>org.rocksdb</groupId>
        <artifactId>rocksdbjni</artifactId>
        <version>${rocksdb.version}</version>
      </dependency>
      <!-- Jackson's YAML parser is built on this library, whose reader also decodes users' files. -->
      <dependency>
        <groupId>org.snakeyaml</groupId>
        <artifactId>snakeyaml-engine</artifactId>
        <version>${snakeyaml-engine.version}</version>
      </dependency>
      <!-- hash4j has a fast, allocation-free XXH3-64 that is stable across versions and platforms. -->
      <dependency>
        <groupId>com.dynatrace.hash4j</groupId>
        <artifactId>hash4j</artifactId>
        <version>${hash4j.version}</version>
      </dependency>
      <!-- Resilience4j's retry gives the balancer bounded retries with jittered back-off. -->
      <dependency>
        <groupId>io.github.resilience4j</groupId>
        <artifactId>resilience4j-retry</artifactId>
        <version>${resilience4j.version}</version>
      </dependency>
      <!-- Resilience4j's Micrometer binding shows retries among the other metrics. -->
      <dependency>
        <groupId>io.github.resilience4j</groupId>
        <artifactId>resilience4j-micrometer</artifactId>
        <version>${resilience4j.version}</version>
      </dependency>
      <!-- Bouncy Castle makes certificates; the JDK has no public API for that. -->
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bcpkix-jdk18on</artifactId>
        <version>${bouncycastle.version}</version>
      </dependency>
      <!-- picocli parses the commands and prints their help. -->
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <!-- ShedLock's interfaces, which the client implements for applications that have it. -->
      <dependency>
        <groupId>net.javacrumbs.shedlock</groupId>
        <artifactId>shedlock-core</artifactId>
        <version>${shedlock.version}</version>
      </dependency>
      <!-- HdrHistogram records latencies without losing the tail, and corrects for coordinated omission. -->
      <dependency>
        <groupId>org.hdrhistogram</groupId>
        <artifactId>HdrHistogram</artifactId>
        <version>${hdrhistogram.version}</version>
      </dependency>
      <!-- JMH measures micro-benchmarks without the usual traps of warm-up and dead-code elimination. -->
      <dependency>
        <groupId>org.openjdk.jmh</groupId>
        <artifactId>jmh-core</artifactId>
        <version>${jmh.version}</version>
      </dependency>
      <!-- Helm as a library renders and lints the chart in tests, without Helm on the machine. -->
      <dependency>
        <groupId>com.marcnuri.helm-java</groupId>
        <artifactId>helm-java</artifactId>
        <version>${helm-java.version}</version>
      </dependency>
      <!-- ArchUnit holds the walls between packages and modules as ordinary tests. -->
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit</artifactId>
        <version>${archunit.version}</version>
        <scope>test</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <!-- Every module may say what can be null. -->
  <dependencies>
    <!-- JSpecify's annotations state which references may be null; NullAway checks them at compile time. -->
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>${exec-maven-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>${maven-clean-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>${maven-resources-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>${maven-install-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>${maven-deploy-plugin.version}</version>
          <executions>
            <execution>
              <!-- What applications depend on gives this a phase, and goes into the repository target/repository. -->
              <id>stage</id>
              <phase>none</phase>
              <goals>
                <goal>deploy</goal>
              </goals>
              <configuration>
                <altDeploymentRepository>stage::file:${maven.multiModuleProjectDirectory}/target/repository</altDeploymentRepository>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>${maven-javadoc-plugin.version}</version>
          <configuration>
            <release>${main.release}</release>
            <doclint>none</doclint>
            <quiet>true</quiet>
            <notimestamp>true</notimestamp>
            <detectOfflineLinks>false</detectOfflineLinks>
            <additionalJOptions>
              <additionalJOption>-J-XX:TieredStopAtLevel=1</additionalJOption>
            </additionalJOptions>
            <additionalOptions>--no-fonts</additionalOptions>
          </configuration>
          <executions>
            <execution>
              <id>javadoc</id>
              <phase>${release.phase}</phase>
              <goals>
                <goal>jar</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <!-- CycloneDX writes a program's software bill of materials, which vulnerability scanners read. -->
        <plugin>
          <groupId>org.cyclonedx</groupId>
          <artifactId>cyclonedx-maven-plugin</artifactId>
          <version>${cyclonedx-maven-plugin.version}</version>
          <executions>
            <execution>
              <id>bill-of-materials</id>
              <phase>${release.phase}</phase>
              <goals>
                <goal>makeBom</goal>
              </goals>
              <configuration>
                <projectType>application</projectType>
                <includeProvidedScope>false</includeProvidedScope>
                <outputFormat>json</outputFormat>
                <outputName>sbom.cdx</outputName>
                <outputDirectory>${project.build.directory}/flotilla</outputDirectory>
                <skipNotDeployed>false</skipNotDeployed>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <!-- Puts a program's jars into one folder, its class path; for the modules that declare this plugin. -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>${maven-dependency-plugin.version}</version>
          <executions>
            <execution>
              <id>assemble-lib</id>
              <phase>process-classes</phase>
              <goals>
                <goal>copy-dependencies</goal>
              </goals>
              <configuration>
                <includeScope>runtime</includeScope>
                <outputDirectory>${jar.directory}</outputDirectory>
              </configuration>
            </execution>
          </executions>
        </plugin>

        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>build-helper-maven-plugin</artifactId>
          <version>${build-helper-maven-plugin.version}</version>
        </plugin>


        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>${maven-compiler-plugin.version}</version>
          <configuration>
            <release>${main.release}</release>
            <testRelease>${java.release}</testRelease>
            <parameters>true</parameters>
            <proc>none</proc>
          </configuration>
        </plugin>

        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>${maven-surefire-plugin.version}</version>
          <configuration>
            <argLine>${test.jvm.args} -XX:TieredStopAtLevel=${test.jit.level} ${huge.pages.args} ${fast.test.args}</argLine>
            <environmentVariables>
              <!-- The servers that these tests start live for seconds. -->
              <FLOTILLA_JAVA_OPTS>-XX:TieredStopAtLevel=1</FLOTILLA_JAVA_OPTS>
              <FLOTILLA_MEMORY>1GiB</FLOTILLA_MEMORY>
            </environmentVariables>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
        </plugin>

        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>${maven-surefire-plugin.version}</version>
          <configuration>
            <argLine>${test.jvm.args} -XX:TieredStopAtLevel=1</argLine>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
          <executions>
            <execution>
              <id>integration-tests</id>
              <goals>
                <goal>integration-test</goal>
                <goal>verify</goal>
              </goals>
            </execution>
          </executions>
        </plugin>

        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>${maven-jar-plugin.version}</version>
          <executions>
            <execution>
              <!-- As soon as there are classes, so that a program can be put together without any phase of the tests. -->
              <id>default-jar</id>
              <phase>process-classes</phase>
            </execution>
          </executions>
          <configuration>
            <outputDirectory>${jar.directory}</outputDirectory>
            <archive>
              <manifest>
                <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
              </manifest>
            </archive>
          </configuration>
        </plugin>

        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>${protobuf-maven-plugin.version}</version>
          <configuration>
            <protoc>${protobuf.version}</protoc>
            <!-- All .proto files are in one folder and import only each other. Each module selects its part. -->
            <sourceDirectories>
              <sourceDirectory>${maven.multiModuleProjectDirectory}/proto/src/main/protobuf</sourceDirectory>
            </sourceDirectories>
            <ignoreProjectDependencies>true</ignoreProjectDependencies>
            <outputDirectory>${project.build.directory}/generated-sources/messages</outputDirectory>
            <plugins>
              <plugin kind="binary-maven">
                <groupId>io.grpc</groupId>
                <artifactId>protoc-gen-grpc-java</artifactId>
                <version>${grpc.version}</version>
                <!-- gRPC's own marker annotation is enough; javax.annotation is not on the class path. -->
                <options>@generated=omit</options>
              </plugin>
            </plugins>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>generate</goal>
              </goals>
            </execution>
          </executions>
        </plugin>

        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>${spotless-maven-plugin.version}</version>
          <configuration>
            <java>
              <includes>
                <include>src/*/java/**/*.java</include>
                <include>.mvn/**/*.java</include>
                <include>verification/testing/src/main/java/**/*.java</include>
                <include>disk/src/main/java/**/*.java</include>
                <include>history/src/main/java/**/*.java</include>
                <include>model/src/main/java/**/*.java</include>
              </includes>
              <googleJavaFormat>
                <version>${google-java-format.version}</version>
                <style>GOOGLE</style>
              </googleJavaFormat>
            </java>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>${maven-enforcer-plugin.version}</version>
        <inherited>false</inherited>
        <executions>
          <execution>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireMavenVersion>
                  <version>3.10</version>
                  <message>Flotilla needs Maven 3.10 or newer: unpack it from https://maven.apache.org, and put its bin on the PATH.</message>
                </requireMavenVersion>
                <requireJavaVersion>
                  <version>${java.release}</version>
                  <message>Flotilla needs a JDK ${java.release}: unpack one from https://adoptium.net into ~/jdk, and then 'export JAVA_HOME=~/jdk'.</message>
                </requireJavaVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- The published poms name this one as their parent. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-deploy-plugin</artifactId>
        <inherited>false</inherited>
        <executions>
          <execution>
            <id>stage</id>
            <phase>${release.phase}</phase>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- `mvn -Dquick process-classes` makes what can be started and nothing else; the flotilla script does so. Its files
         lie apart, so that a later build still checks every class. -->
    <profile>
      <id>quick</id>
      <activation>
        <property>
          <name>quick</name>
        </property>
      </activation>
      <build>
        <directory>${project.basedir}/target/quick</directory>
      </build>
    </profile>

    <!-- The flotilla script has compared this module's checksums, and leaves them only if its classes are up to date. -->
    <profile>
      <id>up-to-date</id>
      <activation>
        <property>
          <name>quick</name>
          <value>incremental</value>
        </property>
        <file>
          <exists>${basedir}/target/quick/checksums</exists>
        </file>
      </activation>
      <properties>
        <protobuf.skip>true</protobuf.skip>
        <maven.resources.skip>true</maven.resources.skip>
        <maven.main.skip>true</maven.main.skip>
      </properties>
    </profile>

    <!-- What -Dquick leaves out: the tests and their libraries. -->
    <profile>
      <id>checks</id>
      <activation>
        <property>
          <name>!quick</name>
        </property>
      </activation>
      <dependencies>
        <!-- JUnit Jupiter is the API and engine of the tests. -->
        <dependency>
          <groupId>org.junit.jupiter</groupId>
          <artifactId>junit-jupiter</artifactId>
          <scope>test</scope>
        </dependency>
        <!-- JUnit's launcher tells the test support what failed. -->
        <dependency>
          <groupId>org.junit.platform</groupId>
          <artifactId>junit-platform-launcher</artifactId>
          <scope>test</scope>
        </dependency>
        <!-- AssertJ makes failed assertions say what was found. -->
        <dependency>
          <groupId>org.assertj</groupId>
          <artifactId>assertj-core</artifactId>
          <scope>test</scope>
        </dependency>
        <!-- Awaitility waits for a condition in tests over real sockets, in place of sleeping. -->
        <dependency>
          <groupId>org.awaitility</groupId>
          <artifactId>awaitility</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.tngtech.archunit</groupId>
          <artifactId>archunit</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
      <build>
        <testResources>
          <testResource>
            <directory>src/test/resources</directory>
          </testResource>
          <testResource>
            <directory>${test.support}/resources</directory>
          </testResource>
          <testResource>
            <directory>${test.support}/filtered</directory>
            <filtering>true</filtering>
          </testResource>
        </testResources>
        <plugins>
          <!-- A program's class path is its whole folder, so the jars of an earlier build must not stay there.
               The program's own jar keeps its time, so that the start caches stay valid. -->
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-clean-plugin</artifactId>
            <executions>
              <execution>
                <id>earlier-jars</id>
                <phase>process-classes</phase>
                <goals>
                  <goal>clean</goal>
                </goals>
                <configuration>
                  <excludeDefaultDirectories>true</excludeDefaultDirectories>
                  <filesets>
                    <fileset>
                      <directory>${project.build.directory}/flotilla/lib</directory>
                      <excludes>
                        <exclude>${project.build.finalName}.jar</exclude>
                      </excludes>
                    </fileset>
                  </filesets>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>build-helper-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>test-support</id>
                <goals>
                  <goal>add-test-source</goal>
                </goals>
                <configuration>
                  <sources>
                    <source>${test.support}/java</source>
                    <source>${test.fixtures}</source>
                  </sources>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <compilerArgs>
                <!-- Warnings about sun.misc.Signal cannot be switched off, and the JDK has no other way to handle signals. -->
                <arg>-Xmaxwarns</arg>
                <arg>${compiler.maxWarnings}</arg>
              </compilerArgs>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!-- deploy/packages/build.sh builds with this. -->
    <profile>
      <id>release</id>
      <properties>
        <release.phase>package</release.phase>
        <bundle.phase>package</bundle.phase>
      </properties>
    </profile>

    <!-- `mvn verify -Pfull` adds lint, the check of the format, and the slow tests, *IT: injected bugs, faults, containers, a browser. -->
    <profile>
      <id>full</id>
      <properties>
        <maven.compiler.showWarnings>true</maven.compiler.showWarnings>
        <compiler.maxWarnings>100</compiler.maxWarnings>
        <release.phase>package</release.phase>
        <bundle.phase>package</bundle.phase>
        <excludedGroups/>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>check-format</id>
                <goals>
                  <goal>check</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <!-- Without fast.test.args, because the slow tests need the machine to themselves. -->
              <argLine>${test.jvm.args} -XX:TieredStopAtLevel=${test.jit.level}</argLine>
            </configuration>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <annotationProcessorPaths>
                <!-- Error Prone finds common mistakes as compile errors. -->
                <path>
                  <groupId>com.google.errorprone</groupId>
                  <artifactId>error_prone_core</artifactId>
                  <version>${errorprone.version}</version>
                </path>
                <!-- NullAway proves at compile time that no null is dereferenced where none is declared. -->
                <path>
                  <groupId>com.uber.nullaway</groupId>
                  <artifactId>nullaway</artifactId>
                  <version>${nullaway.version}</version>
                </path>
              </annotationProcessorPaths>
              <compilerArgs combine.children="append">
                <arg>-Xlint:all,-processing,-serial,-classfile</arg>
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
              </compilerArgs>
            </configuration>
            <executions>
              <execution>
                <id>default-compile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <arg>-Xplugin:ErrorProne ${errorprone.args} ${errorprone.more} ${nullaway.args}</arg>
                  </compilerArgs>
                </configuration>
              </execution>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <!-- Only the checks that fail the build: the advisory ones take most of the time. -->
                    <arg>-Xplugin:ErrorProne ${errorprone.args} -XepDisableAllWarnings -Xep:NullAway:OFF</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
