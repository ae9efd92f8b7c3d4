<configuration>
  <appender name="CONSOLE" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{24} %.-4096msg%n%.-32768ex</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.ratis" level="WARN"/>
  <!-- Logs every broken connection, though Raft recovers by itself. -->
  <logger name="org.apache.ratis.grpc" level="ERROR"/>
  <logger name="io.grpc" level="WARN"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="org.eclipse.jetty" level="WARN"/>
  <!-- Would write the URLs of webhooks, which are secrets, and their bodies when the root level is DEBUG. -->
  <logger name="org.apache.hc" level="INFO"/>
  <!-- Warns at each start that our resources have a beta version. -->
  <logger name="io.fabric8.kubernetes.client.dsl.internal.VersionUsageUtils" level="ERROR"/>
  <root level="INFO">
    <appender-ref ref="CONSOLE"/>
  </root>
</configuration>
