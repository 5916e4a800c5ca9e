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

  <artifactId>kv-bench</artifactId>
  <name>Kvorum benchmarks</name>
  <description>Benchmarks and their reports.</description>

  <properties>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.source.skip>true</maven.source.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <kvorum.tests>none</kvorum.tests> <!-- mvn verify builds the benchmarks; .ci/run tests them -->
    <kvorum.testJvms>2</kvorum.testJvms> <!-- many tests start replicas in processes of their own -->
  </properties>

  <dependencies>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-api</artifactId></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-store</artifactId></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-raft</artifactId></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-records</artifactId></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-testkit</artifactId></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-faults</artifactId></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-cli</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>org.apache.commons</groupId><artifactId>commons-rng-client-api</artifactId></dependency>
    <dependency><groupId>org.apache.commons</groupId><artifactId>commons-rng-sampling</artifactId></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
        <filtering>true</filtering> <!-- versions.properties -->
      </resource>
    </resources>
    <plugins>
      <plugin>
        <!-- For the kv script, which runs from target/classes: it asks for this file. -->
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>kv-classpath</id>
            <phase>process-classes</phase>
            <goals><goal>build-classpath</goal></goals>
            <configuration>
              <skip>${kv.classpath.skip}</skip>
              <includeScope>runtime</includeScope>
              <outputFile>${project.build.directory}/kv/dependencies</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path>
              <groupId>org.openjdk.jmh</groupId>
              <artifactId>jmh-generator-annprocess</artifactId>
              <version>${jmh.version}</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
