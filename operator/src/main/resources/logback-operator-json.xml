<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder class="io.moorage.operator.BoundedJsonEncoder">
      <withFormattedMessage>true</withFormattedMessage>
      <withMessage>false</withMessage>
      <withArguments>false</withArguments>
      <withContext>false</withContext>
      <withSequenceNumber>false</withSequenceNumber>
      <withNanoseconds>false</withNanoseconds>
    </encoder>
  </appender>
  <logger name="io.grpc" level="ERROR"/>
  <logger name="io.fabric8.kubernetes.client.dsl.internal.VersionUsageUtils" level="ERROR"/>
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
