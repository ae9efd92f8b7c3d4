<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.moorage</groupId>
    <artifactId>moorage</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>moorage-admin</artifactId>
  <name>Moorage: administration</name>

  <properties>
    <test.slow>**/LargeClusterTest.java, **/LeaderLoadsTest.java, **/ManualChangesTest.java, **/*PlannerTest.java</test.slow>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.moorage</groupId>
      <artifactId>moorage-client</artifactId>
    </dependency>
    <dependency>
      <groupId>com.dynatrace.hash4j</groupId>
      <artifactId>hash4j</artifactId>
    </dependency>
    <dependency>
      <groupId>at.yawk.lz4</groupId>
      <artifactId>lz4-java</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
