// Command launcher runs the servers for tests on loopback: a Kubernetes control plane, etcd, Vault, PostgreSQL and SeaweedFS.
//
// It reads the paths of the servers from the variable TEST_SERVER_PROGRAMS, and prints their connection details as one line of JSON. It stops
// the servers when standard input closes.
//
// With -node, the cluster also has a kubelet, and all servers run in namespaces of their own. confinement_linux.go describes that.
package main

import (
	"fmt"
	"os"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "launcher:", err)
		os.Exit(1)
	}
}

func run() error {
	o, err := parseOptions()
	if err != nil {
		return err
	}
	if o.confined != "" {
		return up(o.confined, o)
	}
	sweep()
	dir, err := os.MkdirTemp("", folderPrefix)
	if err != nil {
		return err
	}
	defer removeFolder(dir)
	folderLock, err := lockFolder(dir)
	if err != nil {
		return err
	}
	defer folderLock.Close()
	if o.node != "" {
		return upConfined(dir, o)
	}
	return up(dir, o)
}
