apiVersion: v2
name: restate
description: A cluster for TestKubernetes, with the object names and the update strategy of Restate's own chart.
version: 1.0.0
