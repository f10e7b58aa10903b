# zabd's image, for machines with Docker or Podman. scripts/image builds the same image without them, and reads the
# settings at the end of this file.
#
#   docker build --tag zabd --file deploy/container/Dockerfile .
#
# This builds zabd too. To use packages that scripts/package has built, add --build-arg PACKAGES=build/packages.
FROM debian:12 AS tree
RUN apt-get update && apt-get install --yes --no-install-recommends mmdebstrap
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY --from=docker.io/mambaorg/micromamba:2 /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY . /zabd
WORKDIR /zabd
ARG PACKAGES=""
RUN if [ -n "$PACKAGES" ]; then cp -r "$PACKAGES" /packages; else scripts/package --output /packages; fi
RUN deploy/container/tree /tree /packages/zabd_*.deb

FROM scratch
COPY --from=tree /tree /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
ENV ZOO_CONF_DIR=/conf
ENV ZOO_DATA_DIR=/data
ENV ZOO_LOG_DIR=/logs
EXPOSE 2181 2888 3888 7000 8080
VOLUME ["/data", "/datalog", "/logs"]
ENTRYPOINT ["/docker-entrypoint.sh"]
CMD ["zkServer.sh", "start-foreground"]
