replicaCount: 3
image:
  tag: 1.8.1
# The content of restate.toml that a test adds, such as the snapshot repository.
settings: ""
