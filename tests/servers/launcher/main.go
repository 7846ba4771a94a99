// Command launcher runs the servers for tests on loopback: a Kubernetes control plane, etcd, Vault, PostgreSQL and SeaweedFS.
//
// It reads the paths of the servers from the variable TEST_SERVER_PROGRAMS, and prints their connection details as one line of JSON. It stops
// the servers when standard input closes.
package main

import (
	"fmt"
	"os"
)

func main() {
	if err := up(); err != nil {
		fmt.Fprintln(os.Stderr, "launcher:", err)
		os.Exit(1)
	}
}
