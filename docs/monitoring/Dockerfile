# The image of cronjob.yaml. Build it in the root of the repository:
#   docker build -f docs/monitoring/Dockerfile -t restate-lint-job .
ARG RESTATE_VERSION=1.8.1

FROM golang:1.27 AS build
WORKDIR /src
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -o /restate-lint .

# Restate's image has what the capture script needs: restatectl, a shell, tar and curl.
FROM restatedev/restate:${RESTATE_VERSION}
COPY --from=build /restate-lint /usr/local/bin/restate-lint
USER 1000
ENTRYPOINT ["restate-lint"]
