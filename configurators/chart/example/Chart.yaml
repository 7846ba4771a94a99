apiVersion: v2
name: guestbook
description: A small chart that uses the features of Helm that an operator must handle.
version: 1.0.0
appVersion: "1.0"
dependencies:
  - {name: cache, version: 1.0.0, condition: cache.enabled}
