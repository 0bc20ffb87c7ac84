# For the script of an export, which has the stand-in of the password, and sends its requests straight to the API.
services:
  prepare:
    environment: {ADMIN_PASSWORD: simulatedsecre01}
  api:
    ports: ["127.0.0.1:21941:5000"]
