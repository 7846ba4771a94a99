effects:
- after start:
    Deployment default/shop:
    - set:
        entries:
          budget:
            object:
              apiVersion: policy/v1
              kind: PodDisruptionBudget
              metadata:
                name: shop-deployment
              spec:
                maxUnavailable: 1
                selector:
                  matchLabels:
                    app: shop
            readyWhen: exists
    StatefulSet default/shop:
    - set:
        entries:
          budget:
            object:
              apiVersion: policy/v1
              kind: PodDisruptionBudget
              metadata:
                name: shop-statefulset
              spec:
                maxUnavailable: 1
                selector:
                  matchLabels:
                    app: shop
            readyWhen: exists
end:
  objects:
    PodDisruptionBudget:
    - default/shop-statefulset
  sets:
  - StatefulSet default/shop is Ready
