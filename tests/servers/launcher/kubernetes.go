package main

import (
	"crypto/rand"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
)

// auditPolicy logs the body of each write, and only the metadata of other requests.
const auditPolicy = `apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- level: None
  userGroups: ["system:nodes", "system:serviceaccounts:kube-system"]
- level: None
  users: ["system:apiserver", "system:kube-controller-manager", "kwok"]
# The benchmarks of operators also count discovery.
- level: Metadata
  users: ["system:serviceaccount:default:operator"]
- level: None
  nonResourceURLs: ["/*"]
- level: Request
  verbs: [create, update, patch, delete, deletecollection]
- level: Metadata
`

const (
	serviceRange        = "10.0.0.0/24"
	kubernetesServiceIP = "10.0.0.1"
)

func (p *plane) startKubernetes(etcd string) error {
	a := p.authority
	address := freeAddress()
	url := "https://" + address
	_, port, _ := net.SplitHostPort(address)
	// With exec, a token lets its holder run programs on this computer.
	adminToken, kwokToken := rand.Text(), rand.Text()
	tokens := fmt.Sprintf("%s,admin,admin,system:masters\n%s,kwok,kwok,system:masters\n", adminToken, kwokToken)
	p.info.Kubernetes = kubernetes{
		URL: url, Kubeconfig: a.path("kubeconfig"), Token: adminToken, Etcd: etcd, Audit: a.path("audit.log"),
	}
	for name, text := range map[string]string{
		"tokens.csv":        tokens,
		"audit-policy.yaml": auditPolicy,
		"kubeconfig":        a.kubeconfig(url, "token: "+adminToken),
		"kwok.kubeconfig":   a.kubeconfig(url, "token: "+kwokToken),
		"controller-manager.kubeconfig": a.kubeconfig(url, "client-certificate: "+a.path("controller-manager.crt"),
			"client-key: "+a.path("controller-manager.key")),
	} {
		if err := os.WriteFile(a.path(name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	arguments := []string{p.options.programs.APIServer,
		"--etcd-servers=" + etcd, "--etcd-cafile=" + a.path("ca.crt"),
		"--etcd-certfile=" + a.path("root.crt"), "--etcd-keyfile=" + a.path("root.key"),
		// Tests request compaction themselves. By default, the server compacts every five minutes.
		"--etcd-compaction-interval=0",
		"--secure-port=" + port, "--bind-address=" + serverIP, "--advertise-address=" + serverIP,
		"--tls-cert-file=" + a.path("server.crt"), "--tls-private-key-file=" + a.path("server.key"),
		"--client-ca-file=" + a.path("ca.crt"), "--token-auth-file=" + a.path("tokens.csv"),
		"--service-account-key-file=" + a.path("sa.key"), "--service-account-signing-key-file=" + a.path("sa.key"),
		"--service-account-issuer=https://kubernetes.default.svc", "--authorization-mode=RBAC",
		"--service-cluster-ip-range=" + serviceRange,
		// Nearly every cluster sets this flag. Even a node's containers have only the privileges of its user.
		"--allow-privileged=true",
		"--kubelet-certificate-authority=" + a.path("ca.crt"),
		"--kubelet-client-certificate=" + a.path("server.crt"), "--kubelet-client-key=" + a.path("server.key"),
	}
	if p.options.confined != "" {
		arguments = append(arguments, "--kubelet-preferred-address-types=InternalIP")
	} else {
		// The Service `kubernetes` cannot have a loopback endpoint.
		arguments = append(arguments, "--endpoint-reconciler-type=none", "--disable-admission-plugins=ServiceAccount")
	}
	if p.options.audit {
		arguments = append(arguments, "--audit-policy-file="+a.path("audit-policy.yaml"),
			"--audit-log-path="+p.info.Kubernetes.Audit, "--audit-log-mode=blocking",
			// Tests read one file, so it must never reach the size, in megabytes, at which the server rotates it.
			"--audit-log-maxsize=100000")
	}
	apiserver := p.add("kube-apiserver", arguments...)
	if err := apiserver.start(); err != nil {
		return err
	}
	if err := apiserver.await(startupTimeout, p.probe(p.client, url+"/readyz", adminToken)); err != nil {
		return err
	}
	if p.options.kwok {
		if err := p.startKwok(); err != nil {
			return err
		}
	}
	if !p.options.controllers {
		return apiserver.await(startupTimeout, p.probe(p.client, url+"/api/v1/namespaces/default", adminToken))
	}
	// The default of 20 requests per second would slow down garbage collection and namespace deletion.
	rate, burst := "500", "1000"
	if p.options.rateLimit {
		rate, burst = "20", "30"
	}
	manager := p.add("kube-controller-manager", p.options.programs.ControllerManager,
		// By default, the server creates this folder below /usr.
		"--flex-volume-plugin-dir="+a.path("volume-plugins"),
		"--kubeconfig="+a.path("controller-manager.kubeconfig"), "--leader-elect=false",
		"--service-account-private-key-file="+a.path("sa.key"), "--root-ca-file="+a.path("ca.crt"),
		"--use-service-account-credentials=true", "--secure-port=0",
		"--kube-api-qps="+rate, "--kube-api-burst="+burst)
	if err := manager.start(); err != nil {
		return err
	}
	// The default ServiceAccount appears once the controllers are running.
	return manager.await(startupTimeout, p.probe(p.client, url+"/api/v1/namespaces/default/serviceaccounts/default", adminToken))
}

// callKubernetes sends JSON to the API as its administrator.
func (p *plane) callKubernetes(method, path, body string) ([]byte, error) {
	request, err := http.NewRequest(method, p.info.Kubernetes.URL+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+p.info.Kubernetes.Token)
	request.Header.Set("Content-Type", "application/json")
	return send(p.client, request)
}

func (p *plane) startKwok() error {
	program, config := p.options.programs.Kwok, p.authority.path("kwok.yaml")
	stages, err := exec.Command(program, "stages").Output()
	if err != nil {
		return fmt.Errorf("cannot get the stages from %s: %w", program, err)
	}
	if err := os.WriteFile(config, stages, 0o600); err != nil {
		return err
	}
	p.info.Kubernetes.Kubelet = freePort()
	address := fmt.Sprint("127.0.0.1:", p.info.Kubernetes.Kubelet)
	kubelet := p.add("kubelet", program, "kubelet", address, p.dir)
	if err := kubelet.start(); err != nil {
		return err
	}
	if err := kubelet.await(startupTimeout, p.probe(p.etcdClient, "https://"+address+"/healthz", "")); err != nil {
		return err
	}
	return p.add("kwok", program, "--kubeconfig="+p.authority.path("kwok.kubeconfig"), "--config="+config, "--manage-all-nodes=true",
		// Without Leases, the controller manager marks every Node as not ready after 50 seconds.
		"--node-lease-duration-seconds=40").start()
}

func (a *authority) kubeconfig(url string, user ...string) string {
	return fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: tests
contexts: [{name: tests, context: {cluster: tests, user: tests}}]
clusters: [{name: tests, cluster: {server: %q, certificate-authority: %q}}]
users:
- name: tests
  user:
    %s
`, url, a.path("ca.crt"), strings.Join(user, "\n    "))
}
