services:
  syncthing:
    image: images/syncthing
    hostname: my-syncthing
    restart: unless-stopped
    environment:
      GUI_USER: alice
      GUI_PASSWORD: only-for-this-test
      STGUIAPIKEY: only-for-this-test-too
    ports:
      - "127.0.0.1:28384:8384"
    volumes:
      - home:/var/syncthing
volumes:
  home:
