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

  <!-- It is deployed because kv-cli depends on it. The BOM and the Javadoc site leave it out. -->
  <artifactId>kv-faults</artifactId>
  <name>Kvorum fault injection</name>
  <description>Replica processes, faults and history checkers. A part of the kv command, with no public names.</description>

  <dependencies>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-api</artifactId></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-store</artifactId></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-raft</artifactId></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-testkit</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
  </dependencies>
</project>
