services:
  api:
    image: python:3
    command: ["python3", "shop.py", "mended"]
    ports: ["8080:8080"]
