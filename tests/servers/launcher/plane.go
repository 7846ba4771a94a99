package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// plane holds the servers of one test. They share one folder.
type plane struct {
	options    options
	dir        string
	authority  *authority
	client     *http.Client
	etcdClient *http.Client
	processes  map[string]*process
	order      []string
	info       connectionInfo
	// leftovers are the files that servers create outside the folder.
	leftovers []string
	// registryInput keeps the registry of a node running.
	registryInput *os.File
}

// connectionInfo holds the connection details for clients. The program prints it as one line of JSON. The fields of a server that
// does not run are empty.
type connectionInfo struct {
	Dir        string     `json:"dir"`
	CA         string     `json:"ca"`
	Kubernetes kubernetes `json:"kubernetes"`
	Store      store      `json:"store"`
	Vault      vault      `json:"vault"`
	Postgres   *postgres  `json:"postgres,omitempty"`
	S3         *s3        `json:"s3,omitempty"`
}

type kubernetes struct {
	URL        string `json:"url"`
	Kubeconfig string `json:"kubeconfig"`
	Token      string `json:"token"`
	Audit      string `json:"audit"`
	Etcd       string `json:"etcd"`
	Kubelet    int    `json:"kubelet,omitempty"`
}

type store struct {
	Endpoints []string `json:"endpoints"`
	Cert      string   `json:"cert"`
	Key       string   `json:"key"`
}

type vault struct {
	URL     string `json:"url"`
	Standby string `json:"standby,omitempty"`
	Token   string `json:"token"`
	Unseal  string `json:"unseal"`
	Audit   string `json:"audit"`
}

// serverIP is the address of all servers. Only a node changes it, inside its own network.
var serverIP = "127.0.0.1"

// startupTimeout limits the startup of a server. It allows for a machine that is also compiling.
const startupTimeout = 3 * time.Minute

func newPlane(dir string, o options) (*plane, error) {
	if o.confined != "" {
		if err := prepareNamespaces(dir); err != nil {
			return nil, err
		}
	}
	a, err := newAuthority(dir)
	if err != nil {
		return nil, err
	}
	p := &plane{options: o, dir: dir, authority: a, processes: map[string]*process{}}
	for _, identity := range [][3]string{
		{"server", "server", ""},
		{"admin", "admin", "system:masters"},
		{"controller-manager", "system:kube-controller-manager", ""},
		{"root", "root", ""},
	} {
		if err := a.issue(identity[0], identity[1], identity[2]); err != nil {
			return nil, err
		}
	}
	if err := a.signingKey("sa.key"); err != nil {
		return nil, err
	}
	pair, err := tls.LoadX509KeyPair(a.path("root.crt"), a.path("root.key"))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AddCert(a.certificate)
	p.client = &http.Client{
		Timeout: time.Minute,
		// This client has no certificate, because the API would use it instead of the token.
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}},
	}
	p.etcdClient = &http.Client{
		Timeout:   time.Minute,
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}}},
	}
	p.info = connectionInfo{Dir: dir, CA: a.path("ca.crt")}
	return p, nil
}

func (p *plane) add(name string, argv ...string) *process {
	process := &process{name: name, argv: argv, env: p.options.environment(p.dir), log: filepath.Join(p.dir, name+".log"), killSignal: syscall.SIGKILL}
	p.processes[name] = process
	p.order = append(p.order, name)
	return process
}

