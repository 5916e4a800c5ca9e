<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.kvorum</groupId>
    <artifactId>kvorum</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>kv-records</artifactId>
  <name>Kvorum records</name>
  <description>Tables with indexes, and work queues.</description>

  <dependencies>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-api</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-annotations</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>default-jar</id>
            <configuration>
              <forceCreation>true</forceCreation> <!-- never shade a shaded jar -->
              <archive>
                <manifestEntries><Automatic-Module-Name>io.kvorum.records</Automatic-Module-Name></manifestEntries>
              </archive>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The manifest of cron-utils names a jar that does not exist, which fails every build with
             -Xlint:path -Werror. Runtime scope would still fail the compilation of tests. -->
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <goals><goal>shade</goal></goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet><includes><include>com.cronutils:cron-utils</include></includes></artifactSet>
              <relocations>
                <relocation><pattern>com.cronutils</pattern><shadedPattern>kvorum.shaded.cronutils</shadedPattern></relocation>
              </relocations>
              <filters>
                <filter>
                  <artifact>com.cronutils:cron-utils</artifact>
                  <excludes><exclude>META-INF/MANIFEST.MF</exclude></excludes>
                </filter>
              </filters>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The published pom has no profiles, so users do not inherit this dependency. -->
      <id>shaded-libraries</id>
      <activation><activeByDefault>true</activeByDefault></activation>
      <dependencies>
        <dependency><groupId>com.cronutils</groupId><artifactId>cron-utils</artifactId></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
