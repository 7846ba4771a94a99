// Command peer runs a controller of tests/modules/peers on controller-runtime, for `cargo xtask bench peers`.
//
// The controllers read from the manager's cache, find dependents with a field index, and write only what differs.
// The client has its defaults: Protocol Buffers, and no rate limit.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"

	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

func main() {
	ctrl.SetLogger(klog.Background())
	if err := run(ctrl.SetupSignalHandler()); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	if os.Getenv("WORKLOAD") == "webhook" {
		return serveWebhook(ctx)
	}
	concurrency, err := strconv.Atoi(os.Getenv("CONCURRENCY"))
	if err != nil {
		return fmt.Errorf("cannot read CONCURRENCY: %w", err)
	}
	var cached cache.Options
	if namespace := os.Getenv("WATCH_NAMESPACE"); namespace != "" {
		cached.DefaultNamespaces = map[string]cache.Config{namespace: {}}
	}
	manager, err := ctrl.NewManager(ctrl.GetConfigOrDie(), ctrl.Options{
		Cache:      cached,
		Metrics:    server.Options{BindAddress: "0"},
		Controller: config.Controller{MaxConcurrentReconciles: concurrency},
	})
	if err != nil {
		return err
	}
	switch workload := os.Getenv("WORKLOAD"); workload {
	case "template":
		err = renderer{manager.GetClient()}.setup(ctx, manager)
	case "set":
		err = appReconciler{manager.GetClient()}.setup(ctx, manager)
	case "reloader":
		err = reloader{manager.GetClient()}.setup(ctx, manager)
	default:
		err = fmt.Errorf("unknown WORKLOAD %q: use set, template, reloader or webhook", workload)
	}
	if err != nil {
		return err
	}
	return manager.Start(ctx)
}
