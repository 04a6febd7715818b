# syntax=docker/dockerfile:1
# Built from the repository's root: docker build -f examples/docker/Dockerfile -t sinkron:3.0.0 .

FROM maven:3.10-eclipse-temurin-25 AS build
WORKDIR /source
COPY . .
RUN --mount=type=cache,target=/root/.m2 \
    mvn -B -q -pl examples -am -DskipTests package

FROM eclipse-temurin:25-jre
RUN groupadd --system --gid 10001 sinkron \
 && useradd --system --uid 10001 --gid sinkron --home-dir /var/lib/sinkron --shell /usr/sbin/nologin sinkron \
 && install -d -o sinkron -g sinkron -m 0750 /var/lib/sinkron
COPY --from=build --chown=root:root /source/examples/target/sinkron.jar /opt/sinkron/sinkron.jar
COPY --from=build --chown=root:root /source/examples/target/sinkron /opt/sinkron/sinkron
COPY --from=build --chown=root:root /source/LICENSE /opt/sinkron/LICENSE
COPY --from=build --chown=root:root /source/examples/src/main/resources/META-INF/licenses /opt/sinkron/licenses
# The ahead-of-time caches fit only the JVM and the jar that made them, so this stage makes them.
RUN chmod 755 /opt/sinkron/sinkron && /opt/sinkron/sinkron prepare
USER 10001:10001
WORKDIR /var/lib/sinkron
VOLUME /var/lib/sinkron
# A published port can't reach a container's loopback address. SINKRON_HTTP is for the server, SINKRON_HTTP_HOST for the demo.
# The server therefore needs TLS and tokens, or SINKRON_INSECURE=true; see docs/security.md.
ENV PATH=/opt/sinkron:$PATH \
    SINKRON_DATA_DIR=/var/lib/sinkron/data \
    SINKRON_HTTP=0.0.0.0:8081 \
    SINKRON_HTTP_HOST=0.0.0.0
# 7401: members and Java clients. 8081: the HTTP API.
EXPOSE 7401 8081
# The exec form and the launcher's exec make java process 1: it gets SIGTERM itself and drains.
STOPSIGNAL SIGTERM
# The shell's own sockets, or the base image's curl for TLS, so that no second JVM starts every few seconds.
# No child processes: Docker kills the shell of a check that times out, and Java would never reap its children.
HEALTHCHECK --interval=5s --timeout=3s --start-period=20s --retries=3 \
    CMD ["bash", "-c", "[[ -z $SINKRON_TLS_CERT ]] || exec curl -fsSk --noproxy '*' 'https://127.0.0.1:8081/health/ready?service=locks'; exec 3<>/dev/tcp/127.0.0.1/8081 && printf 'GET /health/ready?service=locks HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n' >&3 && read -r _ status _ <&3 && [[ $status == 200 ]]"]
ENTRYPOINT ["/opt/sinkron/sinkron", "-XX:MaxRAMPercentage=70", "-XX:+ExitOnOutOfMemoryError"]
CMD ["server"]
