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

  <artifactId>kv-store</artifactId>
  <name>Kvorum store</name>
  <description>The multi-version store on RocksDB, its in-memory twin, its checker.</description>

  <dependencies>
    <dependency><groupId>io.kvorum</groupId><artifactId>kv-api</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId></dependency>
    <dependency><groupId>org.pcollections</groupId><artifactId>pcollections</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer-junit</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <!-- For users with a module path. The modules on top have none: packages of Ratis are
                 split over its jars. -->
            <id>default-jar</id>
            <configuration>
              <archive>
                <manifestEntries><Automatic-Module-Name>io.kvorum.store</Automatic-Module-Name></manifestEntries>
              </archive>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Code that the tests of two modules share, without a jar between them. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <goals><goal>add-test-source</goal></goals>
            <configuration>
              <sources><source>src/fixtures/java</source></sources>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Mutation tests of what decides visibility and of the codec: see kv-tests/README.md. -->
      <id>pit</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <version>${pitest.version}</version>
            <dependencies>
              <dependency>
                <groupId>org.pitest</groupId>
                <artifactId>pitest-junit5-plugin</artifactId>
                <version>${pitest.junit5.version}</version>
              </dependency>
            </dependencies>
            <executions>
              <execution>
                <phase>test</phase>
                <goals><goal>mutationCoverage</goal></goals>
              </execution>
            </executions>
            <configuration>
              <targetClasses>
                <param>io.kvorum.store.codec.*</param>
                <param>io.kvorum.store.memory.History</param>
                <param>io.kvorum.store.memory.Version</param>
                <param>io.kvorum.store.memory.Content</param>
                <param>io.kvorum.store.rocks.PendingBatch*</param>
                <param>io.kvorum.store.rocks.PendingVersions</param>
                <param>io.kvorum.store.rocks.OlderVersions</param>
                <param>io.kvorum.store.rocks.UndoWriter</param>
                <param>io.kvorum.store.rocks.View</param>
                <param>io.kvorum.store.rocks.BlockCount</param>
                <param>io.kvorum.store.rocks.BlockMap</param>
                <param>io.kvorum.store.rocks.CountedBlock</param>
                <param>io.kvorum.store.rocks.CountedBlock$*</param>
                <param>io.kvorum.store.rocks.QueriedKeys</param>
                <param>io.kvorum.store.rocks.RangeCheck</param>
                <param>io.kvorum.store.rocks.RangeCounts</param>
                <param>io.kvorum.store.rocks.RangeCounts$*</param>
              </targetClasses>
              <targetTests>
                <param>io.kvorum.store.codec.*Test</param>
                <param>io.kvorum.store.contract.*Test</param>
                <param>io.kvorum.store.badinput.*Test</param>
                <param>io.kvorum.store.check.*Test</param>
                <param>io.kvorum.store.snapshot.*Test</param>
                <param>io.kvorum.store.model.*Properties</param>
                <param>io.kvorum.store.rocks.RocksMvccStoreTest</param>
                <param>io.kvorum.store.rocks.OlderVersionsTest</param>
                <param>io.kvorum.store.rocks.DeepHistoriesTest</param>
                <param>io.kvorum.store.rocks.RangeCountsTest</param>
                <param>io.kvorum.store.rocks.CountedBlockProperties</param>
              </targetTests>
              <jvmArgs>
                <jvmArg>-Dkvorum.effort=0</jvmArg>
              </jvmArgs>
              <threads>1</threads>
              <timestampedReports>false</timestampedReports>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
