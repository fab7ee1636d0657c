services:
  app:
    image: example/greeter
    environment:
      RESTATE_INGRESS_URL: http://restate:8080
