"""Writes the time to a file again and again, so that faults of the disk and the clock take effect."""

import os
import sys
import time

diary = os.open(sys.argv[1], os.O_WRONLY | os.O_CREAT | os.O_APPEND)
while True:
    os.write(diary, f"{time.time():<4095}\n".encode())
    os.fsync(diary)
    print("wrote", flush=True)
    time.sleep(0.1)