// start starts all servers in dependency order.
func (p *plane) start() error {
	var etcd []string
	if p.options.kubernetes {
		var err error
		if etcd, err = p.etcd("etcd", 1); err != nil {
			return err
		}
	}
	stores, err := p.etcd("store", p.options.stores)
	if err != nil {
		return err
	}
	p.info.Store = store{Endpoints: stores, Cert: p.authority.path("root.crt"), Key: p.authority.path("root.key")}
	if p.options.vault {
		if err := p.startVault(); err != nil {
			return err
		}
	}
	for _, endpoint := range append(etcd, stores...) {
		if err := p.processes[nameOf(p, endpoint)].await(startupTimeout, p.probe(p.etcdClient, endpoint+"/health", "")); err != nil {
			return err
		}
	}
	if p.options.kubernetes {
		if err := p.startKubernetes(etcd[0]); err != nil {
			return err
		}
	}
	if p.options.confined != "" {
		if err := p.startNode(); err != nil {
			return err
		}
	}
	if p.options.postgres {
		if err := p.startPostgres(); err != nil {
			return err
		}
	}
	if p.options.s3 {
		if err := p.startS3(); err != nil {
			return err
		}
	}
	if p.options.vault {
		return p.initVault()
	}
	return nil
}

// nameOf returns the name of the etcd member with this endpoint.
func nameOf(p *plane, endpoint string) string {
	for name, process := range p.processes {
		for _, argument := range process.argv {
			if argument == "--advertise-client-urls="+endpoint {
				return name
			}
		}
	}
	return ""
}

// etcd starts a cluster and returns its endpoints.
func (p *plane) etcd(cluster string, members int) ([]string, error) {
	names, clients, peers, initial := []string{}, []string{}, []string{}, []string{}
	for i := range members {
		name := cluster
		if members > 1 {
			name = fmt.Sprintf("%s-%d", cluster, i)
		}
		names = append(names, name)
		clients = append(clients, "https://"+freeAddress())
		peers = append(peers, "http://"+freeAddress())
		initial = append(initial, name+"="+peers[i])
	}
	for i, name := range names {
		process := p.add(name, p.options.programs.Etcd, "--name="+name, "--data-dir="+filepath.Join(p.dir, name),
			"--listen-client-urls="+clients[i], "--advertise-client-urls="+clients[i],
			"--listen-peer-urls="+peers[i], "--initial-advertise-peer-urls="+peers[i],
			"--initial-cluster="+strings.Join(initial, ","), "--initial-cluster-token="+cluster,
			"--cert-file="+p.authority.path("server.crt"), "--key-file="+p.authority.path("server.key"),
			"--trusted-ca-file="+p.authority.path("ca.crt"), "--client-cert-auth",
			"--heartbeat-interval=100", "--election-timeout=1000", "--log-level=warn")
		if err := process.start(); err != nil {
			return nil, err
		}
	}
	return clients, nil
}

func send(client *http.Client, request *http.Request) ([]byte, error) {
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	if response.StatusCode >= 300 {
		return nil, fmt.Errorf("%s %s: %s: %s", request.Method, request.URL, response.Status, content)
	}
	return content, nil
}

// probe returns a function that fails unless a GET of this URL succeeds.
func (p *plane) probe(client *http.Client, url, token string) func() error {
	return func() error {
		request, err := http.NewRequest("GET", url, nil)
		if err != nil {
			return err
		}
		if token != "" {
			request.Header.Set("Authorization", "Bearer "+token)
		}
		_, err = send(client, request)
		return err
	}
}

// stop kills every server.
func (p *plane) stop() {
	for i := len(p.order) - 1; i >= 0; i-- {
		p.processes[p.order[i]].kill()
	}
	for _, file := range p.leftovers {
		os.Remove(file)
	}
}

// reservations holds a UDP socket for each assigned port. It keeps all launchers off a port whose server is not listening.
var reservations []net.PacketConn

// freePort returns the port of a free address.
func freePort() int {
	return int(netip.MustParseAddrPort(freeAddress()).Port())
}

// freeAddress returns an unused address for a server. Its port is below the ephemeral range, so it stays free while its server is down.
func freeAddress() string {
	for {
		address := fmt.Sprintf("%s:%d", serverIP, 15000+rand.IntN(15000))
		reservation, err := net.ListenPacket("udp", address)
		if err != nil {
			continue
		}
		reservations = append(reservations, reservation)
		if listener, err := net.Listen("tcp", address); err == nil {
			listener.Close()
			return address
		}
	}
}
