apiVersion: v2
name: flotilla
description: A sharded, linearizable key-value database in groups of three or five nodes, and its balancers.
type: application
version: 0.8.0
appVersion: "0.8.0"
# From 1.27, all required features (policy/v1, PVC retention policy) are enabled by default.
keywords: [database, key-value, raft]
