"""A client that checks the behavior of a running system over HTTP, and prints the name of each check that passes.

Arguments: the dispatcher's address, and the secret of Cacofonix.
"""
import json
import sys
import time
import urllib.parse
import urllib.request
from concurrent.futures import ThreadPoolExecutor

dispatcher, secret = sys.argv[1:]


def call(server, *arguments):
    path = "/".join(urllib.parse.quote(str(argument), safe="") for argument in arguments)
    with urllib.request.urlopen(f"http://{server}/{path}", timeout=60) as response:
        return json.load(response)


def expect_success(response):
    assert response["response"] == "success", response
    return response


def wait_until(condition, seconds=60):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.05)


def run_concurrently(count, action):
    with ThreadPoolExecutor(50) as pool:
        return list(pool.map(action, range(count)))


front_ends = expect_success(call(dispatcher, "getAllFrontEndServers"))["servers"]
database = expect_success(call(dispatcher, "getAllServers"))["servers"][-1]


def each_request_is_counted_once_for_the_raffle():
    run_concurrently(1000, lambda number: expect_success(call(front_ends[number % len(front_ends)], "getScore", "Luge")))
    entries = lambda server: {call(server, "chooseRaffleWinner", (part + 0.5) / 40)["winner"] for part in range(40)}
    wait_until(lambda: all(len(entries(server)) == 10 for server in front_ends))
    assert len({frozenset(entries(server)) for server in front_ends}) == 1
    order = lambda server: call(server, "watch", "x")["status"]["order"]
    wait_until(lambda: all(order(server)["count"] == 1000 for server in front_ends))
    assert all(order(server) == order(front_ends[0]) for server in front_ends)
    expect_success(call(front_ends[0], "clearReqQueue"))
    wait_until(lambda: all(entries(server) == {"No Winner Yet"} for server in front_ends))


def increments_are_exact():
    run_concurrently(1000, lambda number: expect_success(call(front_ends[number % len(front_ends)], "incrementMedalTally", "Gaul", "gold", secret)))
    tally = lambda: call(database, "query_medal_tally_by_team", "Gaul")["medals"]
    wait_until(lambda: tally()["Gold"] >= 1000)  # The database's replica can lag behind the front ends.
    assert tally() == {"Bronze": 0, "Silver": 0, "Gold": 1000}


def scores_can_be_set_and_read():
    for number, event in enumerate(["Luge", "Stone Curling", "Stone Skating"]):
        expect_success(call(front_ends[0], "setScore", event, number, 10, secret))
        response = call(front_ends[0], "getScore", event)
        assert response["scores"] == {"Gaul": 10, "Rome": number} and abs(float(response["time"]["Rome"]) - time.time()) < 200, response


def clients_are_balanced():
    assigned = [expect_success(call(dispatcher, "getServer"))["server"] for _ in range(20)]
    counts = [assigned.count(server) for server in front_ends]
    assert max(counts) - min(counts) <= 1, counts
    for server in assigned:
        expect_success(call(dispatcher, "releaseServer", f"http://{server}"))
    assert call(dispatcher, "releaseServer", front_ends[0])["message"] == f"No load on {front_ends[0]}"


def the_least_loaded_server_is_elected():
    def is_elected():
        servers = [s for s in call(front_ends[0], "watch", "x")["status"]["servers"] if s["tier"] != "Dispatcher"]
        expect_success(call(front_ends[0], "newElection"))
        least_loaded = min(servers, key=lambda server: (server["clients"], server["address"]))
        return least_loaded["isLeader"]

    wait_until(is_elected)
    for server in front_ends:
        expect_success(call(server, "registerClient"))
        wait_until(is_elected)


def clocks_agree():
    def clock_spread():
        clocks = [float(call(server, "getClock", 0)["clock"]) for server in front_ends + [database]]
        return max(clocks) - min(clocks)
    wait_until(lambda: clock_spread() < 0.01)


def bad_requests_get_a_reason():
    for arguments, reason in [
        (["getMedalTally", "Gual"], "Invalid team 'Gual'"),
        (["getScore", "Luge", "more"], "Invalid Request '/getScore/Luge/more'"),
        (["incrementMedalTally", "Gaul", "Tin", secret], "Invalid Medal: 'Tin'"),
        (["setScore", "Luge", "9" * 40, "1", secret], f"Invalid Request '{'9' * 40}'"),
        (["incrementMedalTally", "Gaul", "Gold", "guess"], "Authentication Failed 'guess'"),
    ]:
        assert call(front_ends[0], *arguments) == {"response": "failure", "message": reason}, call(front_ends[0], *arguments)


for check in [
    each_request_is_counted_once_for_the_raffle,
    increments_are_exact,
    scores_can_be_set_and_read,
    clients_are_balanced,
    the_least_loaded_server_is_elected,
    clocks_agree,
    bad_requests_get_a_reason,
]:
    check()
    print(check.__name__)
