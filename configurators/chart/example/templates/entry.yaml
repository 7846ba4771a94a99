apiVersion: guestbook.example.org/v1
kind: Entry
metadata:
  name: {{ .Release.Name }}
text: The first entry
