// Command controlplane runs the servers for tests: a Kubernetes control plane, etcd and Vault.
//
// Usage:
//
//	controlplane up [FLAGS]                          starts all servers, and stops them when standard input closes
//	controlplane SERVER [FLAGS OF THAT SERVER]       runs etcd, kube-apiserver, kube-controller-manager or kwok
//
// The upstream servers are linked into one program, so that their shared packages are built only once.
package main

import (
	"fmt"
	"os"
)

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: controlplane up [FLAGS], or controlplane SERVER [FLAGS]")
		os.Exit(2)
	}
	name := os.Args[1]
	os.Args = append([]string{name}, os.Args[2:]...)
	if name != "up" {
		os.Exit(runServer(name))
	}
	if err := up(); err != nil {
		fmt.Fprintln(os.Stderr, "controlplane:", err)
		os.Exit(1)
	}
}
