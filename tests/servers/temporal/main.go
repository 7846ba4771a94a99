// The baseline for the durable workflow benchmark: a Temporal server, a worker, and a client that counts steps.
//
// Usage: temporal [-workflows N] [-parallel P] [-warmup W]
//
// A workflow runs ten no-op activities in sequence. Each activity is a step. The program prints one line of JSON with the
// number of steps, the wall time and the CPU time. The CPU time covers all three parts, because they share one process.
// The libraries log only errors, to standard error.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"time"

	"go.temporal.io/server/common/headers"
)

var (
	workflows = flag.Int("workflows", 200, "number of workflows to measure")
	parallel  = flag.Int("parallel", 64, "number of concurrent workflows")
	warmup    = flag.Int("warmup", 20, "number of workflows to run before the measurement")
)

// figures describes the measured interval, from the start of the first workflow until the last is known to be complete.
type figures struct {
	Steps      int     `json:"steps"`
	Seconds    float64 `json:"seconds"`
	CPUSeconds float64 `json:"cpuSeconds"`
	Server     string  `json:"server"`
}

func main() {
	flag.Parse()
	if *workflows < 1 || *parallel < 1 || *warmup < 0 || flag.NArg() > 0 {
		fmt.Fprintln(os.Stderr, "usage: temporal [-workflows N] [-parallel P] [-warmup W], with N and P of at least 1")
		os.Exit(2)
	}
	// A signal ends the wait, so that deferred cleanup runs. A second signal has no effect.
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer cancel()
	// The reader of the log may exit first. Deferred cleanup must still run.
	signal.Ignore(syscall.SIGPIPE)
	// Trades memory for CPU time. With a heap of five times the live data instead of twice, a step takes about 5 % less CPU
	// time.
	debug.SetGCPercent(400)
	result, err := run(ctx)
	if ctx.Err() != nil {
		err = errors.New("interrupted before the measurement was complete")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "temporal:", err)
		os.Exit(1)
	}
	// Numbers and a string always encode as JSON.
	_ = json.NewEncoder(os.Stdout).Encode(result)
}

// run starts the server and the worker, measures, stops them and removes their files.
func run(ctx context.Context) (result figures, err error) {
	dir, err := os.MkdirTemp("", "temporal-")
	if err != nil {
		return figures{}, fmt.Errorf("cannot create a folder for the database in TMPDIR: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	server, address, err := startServer(filepath.Join(dir, "temporal.db"))
	if err != nil {
		return figures{}, err
	}
	defer func() { err = errors.Join(err, server.Stop()) }()
	bench, err := startBench(ctx, address)
	if err != nil {
		return figures{}, err
	}
	defer bench.stop()
	return measure(ctx, bench)
}

// measure runs the warm-up workflows, then the measured ones.
func measure(ctx context.Context, bench *bench) (figures, error) {
	if err := bench.run(ctx, *warmup, *parallel); err != nil {
		return figures{}, fmt.Errorf("while warming up: %w", err)
	}
	before, begin := processorTime(), time.Now()
	if err := bench.run(ctx, *workflows, *parallel); err != nil {
		return figures{}, err
	}
	seconds, cpu := time.Since(begin).Seconds(), (processorTime() - before).Seconds()
	return figures{Steps: *workflows * steps, Seconds: seconds, CPUSeconds: cpu, Server: headers.ServerVersion}, nil
}

// processorTime returns the user and system CPU time that this process has used so far.
func processorTime() time.Duration {
	var usage syscall.Rusage
	// Getrusage fails only for an invalid argument.
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
