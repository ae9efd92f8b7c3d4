<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{24} %.-4096msg%n%.-32768ex</pattern>
    </encoder>
  </appender>
  <logger name="io.grpc" level="ERROR"/>
  <logger name="io.netty" level="WARN"/>
  <!-- Its debug log has URLs, and so SAS tokens. -->
  <logger name="org.apache.hc" level="INFO"/>
  <!-- Logs every refusal that it throws, also the expected ones under a retention policy. -->
  <logger name="com.azure.storage.blob.specialized.BlobClientBase" level="OFF"/>
  <!-- See DeletionLog. -->
  <logger name="deletions" level="INFO"/>
  <root level="${LOG_LEVEL:-INFO}">
    <appender-ref ref="out"/>
  </root>
</configuration>
