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

  <artifactId>kv-testkit</artifactId>
  <name>Kvorum testkit</name>
  <description>Test nodes, a movable clock and a contract for wrappers, for the tests of programs that use Kvorum.</description>

  <dependencies>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-api</artifactId></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-store</artifactId></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-fsm</artifactId></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-raft</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- For the annotation KvorumTest; a user's tests bring their own JUnit. -->
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><optional>true</optional></dependency>
  </dependencies>
</project>
