"""A server on Python's standard library, as in the original project. Its get_id always returns 7.

Argument: the port.
"""
import sys
from xmlrpc.server import SimpleXMLRPCServer

with SimpleXMLRPCServer(("127.0.0.1", int(sys.argv[1])), allow_none=True, logRequests=False) as server:
    server.register_function(lambda: 7, "get_id")
    print("listening", flush=True)
    server.serve_forever()
