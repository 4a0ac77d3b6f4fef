"""A private etcd cluster for tests, on the loopback, with its data in a temporary folder."""

import contextlib
import json
import os
import subprocess
import tempfile
import time
import urllib.request

TIMEOUT = 90  # seconds


class EtcdCluster:
    def __init__(self, host, size):
        self.folder = tempfile.TemporaryDirectory()
        self.urls = [f"http://{host}:{23700 + each}" for each in range(size)]
        peers = [f"http://{host}:{23750 + each}" for each in range(size)]
        members = ",".join(f"m{number}={peer}" for number, peer in enumerate(peers))
        self.processes = {}
        for number, (url, peer) in enumerate(zip(self.urls, peers)):
            command = [
                os.environ.get("CASTY_ETCD", "etcd"), f"--name=m{number}",
                f"--data-dir={self.folder.name}/{number}", f"--initial-cluster={members}",
                f"--listen-client-urls={url}", f"--advertise-client-urls={url}",
                f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
            ]  # fmt: skip
            self.processes[url] = subprocess.Popen(command, stderr=subprocess.DEVNULL)

    def leader(self):
        """Waits for a leader, and returns its URL."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        deadline = time.monotonic() + TIMEOUT
        while time.monotonic() < deadline:
            for url in self.processes:
                with contextlib.suppress(OSError):
                    with opener.open(url + "/v3/maintenance/status", b"{}", timeout=2) as reply:
                        status = json.load(reply)
                    if status.get("leader") == status["header"]["member_id"]:
                        return url
            time.sleep(0.1)
        raise TimeoutError("etcd has no leader")

    def kill(self, url):
        with self.processes.pop(url) as process:
            process.kill()

    def stop(self):
        for url in list(self.processes):
            self.kill(url)
        self.folder.cleanup()
