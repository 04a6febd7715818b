<?xml version="1.0" encoding="UTF-8"?>
<!-- The server as operators install it: sinkron-VERSION-server.tar.gz -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>server</id>
  <formats>
    <format>tar.gz</format>
  </formats>
  <files>
    <file>
      <source>src/main/sh/sinkron</source>
      <fileMode>0755</fileMode>
    </file>
    <file>
      <source>${project.build.directory}/sinkron.jar</source>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>systemd/sinkron.service</source>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>../LICENSE</source>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>${project.build.directory}/sinkron.cdx.json</source>
      <fileMode>0644</fileMode>
    </file>
  </files>
  <fileSets>
    <fileSet>
      <directory>src/main/resources/META-INF/licenses</directory>
      <outputDirectory>licenses</outputDirectory>
      <fileMode>0644</fileMode>
    </fileSet>
  </fileSets>
</assembly>
