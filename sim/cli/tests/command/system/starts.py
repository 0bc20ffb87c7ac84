"""A program with a long start, at whose end it has a random key and the text of a file. Then it does what MODE says."""

import os
import sys
import threading
import time
import uuid

KEY = uuid.uuid4().hex
SETTING = open("/data/setting").read() if os.path.exists("/data/setting") else "none"
for _ in range(500):
    os.stat("/")
woken = threading.Event()
helper = threading.Thread(target=woken.wait)
helper.start()


def store(name, text):
    with open("/data/new", "w") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())
    os.rename("/data/new", f"/data/{name}")
    os.fsync(os.open("/data", os.O_RDONLY))


store("begun", "")
woken.set()
helper.join()
mode, earlier = os.environ["MODE"], open("/data/key").read() if os.path.exists("/data/key") else None
if mode == "unique" and earlier == KEY:
    sys.exit("this key is in use")
if mode == "forgotten" and earlier not in (None, KEY):
    sys.exit("the data has another key")
if mode == "changing":
    store("setting", "changed")
store("key", KEY)
print(f"life with the key {KEY} and the setting {SETTING}. It is up", flush=True)
time.sleep(1e6)
