end:
  config: {}
  events: []
  objects: []
  secrets: []
runs: []
