module configurator.dev/tests/launcher

go 1.27.0
