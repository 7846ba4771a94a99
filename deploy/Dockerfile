# The program `configurator`, as a container that needs no root and writes nothing but its cache.
#
#   docker build --file deploy/Dockerfile --tag configurator:0.6.0 .
FROM docker.io/library/rust:1.100.1-slim-bookworm AS build
# The allocator and ring need a C compiler.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends gcc libc6-dev \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /source
COPY . .
RUN cargo build --locked --profile dist --package configurator-cli --bin configurator && strip target/dist/configurator
RUN rustup target add wasm32-unknown-unknown \
    && XDG_CACHE_HOME=/cache cargo xtask guests integration-test load-test manifests stages workloads \
    && XDG_CACHE_HOME=/cache cargo xtask release --licenses-only --output /licenses

FROM docker.io/library/node:26-bookworm-slim AS javascript
WORKDIR /tools
COPY tests/modules/tools/package.json .
RUN npm install --no-audit --no-fund
COPY --from=build /source/target/dist/configurator /usr/local/bin/configurator
RUN NODE_PATH=/tools/node_modules CONFIGURATOR_NODE_MODULES=/tools/node_modules configurator build --interpreter javascript

FROM docker.io/library/python:3.15-slim-bookworm AS python
WORKDIR /tools
COPY tests/modules/tools/requirements.txt .
RUN python -m venv venv && venv/bin/pip install --constraint requirements.txt componentize-py Jinja2 PyYAML tzdata
COPY --from=build /source/target/dist/configurator /usr/local/bin/configurator
RUN CONFIGURATOR_PYTHON_VENV=/tools/venv configurator build --interpreter python \
    && cp /usr/local/lib/python3.*/LICENSE.txt python.LICENSE

FROM docker.io/library/golang:1.27-bookworm AS chart
COPY guest-sdk/go /source/guest-sdk/go
COPY configurators/chart /source/configurators/chart
WORKDIR /source/configurators/chart
COPY --from=build /source/target/dist/configurator /usr/local/bin/configurator
RUN configurator build --interpreter go --output /chart.wasm && sh notices.sh > /chart.NOTICE

# The C library, the certificates of public authorities, and a user 65532.
FROM gcr.io/distroless/cc-debian12:nonroot
COPY --from=build /source/target/dist/configurator /usr/local/bin/configurator
COPY --from=build /cache/configurator/guests/*.wasm /usr/local/share/configurator/modules/
COPY --from=javascript /tools/*.wasm /usr/local/share/configurator/modules/
COPY --from=python /tools/*.wasm /tools/python.LICENSE /usr/local/share/configurator/modules/
COPY --from=chart /chart.wasm /chart.NOTICE /usr/local/share/configurator/modules/
COPY host/build/interpreters/NOTICE /usr/local/share/configurator/modules/
COPY --from=build /licenses /usr/share/doc/configurator
USER 65532:65532
EXPOSE 9090
ENTRYPOINT ["/usr/local/bin/configurator"]
CMD ["run"]
