// Runs one of Kubernetes' own end-to-end tests of API machinery and workloads, without the suite's checks of Nodes and system Pods.
//
// Usage:
//
//	conformance -kubeconfig FILE -ginkgo.focus REGEXP
package main

import (
	"flag"
	"os"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	"k8s.io/kubernetes/test/e2e/framework"

	_ "k8s.io/kubernetes/test/e2e/apimachinery"
	_ "k8s.io/kubernetes/test/e2e/apps"
)

// process stands in for a testing.T.
type process struct{}

func (process) Fail() { os.Exit(1) }

func main() {
	framework.RegisterCommonFlags(flag.CommandLine)
	framework.RegisterClusterFlags(flag.CommandLine)
	flag.Parse()
	framework.AfterReadingAllFlags(&framework.TestContext)
	gomega.RegisterFailHandler(framework.Fail)
	ginkgo.RunSpecs(process{}, "conformance")
}
