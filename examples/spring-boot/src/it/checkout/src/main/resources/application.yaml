spring:
  jpa:
    open-in-view: false
    hibernate.ddl-auto: update
  sql.init:
    mode: always
    schema-locations: classpath:io/sinkron/outbox/schema-postgresql.sql
management:
  endpoint.health.probes.enabled: true
  endpoints.web.exposure.include: health,prometheus
sinkron:
  readiness: ""
