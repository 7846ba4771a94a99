// Kubernetes API clients that tests run against a server: client-go informers and controller-runtime
// managers.
//
// Usage:
//
//	clients informer -kubeconfig FILE -namespace NAME    caches ConfigMaps and Widgets with shared informers
//	clients manager -kubeconfig FILE -namespace NAME     reconciles Widgets, as an operator does
//	clients sets -kubeconfig FILE -namespace NAME        reconciles sets of ConfigMaps, as a baseline for comparison
//	clients typed -kubeconfig FILE -namespace NAME       performs each operation once, in protobuf
//
// Each client prints one line of JSON per event or action, and exits when its standard input closes. The libraries log
// to standard error.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"sync"
	"time"

	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"
)

// A separate flag set, because controller-runtime adds flags to the default one.
var flags = flag.NewFlagSet("clients", flag.ExitOnError)

var (
	kubeconfig = flags.String("kubeconfig", "", "path of the kubeconfig file")
	namespace  = flags.String("namespace", "default", "namespace of all objects")
	resync     = flags.Duration("resync", 0, "resync interval of the informers; 0 disables it")
)

func main() {
	clients := map[string]func(context.Context) error{"informer": inform, "manager": manage, "sets": reconcileSets, "typed": useTyped}
	if len(os.Args) < 2 || clients[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr, "usage: clients informer|manager|sets|typed [FLAGS]")
		os.Exit(2)
	}
	name := os.Args[1]
	// Parse exits the program on an error.
	_ = flags.Parse(os.Args[2:])
	// Logs one JSON document per line, with its level.
	ctrl.SetLogger(zap.New())
	klog.SetLogger(ctrl.Log)
	ctx, cancel := context.WithCancel(context.Background())
	go serveQueries(cancel)
	if err := clients[name](ctx); err != nil {
		fmt.Fprintf(os.Stderr, "clients: %s: %v\n", name, err)
		os.Exit(1)
	}
}

// line is an output line that a test waits for: the event, its object, and any details.
type line map[string]any

var output sync.Mutex

func emit(fields line) {
	output.Lock()
	defer output.Unlock()
	// A map of plain values always encodes as JSON, with sorted keys.
	_ = json.NewEncoder(os.Stdout).Encode(fields)
}

// leaseDuration is the leader election lease duration. It is short, so that tests need not wait the usual fifteen seconds.
const leaseDuration = 4 * time.Second
