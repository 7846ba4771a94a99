module github.com/hashicorp/go-discover

go 1.27.0
