#!/usr/bin/env python3
"""Validates the OpenAPI text, generates the types of a TypeScript client from it, and runs that.

usage: typed_client.py GATEWAY_NODE

It needs npm, and downloads the packages below.
"""

import json
import pathlib
import shutil
import sys
import tempfile

from gateways import Gateway, hosts, settings_of

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "support"))
from processes import check, run  # noqa: E402

PACKAGES = [
    "typescript@5.9.3",
    "openapi-typescript@7.13.0",
    "openapi-fetch@0.17.0",
    "@apidevtools/swagger-parser@12.1.0",
]
VALIDATE = "import p from '@apidevtools/swagger-parser'; await p.validate('openapi.json')"
CALL = """import * as client from './client.js';
const address = process.argv[1];
console.log(await client.depositAndWithdraw(address), await client.writeAndMeasure(address));"""

with tempfile.TemporaryDirectory() as name:
    folder = pathlib.Path(name)
    with Gateway(sys.argv[1], folder, settings_of(next(hosts)), "boards") as api:
        (folder / "openapi.json").write_text(json.dumps(api.call("/openapi.json", method="GET")[1]))
        (folder / "package.json").write_text('{"type": "module"}')
        shutil.copy(HERE / "client.ts", folder)
        run("npm", "install", "--no-audit", "--no-fund", "--ignore-scripts", *PACKAGES,
            folder=folder)
        run("node", "--input-type=module", "-e", VALIDATE, folder=folder)
        run("npx", "openapi-typescript", "openapi.json", "-o", "api.d.ts", folder=folder)
        run("npx", "tsc", "--strict", "--module", "nodenext", "client.ts", folder=folder)
        address = f"http://127.0.0.1:{api.port}"
        output = run("node", "--input-type=module", "-e", CALL, address, folder=folder)
        check(output.endswith("alice/1 100 too_little 5\n"), output)
print("1 passed, 0 failed")
