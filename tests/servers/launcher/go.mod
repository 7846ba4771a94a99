module configurator.dev/tests/launcher

go 1.26.0
