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

  <artifactId>kvorum-bom</artifactId>
  <packaging>pom</packaging>
  <name>Kvorum BOM</name>
  <description>One version for all modules that a service may use.</description>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.kvorum</groupId><artifactId>kv-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kvorum</groupId><artifactId>kv-store</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kvorum</groupId><artifactId>kv-fsm</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kvorum</groupId><artifactId>kv-raft</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kvorum</groupId><artifactId>kv-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kvorum</groupId><artifactId>kv-records</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kvorum</groupId><artifactId>kv-metrics</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kvorum</groupId><artifactId>kv-s3</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kvorum</groupId><artifactId>kvorum-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kvorum</groupId><artifactId>kv-testkit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.kvorum</groupId><artifactId>kv-cli</artifactId><version>${project.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <plugin>
        <!-- Only the list above is published. The parent's list would impose the versions of our
             tests and tools on each project that imports this one. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration>
          <pomElements><dependencyManagement>interpolate</dependencyManagement></pomElements>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
