<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{24} %.-4096msg%n%.-32768ex</pattern>
    </encoder>
  </appender>
  <logger name="io.grpc" level="ERROR"/>
  <logger name="io.netty" level="WARN"/>
  <!-- Warns that our custom resources have the version v1beta1. -->
  <logger name="io.fabric8.kubernetes.client.dsl.internal.VersionUsageUtils" level="ERROR"/>
  <root level="${LOG_LEVEL:-INFO}">
    <appender-ref ref="out"/>
  </root>
</configuration>
