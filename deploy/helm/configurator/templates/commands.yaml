# The API server checks who creates a Command. spec.requestedBy must be that user, who needs permission to create the subresource
# named after the verb, such as commands/approve. The policy applies to the whole cluster. Several releases may
# install it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ printf "%s-commands" (include "configurator.name" .) | quote }}
  {{- include "configurator.metadata" (list $) | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [configurator.dev]
        apiVersions: ["*"]
        operations: [CREATE]
        resources: [commands]
  validations:
    - expression: object.spec.requestedBy == request.userInfo.username
      messageExpression: "'spec.requestedBy must be the user who creates the Command: ' + request.userInfo.username"
      reason: Forbidden
    - expression: authorizer.group('configurator.dev').resource('commands').subresource(object.spec.verb.lowerAscii()).namespace(request.namespace).check('create').allowed()
      messageExpression: "'the verb ' + object.spec.verb + ' needs permission to create commands.configurator.dev/' + object.spec.verb.lowerAscii()"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ printf "%s-commands" (include "configurator.name" .) | quote }}
  {{- include "configurator.metadata" (list $) | nindent 2 }}
spec:
  policyName: {{ printf "%s-commands" (include "configurator.name" .) | quote }}
  validationActions: [Deny]
