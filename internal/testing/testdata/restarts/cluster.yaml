services:
  n1: {image: "restatedev/restate:1.7.12", hostname: n1}
  n2: {image: "restatedev/restate:1.7.12", hostname: n2}
  n3: {image: "restatedev/restate:1.7.12", hostname: n3}
