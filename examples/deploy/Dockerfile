# The ledger in an image, with the Debian packages of casty. On Debian 12, in the repository:
#
#   tools/package
#   docker build -f examples/deploy/Dockerfile --build-arg VERSION=1.0.0 -t ledger:1.0.0 .
#
# build/packages must contain only one version.
FROM debian:12-slim AS build
COPY build/packages/*.deb /packages/
RUN apt-get update && apt-get install -y --no-install-recommends /packages/*.deb \
    g++ pkg-config libcli11-dev libpq-dev libsqlite3-dev libssl-dev libutf8proc-dev
COPY examples/ledger /source/ledger
COPY examples/deploy/build-ledger /source/
RUN /source/build-ledger /source /usr/local/bin/ledger

FROM debian:12-slim
COPY build/packages/casty_*.deb build/packages/libcasty0*.deb /packages/
RUN apt-get update && apt-get install -y --no-install-recommends /packages/*.deb \
    ca-certificates libutf8proc2
COPY --from=build /usr/local/bin/ledger /usr/local/bin/
# The manifests pass it to the cluster, so that shards move to the new pods in a rolling update.
ARG VERSION
ENV VERSION=$VERSION
USER 10001
ENTRYPOINT ["ledger"]
