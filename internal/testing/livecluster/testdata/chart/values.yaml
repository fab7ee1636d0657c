replicaCount: 3
image:
  tag: 1.8.1
# The content of restate.toml that a test adds, such as the snapshot repository.
settings: ""
# More environment variables of the server.
env: {}
# Whether the pods have the labels and the readiness probe that Restate's operator 2.8 gives them.
likeOperator: false
# The release whose headless Service the pods list as their metadata servers. The default is their own.
joins: ""
