package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

const (
	nodeName = "node"
	nodeIP   = "10.200.0.1"
	podRange = "10.244.0.0/24"
	// volumeCount is the number of claims that the node can serve.
	volumeCount = 50
)

// nodeFiles configure the servers of the node. They name the plane's folder as $DIR.
var nodeFiles = map[string]string{
	"containerd.toml": `version = 2
root = "$DIR/containerd"
grpc.address = "$DIR/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "local.test/busybox:1"
disable_cgroup = true
disable_apparmor = true
disable_hugetlb_controller = true
restrict_oom_score_adj = true
cni = {bin_dir = "$DIR/servers", conf_dir = "$DIR"}
`,
	"pods.conflist": `{"cniVersion": "0.4.0", "name": "pods", "plugins": [
  {"type": "ptp", "ipam": {"type": "host-local", "subnet": "` + podRange + `", "routes": [{"dst": "0.0.0.0/0"}]}}]}
`,
	"kubelet.yaml": `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix://$DIR/containerd.sock
tlsCertFile: $DIR/server.crt
tlsPrivateKeyFile: $DIR/server.key
authentication: {x509: {clientCAFile: $DIR/ca.crt}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [` + nodeIP + `]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: $DIR/volume-plugins
# The node has no control group, and shares the computer's memory and disk.
featureGates: {KubeletInUserNamespace: true}
cgroupsPerQOS: false
enforceNodeAllocatable: []
failSwapOn: false
localStorageCapacityIsolation: false
evictionHard: {memory.available: 0%}
imageGCHighThresholdPercent: 100
makeIPTablesUtilChains: false
`,
	"Corefile": `.:53 {
  kubernetes cluster.local {
    kubeconfig $DIR/kubeconfig tests
  }
}
`,
}

// startNode adds a node that runs real Pods to the control plane, with Services, DNS, volumes and a registry.
func (p *plane) startNode() error {
	a := p.authority
	for name, text := range nodeFiles {
		if err := os.WriteFile(a.path(name), []byte(strings.ReplaceAll(text, "$DIR", p.dir)), 0o600); err != nil {
			return err
		}
	}
	containerd := p.add("containerd", "containerd", "--config="+a.path("containerd.toml"))
	containerd.env = append(containerd.env, "SSL_CERT_FILE="+a.path("ca.crt"))
	if err := containerd.start(); err != nil {
		return err
	}
	answers := func() error { return runTool("ctr", "--address="+a.path("containerd.sock"), "version") }
	if err := containerd.await(startupTimeout, answers); err != nil {
		return err
	}

	registry := p.add("registry", "registry", "-listen="+nodeIP+":443", "-data="+a.path("registry"),
		"-cert="+a.path("server.crt"), "-key="+a.path("server.key"))
	// The registry ends with its input, so the plane holds the other end.
	var err error
	if registry.input, p.registryInput, err = os.Pipe(); err != nil {
		return err
	}

	kubeconfig := "--kubeconfig=" + p.info.Kubernetes.Kubeconfig
	kubelet := p.add("kubelet", "kubelet", kubeconfig, "--config="+a.path("kubelet.yaml"), "--node-ip="+nodeIP)
	scheduler := p.add("kube-scheduler", "kube-scheduler", kubeconfig, "--leader-elect=false", "--secure-port=0")
	// The zeros keep kube-proxy from changing settings of the kernel.
	proxy := p.add("kube-proxy", "kube-proxy", kubeconfig, "--proxy-mode=nftables", "--cluster-cidr="+podRange, "--oom-score-adj=0",
		"--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0")
	dns := p.add("coredns", "coredns", "-conf="+a.path("Corefile"))
	for _, server := range []*process{registry, kubelet, scheduler, proxy, dns} {
		if err := server.start(); err != nil {
			return err
		}
	}
	if err := p.createVolumes(); err != nil {
		return err
	}
	if err := kubelet.await(startupTimeout, p.checkNode); err != nil {
		return err
	}
	throughService := p.probe(p.client, "https://"+kubernetesServiceIP+"/readyz", p.info.Kubernetes.Token)
	rulesExist := func() error { return runTool("nft", "list", "chain", "ip", "kube-proxy", "services") }
	if err := proxy.await(startupTimeout, rulesExist); err != nil {
		return err
	}
	return proxy.await(startupTimeout, throughService)
}

// checkNode fails unless the node accepts Pods.
func (p *plane) checkNode() error {
	content, err := p.callKubernetes("GET", "/api/v1/nodes/"+nodeName, "")
	if err != nil {
		return err
	}
	var node struct {
		Spec struct{ Taints []struct{ Key string } }
	}
	if err := json.Unmarshal(content, &node); err != nil {
		return err
	}
	// The API server taints a new node until it is ready.
	if len(node.Spec.Taints) > 0 {
		return errors.New("the node has the taint " + node.Spec.Taints[0].Key)
	}
	return nil
}

// createVolumes lets folders serve the claims of the default storage class.
func (p *plane) createVolumes() error {
	const class = `{"metadata": {"name": "folders", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
		"provisioner": "kubernetes.io/no-provisioner"}`
	const volume = `{"metadata": {"name": "folder-%d"},
		"spec": {"storageClassName": "folders", "capacity": {"storage": "100Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": %q}}}`
	if _, err := p.callKubernetes("POST", "/apis/storage.k8s.io/v1/storageclasses", class); err != nil {
		return err
	}
	for number := range volumeCount {
		folder := p.authority.path(fmt.Sprint("volumes/", number))
		if err := errors.Join(os.MkdirAll(folder, 0o755), os.Chmod(folder, 0o777)); err != nil {
			return err
		}
		if _, err := p.callKubernetes("POST", "/api/v1/persistentvolumes", fmt.Sprintf(volume, number, folder)); err != nil {
			return err
		}
	}
	return nil
}

// runTool runs a program to its end. The error has its output.
func runTool(argv ...string) error {
	if output, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(argv, " "), err, output)
	}
	return nil
}
