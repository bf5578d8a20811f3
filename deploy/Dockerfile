# make image, or: docker build -f deploy/Dockerfile -t turnstile .
ARG BUILD_IMAGE=docker.io/library/rust:1.100-bookworm
# Certificates and time zones, without a shell. The binary is static and needs no C library.
ARG BASE_IMAGE=gcr.io/distroless/static-debian12:nonroot

FROM ${BUILD_IMAGE} AS build
WORKDIR /src
RUN cargo install --debug --locked cargo-bundle-licenses@5.0.0
COPY . .
# With `cli`, the binary also has the lab: `demo`, `load` and `check`.
ARG COMMANDS=commands
# `dist` is the tuned build, which takes longer.
ARG PROFILE=release
RUN deploy/packages/notices.py target/THIRD-PARTY-NOTICES.txt \
    && deploy/packages/compile.sh \
    && cp "target/$PROFILE/turnstile" target

FROM ${BASE_IMAGE}
COPY --from=build /src/target/turnstile /usr/bin/turnstile
COPY --from=build /src/LICENSE /src/target/THIRD-PARTY-NOTICES.txt /usr/share/doc/turnstile/
USER 65532:65532
EXPOSE 7878 7978
ENTRYPOINT ["/usr/bin/turnstile"]
CMD ["node"]
