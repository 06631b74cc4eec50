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

  <artifactId>flotilla-client</artifactId>
  <name>Flotilla client</name>
  <description>The Java client for applications. It has its own gRPC, Netty and Protocol Buffers under other package names, so it works beside any versions of them.</description>

  <properties>
    <main.release>21</main.release>
    <!-- OutsideProjectsIT tests this jar. -->
    <maven.test.skip>true</maven.test.skip>
  </properties>

  <dependencies>
    <!-- Optional, so that applications do not get it a second time: its classes and libraries are in this jar. -->
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-client-core</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- SLF4J lets the application choose where log lines go. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <!-- Micrometer measures requests in applications that have it. -->
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- OpenTelemetry traces requests in applications that have it. -->
    <dependency>
      <groupId>io.opentelemetry</groupId>
      <artifactId>opentelemetry-api</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- For applications that keep ShedLock's locks in the cluster. -->
    <dependency>
      <groupId>net.javacrumbs.shedlock</groupId>
      <artifactId>shedlock-core</artifactId>
      <optional>true</optional>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <version>${maven-shade-plugin.version}</version>
        <executions>
          <execution>
            <id>bundle</id>
            <phase>${bundle.phase}</phase>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <includes>
                  <include>dev.flotilla:*</include>
                  <include>io.grpc:*</include>
                  <include>io.netty:*</include>
                  <include>io.perfmark:*</include>
                  <include>io.github.resilience4j:*</include>
                  <include>com.github.ben-manes.caffeine:*</include>
                  <include>com.google.protobuf:*</include>
                  <include>com.google.guava:*</include>
                  <include>com.google.code.gson:*</include>
                  <include>org.snakeyaml:*</include>
                </includes>
                <excludes>
                  <exclude>io.netty:netty-transport-native-epoll</exclude>
                </excludes>
              </artifactSet>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>module-info.class</exclude>
                    <exclude>**/*.proto</exclude>
                    <exclude>*.txt</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/INDEX.LIST</exclude>
                    <exclude>META-INF/LICENSE*</exclude>
                    <exclude>META-INF/io.netty.versions.properties</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/proguard/**</exclude>
                    <exclude>META-INF/services/reactor.*</exclude>
                    <exclude>META-INF/versions/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>io.netty:netty-transport-classes-epoll</artifact>
                  <excludes>
                    <!-- Java warns when this class looks for native code. Without it, gRPC uses Java's own sockets. -->
                    <exclude>io/netty/channel/epoll/Epoll.class</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>com.google.protobuf:protobuf-java</artifact>
                  <excludes>
                    <!-- This class fetches sun.misc.Unsafe, of which Java 24 and later warn. Without it, Protocol Buffers
                         works as on a Java that has no Unsafe. It has no setting for that. -->
                    <exclude>com/google/protobuf/UnsafeUtil$1.class</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>org.snakeyaml:snakeyaml-engine</artifact>
                  <includes>
                    <include>org/snakeyaml/engine/v2/api/YamlUnicodeReader.class</include>
                  </includes>
                </filter>
              </filters>
              <relocations>
                <relocation>
                  <pattern>io.grpc</pattern>
                  <shadedPattern>dev.flotilla.shaded.grpc</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.netty</pattern>
                  <shadedPattern>dev.flotilla.shaded.netty</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.perfmark</pattern>
                  <shadedPattern>dev.flotilla.shaded.perfmark</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.github.resilience4j</pattern>
                  <shadedPattern>dev.flotilla.shaded.resilience4j</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.github.benmanes.caffeine</pattern>
                  <shadedPattern>dev.flotilla.shaded.caffeine</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.google</pattern>
                  <shadedPattern>dev.flotilla.shaded.google</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>dev.flotilla.proto</pattern>
                  <shadedPattern>dev.flotilla.shaded.proto</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>dev.flotilla.common</pattern>
                  <shadedPattern>dev.flotilla.shaded.common</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.snakeyaml</pattern>
                  <shadedPattern>dev.flotilla.shaded.snakeyaml</shadedPattern>
                </relocation>
              </relocations>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <manifestEntries>
                    <Implementation-Version>${project.version}</Implementation-Version>
                  </manifestEntries>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/LICENSE</resource>
                  <file>${maven.multiModuleProjectDirectory}/LICENSE</file>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- ModiTect adds the module's descriptor, which names classes that exist only in the filled jar. -->
      <plugin>
        <groupId>org.moditect</groupId>
        <artifactId>moditect-maven-plugin</artifactId>
        <version>${moditect-maven-plugin.version}</version>
        <executions>
          <execution>
            <id>module</id>
            <phase>${bundle.phase}</phase>
            <goals>
              <goal>add-module-info</goal>
            </goals>
            <configuration>
              <jvmVersion>base</jvmVersion>
              <overwriteExistingFiles>true</overwriteExistingFiles>
              <module>
                <moduleInfoFile>${project.basedir}/src/main/module/module-info.java</moduleInfoFile>
              </module>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- The filled jar of an earlier build would pass as up to date, and its classes would stay. -->
          <forceCreation>true</forceCreation>
        </configuration>
        <executions>
          <execution>
            <id>sources</id>
            <phase>${release.phase}</phase>
            <goals>
              <goal>jar</goal>
            </goals>
            <configuration>
              <classifier>sources</classifier>
              <classesDirectory>${project.basedir}/../src/main/java</classesDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
        <configuration>
          <sourcepath>${project.basedir}/../src/main/java</sourcepath>
          <!-- The sources have no module descriptor, although the jar has. -->
          <legacyMode>true</legacyMode>
          <!-- The other packages are internal. -->
          <sourceFileIncludes>
            <sourceFileInclude>dev/flotilla/client/*.java</sourceFileInclude>
            <sourceFileInclude>dev/flotilla/client/opentelemetry/*.java</sourceFileInclude>
            <sourceFileInclude>dev/flotilla/client/shedlock/*.java</sourceFileInclude>
          </sourceFileIncludes>
        </configuration>
      </plugin>
      <!-- Maven's own execution would be the first of its phase, and install the jar before it is filled. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-install-plugin</artifactId>
        <executions>
          <execution>
            <id>default-install</id>
            <phase>none</phase>
          </execution>
          <execution>
            <id>install-bundle</id>
            <goals>
              <goal>install</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-deploy-plugin</artifactId>
        <executions>
          <execution>
            <id>stage</id>
            <phase>${release.phase}</phase>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
