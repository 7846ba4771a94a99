package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime"
)

// programsVariable names the variable that holds programs as JSON.
const programsVariable = "TEST_SERVER_PROGRAMS"

// programs holds the paths of the servers.
type programs struct {
	Etcd              string `json:"etcd"`
	APIServer         string `json:"apiServer"`
	ControllerManager string `json:"controllerManager"`
	Kwok              string `json:"kwok"`
	Vault             string `json:"vault"`
	// IsPackaged is true for the official Vault program, and false for the one in tests/servers/vault.
	IsPackaged bool `json:"isPackaged"`
}

// options select the servers to start.
type options struct {
	programs    programs
	kubernetes  bool
	controllers bool
	kwok        bool
	audit       bool
	stores      int
	vault       bool
	standby     bool
	postgres    bool
	s3          bool
	saveCPU     bool
	rateLimit   bool
	// node is the folder with all programs of a cluster that has a kubelet.
	node string
	// images are the images of that node, each as NAME=ARCHIVE.
	images []string
	// confined is the plane's folder, if this process runs in the namespaces of a node.
	confined string
}

func parseOptions() (options, error) {
	var o options
	flag.BoolVar(&o.kubernetes, "kubernetes", true, "start the Kubernetes API")
	flag.BoolVar(&o.controllers, "controllers", true, "start kube-controller-manager with the API")
	flag.BoolVar(&o.kwok, "kwok", false, "let Nodes and Pods become ready, and serve exec and logs")
	flag.BoolVar(&o.audit, "audit", true, "write the API's audit log")
	flag.IntVar(&o.stores, "stores", 1, "number of etcd members for the config store")
	flag.BoolVar(&o.vault, "vault", true, "start Vault")
	flag.BoolVar(&o.standby, "standby", false, "give Vault a second node")
	flag.BoolVar(&o.postgres, "postgres", false, "start PostgreSQL")
	flag.BoolVar(&o.s3, "s3", false, "start SeaweedFS")
	flag.BoolVar(&o.saveCPU, "save-cpu", true, "trade memory and durability for CPU time; unfair in a benchmark")
	flag.BoolVar(&o.rateLimit, "rate-limit", false, "keep the default rate limit of kube-controller-manager")
	flag.StringVar(&o.node, "node", "", "run real Pods, with the programs in this folder")
	flag.Func("image", "load the image NAME=ARCHIVE into the node", func(image string) error {
		o.images = append(o.images, image)
		return nil
	})
	flag.StringVar(&o.confined, "confined", "", "for internal use")
	flag.Parse()
	if o.node != "" || o.confined != "" {
		o.programs = programs{Etcd: "etcd", APIServer: "kube-apiserver", ControllerManager: "kube-controller-manager", Vault: "vault", IsPackaged: true}
		return o, nil
	}
	if err := json.Unmarshal([]byte(os.Getenv(programsVariable)), &o.programs); err != nil {
		return o, fmt.Errorf("cannot read %s: %w; `cargo xtask controlplane --build` prints its value", programsVariable, err)
	}
	if o.standby && o.programs.IsPackaged {
		return o, errors.New("a standby needs the Vault that is built from source: run `cargo xtask test --full`")
	}
	return o, nil
}

// programIn returns the path of a server that only the full tier installs.
func programIn(variable string) (string, error) {
	if path := os.Getenv(variable); path != "" {
		return path, nil
	}
	return "", fmt.Errorf("%s is unset: give the test the need `postgres`, and run it with `cargo xtask test --full`", variable)
}

// environment returns all variables of a server. Servers inherit none, so the user's proxies, tokens and settings never reach them.
func (o options) environment(home string) []string {
	variables := []string{
		"HOME=" + home,
		"TMPDIR=" + home,
		"OPTOUT_LICENSE_REPORTING=true",
		// A library in Vault otherwise looks for the desktop's keyring.
		"DBUS_SESSION_BUS_ADDRESS=disabled:",
	}
	if o.confined != "" {
		variables = append(variables, "PATH="+os.Getenv("PATH"))
	}
	if !o.saveCPU {
		return variables
	}
	return append(variables,
		// Idle threads and garbage collection take a third of the servers' CPU time.
		fmt.Sprintf("GOMAXPROCS=%d", (runtime.GOMAXPROCS(0)+1)/2), "GOGC=400", "GOMEMLIMIT=2GiB",
		// Tests kill etcd but not its machine, so its writes survive without a flush.
		"ETCD_UNSAFE_NO_FSYNC=true")
}
