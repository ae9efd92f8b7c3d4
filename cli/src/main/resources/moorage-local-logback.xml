<!-- Logging of the processes of a local cluster. Each rotates its log itself: at most four files of 16 MB. -->
<configuration>
  <appender name="FILE" class="ch.qos.logback.core.rolling.RollingFileAppender">
    <file>${moorage.log}</file>
    <rollingPolicy class="ch.qos.logback.core.rolling.FixedWindowRollingPolicy">
      <fileNamePattern>${moorage.log}.%i</fileNamePattern>
      <minIndex>1</minIndex>
      <maxIndex>3</maxIndex>
    </rollingPolicy>
    <triggeringPolicy class="ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy">
      <maxFileSize>16MB</maxFileSize>
    </triggeringPolicy>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{24} %.-4096msg%n%.-32768ex</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.ratis" level="WARN"/>
  <!-- Logs every broken connection, from which Raft recovers by itself. -->
  <logger name="org.apache.ratis.grpc" level="ERROR"/>
  <logger name="io.grpc" level="WARN"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="org.eclipse.jetty" level="WARN"/>
  <!-- Warns about every x-kubernetes-* keyword in a schema. -->
  <logger name="com.networknt" level="ERROR"/>
  <!-- Warns at each start that the custom resources have an alpha version. -->
  <logger name="io.fabric8.kubernetes.client.dsl.internal.VersionUsageUtils" level="ERROR"/>
  <!-- Its debug log has URLs, and so SAS tokens. -->
  <logger name="org.apache.hc" level="INFO"/>
  <!-- Logs every refusal that it throws, also the expected ones under a retention policy. -->
  <logger name="com.azure.storage.blob.specialized.BlobClientBase" level="OFF"/>
  <!-- See DeletionLog. -->
  <logger name="deletions" level="INFO"/>
  <root level="INFO">
    <appender-ref ref="FILE"/>
  </root>
</configuration>
