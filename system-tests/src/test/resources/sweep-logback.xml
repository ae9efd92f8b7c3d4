<configuration>
  <appender name="transcript" class="ch.qos.logback.core.FileAppender">
    <file>${moorage.sweep.directory}/transcript</file>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %level [%thread] %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="io.moorage" level="INFO"/>
  <root level="WARN">
    <appender-ref ref="transcript"/>
  </root>
</configuration>
