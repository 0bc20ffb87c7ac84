"""Its output depends on which thread runs first."""

import threading

for name in "ab":
    threading.Thread(target=print, args=(name,)).start()
