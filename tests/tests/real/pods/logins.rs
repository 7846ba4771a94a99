//! The three logins to a real Vault, from the hosts' Pods.

use anyhow::Result;

use super::node::{INSTALL, Node};

const PREPARE: &str = r#"
export VAULT_CACERT=$NODE/ca.crt HOME=$PWD
vault=$NODE/servers/vault
kubectl create serviceaccount vault
kubectl create serviceaccount secrets
kubectl annotate serviceaccount secrets vault.hashicorp.com/role=shop
kubectl create clusterrolebinding vault --clusterrole system:auth-delegator --serviceaccount default:vault
$vault kv put secret/shop password=wv93Kd-of-vault
echo 'path "secret/data/shop" { capabilities = ["read"] }' | $vault policy write shop -
$vault write auth/kubernetes/config kubernetes_host=https://10.0.0.1 kubernetes_ca_cert=@"$NODE/ca.crt" \
  token_reviewer_jwt="$(kubectl create token vault)" disable_local_ca_jwt=true
$vault write auth/kubernetes/role/shop token_policies=shop token_type=batch audience=vault \
  bound_service_account_names=secrets bound_service_account_namespaces=default
$vault auth enable jwt
$vault write auth/jwt/config jwt_validation_pubkeys="$(openssl pkey -pubout -in "$NODE/sa.key")" jwt_supported_algs=RS256,ES256
$vault write auth/jwt/role/shop role_type=jwt token_policies=shop user_claim=sub bound_audiences=vault \
  bound_subject=system:serviceaccount:default:secrets
$vault write auth/approle/role/shop token_policies=shop
kubectl create secret generic vault --from-file "$NODE/ca.crt" \
  --from-literal role_id="$($vault read -field role_id auth/approle/role/shop/role-id)" \
  --from-literal secret_id="$($vault write -force -field secret_id auth/approle/role/shop/secret-id)"
for name in kubernetes jwt approle; do kubectl create configmap $name; kubectl label configmap $name login=yes; done
"#;
const OPERATOR: &str = r#"
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: logins}
spec:
  watch: {apiVersion: v1, kind: ConfigMap, namespaces: [default], labelSelector: {matchLabels: {login: "yes"}}}
  manages: [{apiVersion: v1, kind: Secret}]
  endpoints:
    - {name: kubernetes, url: &url "https://VAULT/v1/secret", ca: {secret: &secret {namespace: default, name: vault}},
       vault: {serviceAccount: &team {namespace: SameAsObject, name: secrets}}}
    - {name: jwt, url: *url, ca: {secret: *secret}, vault: {method: jwt, serviceAccount: *team}}
    - {name: approle, url: *url, ca: {secret: *secret}, vault: {method: approle, secret: *secret}}
  capabilities:
    http: [{hosts: ["VAULT"], methods: [GET, POST]}]
  module:
    python: |
      from configurator_sdk.cluster import desired, reconciler

      @reconciler
      def reconcile(login, cluster):
          data = cluster.fetch(f"endpoint://{login.name}/data/shop").json()["data"]["data"]
          print("fetched", data)
          return desired(copy={"apiVersion": "v1", "kind": "Secret", "metadata": {"name": login.name}, "stringData": data})
"#;

#[test]
fn each_login_of_vault_works_from_a_pod() -> Result<()> {
    let node = Node::start()?;
    node.explain(check(&node))
}

fn check(node: &Node) -> Result<()> {
    let (shell, vault) = (&node.shell, &node.info().vault);
    let address = vault.url.trim_start_matches("https://");
    shell.run(&format!(
        "export VAULT_ADDR={} VAULT_TOKEN={}{PREPARE}",
        vault.url, vault.token
    ))?;
    shell.run(&format!(
        "{INSTALL} --set 'settings.http_internal_hosts={{{address}}}'"
    ))?;
    node.deploy(&OPERATOR.replace("VAULT", address))?;
    for name in ["kubernetes", "jwt", "approle"] {
        let password = format!(
            "kubectl get secret {name} --output 'jsonpath={{.data.password}}' | base64 --decode"
        );
        shell.until_prints(&password, "wv93Kd-of-vault")?;
    }
    let logs = shell.run("kubectl logs --namespace configurator --selector app.kubernetes.io/name=configurator --tail -1")?;
    assert!(
        logs.contains("fetched") && !logs.contains("wv93Kd"),
        "{logs}"
    );
    Ok(())
}
