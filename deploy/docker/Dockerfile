# The program alone: static, without a shell, as a user without rights. From the top of the repository:
#   docker build -f deploy/docker/Dockerfile -t kamaitachi .
FROM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG COMMIT=""
RUN CGO_ENABLED=0 go build -trimpath -buildvcs=false -tags grpcnotrace,arrow_json_stdlib,slim \
    -ldflags "-s -w -X github.com/kamaitachi/kamaitachi/internal/base/version.commit=${COMMIT}" -o /out/kamaitachi ./cmd/kamaitachi \
    && mkdir -p /out/data /out/root/var/lib && mkdir -m 1777 /out/root/tmp && mkdir -m 700 /out/data/kamaitachi
RUN bash scripts/licenses.sh /out/root/usr/share/doc/kamaitachi/THIRD_PARTY_LICENSES \
    && install -m 644 LICENSE NOTICE /out/root/usr/share/doc/kamaitachi

FROM scratch
# The licences, and /tmp for backup, verify, restore and import. Copying the parent of /tmp keeps its mode.
COPY --from=build /out/root/ /
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/ca-certificates.crt
COPY --from=build /out/kamaitachi /usr/bin/kamaitachi
# The data directory is copied from its parent too. /var/lib exists already, and so remains root's.
COPY --from=build --chown=65532:65532 /out/data/ /var/lib/
USER 65532:65532
WORKDIR /var/lib/kamaitachi
VOLUME /var/lib/kamaitachi
EXPOSE 6080 7080 8080 9000 9100
ENTRYPOINT ["/usr/bin/kamaitachi"]
CMD ["node"]
