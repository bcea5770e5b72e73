# All programs in one image, nothing else:
#
#   docker build -f deploy/Dockerfile -t moqmesh --build-arg VERSION=$(git describe --tags --always) .
FROM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION=devel
RUN make build VERSION=$VERSION
RUN go run ./build/release -licenses /doc/licenses.txt && cp LICENSE /doc/
# Folders that the image's user may write to, also when they become volumes.
RUN mkdir -p /state/lib/moqmesh /state/log/moqmesh

FROM scratch
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /src/bin/ /usr/bin/
COPY --from=build /doc/ /usr/share/doc/moqmesh/
COPY --from=build --chown=65532:65532 /state/ /var/
USER 65532:65532
ENV PATH=/usr/bin
CMD ["moqmesh-relay", "--help"]
