# One image for nodes, balancers and commands; the arguments select which.
#
# build.sh prepares the context: the archive in flotilla/, LICENSE and optionally jdk/. The build needs neither BuildKit
# nor a network nor packages of the base image.
#
#   BASE      an image with bash and Java 25, or with bash only if the context has jdk/
#   VERSION   for the label
#   REHEARSE  yes: make the start caches, which takes two minutes and 170 MB

ARG BASE=eclipse-temurin:25-jre
FROM ${BASE}

ARG VERSION=unknown
LABEL org.opencontainers.image.title="Flotilla" \
      org.opencontainers.image.description="A sharded, linearizable key-value database." \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}"

# A minimal base image has no useradd. Volumes belong to this UID, so it must not change.
RUN echo 'flotilla:x:10001:10001:Flotilla:/var/lib/flotilla:/usr/sbin/nologin' >> /etc/passwd && \
    echo 'flotilla:x:10001:' >> /etc/group && \
    mkdir -p /etc/flotilla /etc/flotilla-tls /etc/flotilla-balancer-tls /etc/flotilla-backup-tls /etc/flotilla-monitor \
      /var/lib/flotilla /var/backups/flotilla && \
    chown 10001:10001 /etc/flotilla-tls /etc/flotilla-balancer-tls /etc/flotilla-backup-tls /etc/flotilla-monitor \
      /var/lib/flotilla /var/backups/flotilla && \
    ln -s /opt/flotilla/flotilla /usr/local/bin/flotilla

# LICENSE makes this step valid without jdk/. The flotilla script looks for Java in JAVA_HOME, on the PATH, and in /opt/jdk.
COPY LICENSE jdk* /opt/jdk/
COPY flotilla/ /opt/flotilla/

ARG REHEARSE=yes
RUN [ "$REHEARSE" != yes ] || { cd /opt/flotilla && ./flotilla rehearse processes && ls node.aot balancer.aot && rm -rf native; }

# No VOLUME: a node without a volume must fail at once. An anonymous volume would disappear with the container.
# Containers log to standard output.
ENV FLOTILLA_LOG_OUTPUT=true

USER 10001:10001
WORKDIR /var/lib/flotilla
EXPOSE 6379 7001 8080 8081
STOPSIGNAL SIGTERM

# Checks liveness, not readiness: some engines replace unhealthy containers, and a group without a majority needs its nodes.
HEALTHCHECK --interval=10s --timeout=6s --start-period=120s --retries=6 CMD ["/opt/flotilla/probe"]

# Both scripts end with exec, so the JVM is process 1 and receives SIGTERM.
ENTRYPOINT ["/opt/flotilla/start"]
CMD ["--help"]
