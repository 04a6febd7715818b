apiVersion: v2
name: sinkron
description: The members of a Sinkron cluster, which serves distributed locks, queues and caches
type: application
version: 3.0.0
appVersion: 3.0.0
