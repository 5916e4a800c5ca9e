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

  <artifactId>kvorum-spring-boot-starter</artifactId>
  <name>Kvorum Spring Boot starter</name>
  <description>A replica as a bean, with its settings, health and metrics.</description>

  <properties>
    <kvorum.skipSpringBoot3>true</kvorum.skipSpringBoot3> <!-- .ci/long runs these tests -->
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- First: the JUnit of Spring Boot does not run jqwik. -->
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-dependencies</artifactId><version>${spring.boot.version}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-raft</artifactId></dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kv-metrics</artifactId>
      <exclusions>
        <!-- Metrics are there when the service has Micrometer. -->
        <exclusion><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId></exclusion>
      </exclusions>
    </dependency>
    <!-- For beans of tables and queues, and for JobHandler. -->
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-records</artifactId><optional>true</optional></dependency>
    <!-- For kvorum.backup.folder=s3://... -->
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-s3</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-actuator</artifactId><optional>true</optional></dependency>
    <!-- Each adapter is configured only where the service has its library. -->
    <dependency><groupId>org.springframework.integration</groupId><artifactId>spring-integration-core</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.springframework.session</groupId><artifactId>spring-session-core</artifactId><optional>true</optional></dependency>
    <dependency><groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-core</artifactId><optional>true</optional></dependency>
    <!-- For the filter that answers an outage with 503. -->
    <dependency><groupId>jakarta.servlet</groupId><artifactId>jakarta.servlet-api</artifactId><scope>provided</scope></dependency>
    <!-- For the annotation AutoConfigureTestKvorum. -->
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-testkit</artifactId><optional>true</optional></dependency>
    <!-- The compiler looks for the annotations of the actuator's classes. -->
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-annotations</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-faults</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-webmvc</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-security</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-session</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-test-support</artifactId><scope>test</scope></dependency>
    <!-- Users mock their queue beans and spy on them. Spring Boot sets the version. -->
    <dependency><groupId>org.mockito</groupId><artifactId>mockito-core</artifactId><scope>test</scope></dependency>
    <!-- A real tracer, for the test that a trace follows a job. -->
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-tracing-bridge-brave</artifactId><scope>test</scope></dependency>
    <!-- One suite runs on the adapters and on the JDBC back ends that they replace. -->
    <dependency><groupId>org.springframework.session</groupId><artifactId>spring-session-jdbc</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.integration</groupId><artifactId>spring-integration-jdbc</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-provider-jdbc-template</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><scope>test</scope></dependency>
    <!-- For the tests of a scheduled job at a stop, and of a WebSocket at a logout. -->
    <dependency><groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-spring</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-websocket</artifactId><scope>test</scope></dependency>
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
              <sources><source>../kv-testkit/src/fixtures/java</source></sources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>default-jar</id>
            <configuration>
              <archive>
                <manifestEntries><Automatic-Module-Name>io.kvorum.spring</Automatic-Module-Name></manifestEntries>
              </archive>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path>
              <!-- Describes the properties for development environments. -->
              <groupId>org.springframework.boot</groupId>
              <artifactId>spring-boot-configuration-processor</artifactId>
              <version>${spring.boot.version}</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- Each further JVM would load Spring once more. -->
          <forkCount>1</forkCount>
          <systemPropertyVariables>
            <expected.spring.boot>${spring.boot.version}</expected.spring.boot>
          </systemPropertyVariables>
        </configuration>
        <executions>
          <execution>
            <!-- The same classes, with the jars of Spring Boot 3 in the place of those of 4. -->
            <id>on-spring-boot-3</id>
            <goals><goal>test</goal></goals>
            <configuration>
              <skipExec>${kvorum.skipSpringBoot3}</skipExec>
              <includes combine.self="override"><include>io/kvorum/spring/*Test.java</include></includes>
              <excludes>
                <exclude>**/ShedLockSuiteTest.java</exclude>
                <exclude>**/AdapterErrorsTest.java</exclude> <!-- loads the classes for Spring Boot 4 too -->
              </excludes>
              <reportNameSuffix>boot3</reportNameSuffix>
              <systemPropertyVariables>
                <expected.spring.boot>${spring.boot3.version}</expected.spring.boot>
              </systemPropertyVariables>
              <classpathDependencyExcludes>
                <exclude>org.springframework*:*</exclude>
                <exclude>org.apache.tomcat.embed:*</exclude>
                <exclude>jakarta.servlet:*</exclude>
                <exclude>io.micrometer:*</exclude>
                <exclude>io.projectreactor:*</exclude>
                <exclude>ch.qos.logback:*</exclude>
                <exclude>commons-logging:*</exclude>
                <exclude>org.yaml:*</exclude>
              </classpathDependencyExcludes>
              <additionalClasspathDependencies>
                <additionalClasspathDependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-web</artifactId><version>${spring.boot3.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-actuator</artifactId><version>${spring.boot3.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-security</artifactId><version>${spring.boot3.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-integration</artifactId><version>${spring.boot3.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><version>${spring.boot3.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework.session</groupId><artifactId>spring-session-core</artifactId><version>${spring.session3.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework.session</groupId><artifactId>spring-session-jdbc</artifactId><version>${spring.session3.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework.integration</groupId><artifactId>spring-integration-jdbc</artifactId><version>${spring.boot3.integration.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-websocket</artifactId><version>${spring.boot3.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>io.micrometer</groupId><artifactId>micrometer-tracing-bridge-brave</artifactId><version>${spring.boot3.tracing.version}</version></additionalClasspathDependency>
              </additionalClasspathDependencies>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
