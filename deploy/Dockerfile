# make image, or: docker build -f deploy/Dockerfile -t turnstile .
ARG BUILD_IMAGE=docker.io/library/rust:1.95-bookworm
# Certificates and time zones, without a shell. The program is static and needs no C library.
ARG BASE_IMAGE=gcr.io/distroless/static-debian12:nonroot

FROM ${BUILD_IMAGE} AS build
WORKDIR /src
COPY . .
RUN rustup component add llvm-tools && deploy/packages/program.sh

FROM ${BASE_IMAGE}
COPY --from=build /src/target/dist/turnstile /usr/bin/turnstile
USER 65532:65532
EXPOSE 7878 7978
ENTRYPOINT ["/usr/bin/turnstile"]
CMD ["node"]
