<configuration>
  <appender name="CONSOLE" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%msg%n</pattern>
    </encoder>
  </appender>
  <!-- Logs every refusal that it throws, also the expected ones under a retention policy. -->
  <logger name="com.azure.storage.blob.specialized.BlobClientBase" level="OFF"/>
  <root level="ERROR">
    <appender-ref ref="CONSOLE"/>
  </root>
</configuration>
