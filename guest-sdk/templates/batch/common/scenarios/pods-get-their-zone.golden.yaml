effects:
- after start:
    Pod default/api:
    - patch pods default/api:
        metadata:
          labels:
            example.org/zone: north
    Pod default/web:
    - patch pods default/web:
        metadata:
          labels:
            example.org/zone: north
end:
  objects:
    Pod:
    - default/api
    - default/web
