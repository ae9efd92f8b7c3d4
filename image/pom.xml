<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.moorage</groupId>
    <artifactId>moorage</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>moorage-image</artifactId>
  <name>Moorage: container image</name>
  <description>One image with the programs that run in Kubernetes. Built with the profile image; see docs/development/design/runtime.md.</description>

  <properties>
    <!-- Needs Java 24 or newer, and glibc and libstdc++ for RocksDB. Needs no shell. The digest fixes the content; renew it for
         each release: `docker buildx imagetools inspect eclipse-temurin:25-jre-noble` prints the present one. -->
    <jib.from.image>docker.io/library/eclipse-temurin:25-jre-noble@sha256:d9a39a23634650173f1e2bbc176227af9728587ecf0f4b62d53e9355cd7a19ab</jib.from.image>
    <jib.to.image>registry.invalid/moorage:${project.version}</jib.to.image>
    <image.archive>${project.build.directory}/moorage-image.tar</image.archive>
    <image.goal>build</image.goal>
    <!-- Files that the build adds to /app. -->
    <image.files>${project.build.directory}/files</image.files>
    <image.sharing>-Xshare:auto</image.sharing>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.moorage</groupId>
      <artifactId>moorage-cli</artifactId>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>${project.basedir}/..</directory>
        <includes>
          <include>LICENSE</include>
        </includes>
        <targetPath>META-INF</targetPath>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.cyclonedx</groupId>
        <artifactId>cyclonedx-maven-plugin</artifactId>
        <version>2.9.3</version>
        <executions>
          <execution>
            <!-- Scanners of images find the list of libraries in this directory. -->
            <phase>prepare-package</phase>
            <goals>
              <goal>makeBom</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.outputDirectory}/META-INF/sbom</outputDirectory>
              <outputName>moorage.cdx</outputName>
              <outputFormat>json</outputFormat>
              <includeTestScope>false</includeTestScope>
              <skipAttach>true</skipAttach>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <!-- Jib's own class path begins with a directory, and a class archive allows only jars. -->
            <id>class-path</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>build-classpath</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <prefix>/app/libs</prefix>
              <fileSeparator>/</fileSeparator>
              <pathSeparator>:</pathSeparator>
              <outputFile>${image.files}/class-path</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.google.cloud.tools</groupId>
        <artifactId>jib-maven-plugin</artifactId>
        <version>3.5.2</version>
        <configuration>
          <container>
            <!-- The container's arguments choose the program: a main class and its configuration file, or a command such as serve.
                 ImageCommand says what runs without any. -->
            <entrypoint>
              <arg>java</arg>
              <arg>${image.sharing}</arg>
              <!-- At its own address, the archive needs no changes, and the pods of a machine share its pages. -->
              <arg>-XX:+UnlockDiagnosticVMOptions</arg>
              <arg>-XX:ArchiveRelocationMode=0</arg>
              <!-- The JVM ignores an archive of another architecture, and should not warn about it. -->
              <arg>-Xlog:cds*=off</arg>
              <arg>-cp</arg>
              <arg>@/app/class-path</arg>
              <arg>io.moorage.cli.ImageCommand</arg>
            </entrypoint>
            <environment>
              <!-- Options of every program. Those that depend on the pod, such as the heap, are in JAVA_TOOL_OPTIONS. -->
              <JDK_JAVA_OPTIONS>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -XX:MetaspaceSize=128m</JDK_JAVA_OPTIONS>
              <!-- The options of serve, as in the launcher, and of its health check. Every pod of the chart and of the operator replaces them. -->
              <JAVA_TOOL_OPTIONS>${image.sharing} -Xlog:cds*=off -XX:+UseSerialGC -XX:-UsePerfData -Xms96m -XX:MaxRAMPercentage=35 -XX:MinHeapFreeRatio=15 -XX:MaxHeapFreeRatio=25 -XX:-ShrinkHeapInSteps -XX:TrimNativeHeapInterval=60000 -XX:+UseCompressedOops -XX:ReservedCodeCacheSize=240m -XX:+ExitOnOutOfMemoryError -XX:TieredStopAtLevel=1 -Djdk.reflect.useNativeAccessorOnly=true -XX:+UseTransparentHugePages -Djava.library.path=/app</JAVA_TOOL_OPTIONS>
              <!-- Java decodes file names by the locale. -->
              <LC_ALL>C.UTF-8</LC_ALL>
            </environment>
            <!-- Jib cannot declare a health check: github.com/GoogleContainerTools/jib/issues/676. -->
            <ports>
              <port>8000</port>
              <port>9000</port>
              <port>9001</port>
            </ports>
            <volumes>
              <volume>/data</volume>
            </volumes>
            <!-- Has no effect with an entrypoint, but Jib searches for a main class if it is missing. -->
            <mainClass>io.moorage.operator.OperatorMain</mainClass>
            <user>10001:10001</user>
            <workingDirectory>/tmp</workingDirectory>
            <creationTime>${project.build.outputTimestamp}</creationTime>
            <filesModificationTime>${project.build.outputTimestamp}</filesModificationTime>
            <labels>
              <org.opencontainers.image.title>Moorage</org.opencontainers.image.title>
              <org.opencontainers.image.description>Storage node, API server, operator, CSI driver and command of Moorage</org.opencontainers.image.description>
              <!-- GitHub's registry links the package to the repository by this label. -->
              <org.opencontainers.image.source>${project.url}</org.opencontainers.image.source>
              <org.opencontainers.image.version>${project.version}</org.opencontainers.image.version>
              <org.opencontainers.image.licenses>Apache-2.0</org.opencontainers.image.licenses>
            </labels>
          </container>
        </configuration>
        <executions>
          <execution>
            <id>image</id>
            <phase>package</phase>
            <goals>
              <goal>${image.goal}</goal>
            </goals>
            <configuration>
              <from>
                <!-- The property jib.from.platforms wins over these. -->
                <platforms>
                  <platform>
                    <os>linux</os>
                    <architecture>amd64</architecture>
                  </platform>
                  <platform>
                    <os>linux</os>
                    <architecture>arm64</architecture>
                  </platform>
                </platforms>
              </from>
              <extraDirectories>
                <paths>
                  <path>
                    <from>${image.files}</from>
                    <into>/app</into>
                  </path>
                  <path>
                    <from>${project.basedir}/root</from>
                    <into>/</into>
                  </path>
                </paths>
                <permissions>
                  <permission>
                    <file>/data</file>
                    <mode>777</mode>
                  </permission>
                  <permission>
                    <file>/bitnami/minio/data</file>
                    <mode>777</mode>
                  </permission>
                  <permission>
                    <file>/usr/local/bin/mc</file>
                    <mode>755</mode>
                  </permission>
                  <permission>
                    <file>/usr/local/bin/moorage</file>
                    <mode>755</mode>
                  </permission>
                </permissions>
              </extraDirectories>
              <outputPaths>
                <tar>${image.archive}</tar>
              </outputPaths>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- A class archive fits only the JVM that wrote it, and Jib runs nothing in an image. So a first image is unpacked here. It is
           for amd64, or for the one platform that jib.from.platforms names. -->
      <id>class-archive</id>
      <activation>
        <os>
          <name>linux</name>
        </os>
      </activation>
      <properties>
        <image.sharing>-XX:SharedArchiveFile=/app/image.jsa</image.sharing>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>com.google.cloud.tools</groupId>
            <artifactId>jib-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>first-image</id>
                <phase>prepare-package</phase>
                <goals>
                  <goal>buildTar</goal>
                </goals>
                <configuration>
                  <outputPaths>
                    <tar>${project.build.directory}/first-image.tar</tar>
                  </outputPaths>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <version>3.5.1</version>
            <executions>
              <execution>
                <id>class-archive</id>
                <phase>prepare-package</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>${project.basedir}/class-archive.sh</executable>
                  <arguments>
                    <argument>${project.build.directory}/first-image.tar</argument>
                    <argument>${project.basedir}/../cli/target/moorage/lib</argument>
                    <argument>${image.files}</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
