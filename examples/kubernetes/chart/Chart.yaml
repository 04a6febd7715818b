apiVersion: v2
name: sinkron
description: The members of a Sinkron cluster, which serves distributed locks, queues and caches
type: application
version: 0.9.0
appVersion: 0.9.0
