package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"time"

	"go.temporal.io/sdk/client"
	"go.temporal.io/sdk/log"
	"go.temporal.io/sdk/worker"
	"go.temporal.io/sdk/workflow"
	"golang.org/x/sync/errgroup"
)

const (
	steps = 10
	queue = "steps"
)

// walk is the workflow. It uses regular activities, so the server records in the workflow history when each one is
// scheduled, started and completed.
func walk(ctx workflow.Context) error {
	ctx = workflow.WithActivityOptions(ctx, workflow.ActivityOptions{StartToCloseTimeout: 10 * time.Second})
	for range steps {
		if err := workflow.ExecuteActivity(ctx, step).Get(ctx, nil); err != nil {
			return err
		}
	}
	return nil
}

// step is the activity. It does nothing, so its only cost is durability.
func step(context.Context) error {
	return nil
}

// bench holds the worker that executes workflows and the client that starts them.
type bench struct {
	client client.Client
	worker worker.Worker
}

func startBench(ctx context.Context, address string) (*bench, error) {
	logger := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
	connection, err := client.DialContext(ctx, client.Options{
		HostPort:  address,
		Namespace: namespace,
		Logger:    log.NewStructuredLogger(logger),
	})
	if err != nil {
		return nil, fmt.Errorf("the server is up, but the client cannot reach it at %s: %w", address, err)
	}
	scaled := worker.NewPollerBehaviorAutoscaling(worker.PollerBehaviorAutoscalingOptions{})
	worker := worker.New(connection, queue, worker.Options{
		// Scales the pollers with the load. With the default of two of each kind, a step takes about 10 % more CPU time.
		// Eager activities are on by default: the server returns an activity to the worker in its response to the task that
		// requested it. Without them, a step takes about 20 % more. By default, the worker executes up to 1,000 activities at
		// once, and keeps up to 10,000 workflows in memory.
		WorkflowTaskPollerBehavior: scaled,
		ActivityTaskPollerBehavior: scaled,
	})
	worker.RegisterWorkflow(walk)
	worker.RegisterActivity(step)
	if err := worker.Start(); err != nil {
		connection.Close()
		return nil, fmt.Errorf("cannot start the worker: %w", err)
	}
	return &bench{connection, worker}, nil
}

func (b *bench) stop() {
	b.worker.Stop()
	b.client.Close()
}

// run returns when count workflows have completed, or when one fails.
func (b *bench) run(ctx context.Context, count, parallel int) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for range count {
		if ctx.Err() != nil {
			break
		}
		group.Go(func() error { return b.one(ctx) })
	}
	return group.Wait()
}

func (b *bench) one(ctx context.Context) error {
	// The worker is in the same process, so the response to the start request can include the first task.
	options := client.StartWorkflowOptions{TaskQueue: queue, EnableEagerStart: true}
	run, err := b.client.ExecuteWorkflow(ctx, options, walk)
	if err != nil {
		return fmt.Errorf("cannot start a workflow: %w", err)
	}
	if err := run.Get(ctx, nil); err != nil {
		return fmt.Errorf("workflow %s did not complete: %w", run.GetID(), err)
	}
	return nil
}
