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

  <artifactId>flotilla-test</artifactId>
  <name>Flotilla for tests</name>
  <description>A real Flotilla server for an application's tests, as a child process or in a container.</description>

  <properties>
    <main.release>21</main.release>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-client</artifactId>
      <version>${project.version}</version>
    </dependency>
    <!-- The client's classes for the compiler, in builds that do not fill the jar above. -->
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-client-core</artifactId>
      <scope>provided</scope>
    </dependency>
    <!-- Only for the order of the build: the server's jars are packed from their own folder. -->
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-launcher</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- The application brings its own versions of the rest, if it uses them. -->
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>dev.flotilla</groupId>
      <artifactId>flotilla-spring-boot-starter</artifactId>
      <version>${project.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-test</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-testcontainers</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- The filled jar of an earlier build would pass as up to date, and its server would stay. -->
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
              <classesDirectory>${project.build.sourceDirectory}</classesDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Puts the server's jars into this one as plain files, where neither the application's class path nor its
           version management reaches them. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>${maven-antrun-plugin.version}</version>
        <executions>
          <execution>
            <id>bundle</id>
            <phase>${bundle.phase}</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <property name="lib" location="${maven.multiModuleProjectDirectory}/launcher/target/flotilla/lib"/>
                <property name="rocksdb" value="rocksdbjni-${rocksdb.version}.jar"/>
                <property name="work" location="${project.build.directory}/bundle"/>
                <property name="jar" location="${project.build.directory}/${project.build.finalName}.jar"/>
                <!-- Without its zone, the time is stored alike in every zone. -->
                <property name="time" value="2026-01-01T00:00:00"/>
                <delete dir="${work}"/>
                <zip destfile="${work}/${rocksdb}" modificationtime="${time}">
                  <zipfileset src="${lib}/${rocksdb}" excludes="*linux32* *ppc64* *riscv* *s390x* *aarch64-musl* *.dll"/>
                </zip>
                <zip destfile="${work}/filled.jar" compress="false" modificationtime="${time}">
                  <zipfileset src="${jar}"/>
                  <zipfileset prefix="META-INF/flotilla-server" dir="${lib}" includes="*.jar" excludes="${rocksdb}"/>
                  <zipfileset prefix="META-INF/flotilla-server" file="${work}/${rocksdb}"/>
                </zip>
                <move file="${work}/filled.jar" tofile="${jar}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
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
