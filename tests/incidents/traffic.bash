# Causes runs, requests and a complete flow, so that rates and quantiles have values.
configurator retry reports
configurator retry websites
configurator flow approve upgrades shop/catalog
kubectl wait upgrade catalog --namespace shop --for 'jsonpath={.status.phase}=Succeeded'
configurator flow restart upgrades shop/catalog
"$INCIDENTS/cause.sh" "$KUBECONFIG" approval
kubectl create serviceaccount reviewed --namespace marketing --dry-run=server
