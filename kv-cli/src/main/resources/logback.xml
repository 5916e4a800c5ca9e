<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- Until a command opens its own log file: warnings only, or what the environment variable KV_LOG
     names, such as INFO; and never on stdout. -->
<configuration>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder><pattern>%level: %msg%n</pattern></encoder>
  </appender>
  <logger name="org.apache.ratis" level="${KV_LOG:-WARN}"/>
  <root level="${KV_LOG:-WARN}"><appender-ref ref="stderr"/></root>
</configuration>
