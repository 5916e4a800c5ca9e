<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!-- Only tests. They run the jars that the Dockerfile names, so they come after both builds. -->
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.2.1</version>
    <relativePath/>
  </parent>

  <groupId>sample</groupId>
  <artifactId>kubernetes-tests</artifactId>
  <version>1</version>
  <name>Tests of the Kubernetes sample</name>

  <properties>
    <java.version>25</java.version>
    <kvorum.version>0.12.0-SNAPSHOT</kvorum.version>
    <!-- These take minutes: -Pnightly runs them too. -->
    <excludedGroups>nightly</excludedGroups>
  </properties>

  <dependencies>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-s3</artifactId><version>${kvorum.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-testkit</artifactId><version>${kvorum.version}</version><scope>test</scope></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <goals><goal>add-test-source</goal></goals>
            <configuration>
              <sources><source>../../kv-s3/src/fixtures/java</source></sources>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>nightly</id>
      <properties><excludedGroups/></properties>
    </profile>
    <profile>
      <!-- Takes Kvorum from a folder that it was deployed to: -Dkvorum.repository=file:/path -->
      <id>kvorum-repository</id>
      <activation><property><name>kvorum.repository</name></property></activation>
      <repositories>
        <repository>
          <id>kvorum</id>
          <url>${kvorum.repository}</url>
        </repository>
      </repositories>
    </profile>
  </profiles>
</project>
