"""A client that checks the behavior of a running system over HTTP, and prints the name of each check that passes.

Arguments: the dispatcher's address, and the secret of Cacofonix.
"""
import http.server
import itertools
import json
import sys
import threading
import time
import urllib.parse
import urllib.request
from concurrent.futures import ThreadPoolExecutor

dispatcher, secret = sys.argv[1:]


def ask(server, *words):
    path = "/".join(urllib.parse.quote(str(word), safe="") for word in words)
    with urllib.request.urlopen(f"http://{server}/{path}", timeout=60) as answer:
        return json.load(answer)


def ok(answer):
    assert answer["response"] == "success", answer
    return answer


def until(condition, seconds=60):
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, "waited in vain"
        time.sleep(0.05)


def many(count, call):
    with ThreadPoolExecutor(50) as pool:
        return list(pool.map(call, range(count)))


front_ends = ok(ask(dispatcher, "getAllFrontEndServers"))["servers"]
database = ok(ask(dispatcher, "getAllServers"))["servers"][-1]


def requests_are_entered_once():
    many(1000, lambda number: ok(ask(front_ends[number % len(front_ends)], "getScore", "Luge")))
    entries = lambda server: {ask(server, "chooseRaffleWinner", (part + 0.5) / 40)["winner"] for part in range(40)}
    until(lambda: all(len(entries(server)) == 10 for server in front_ends))
    assert len({frozenset(entries(server)) for server in front_ends}) == 1
    order = lambda server: ask(server, "watch", "x")["picture"]["orders"][0]
    until(lambda: all(order(server)["count"] == 1000 for server in front_ends))
    assert all(order(server) == order(front_ends[0]) for server in front_ends)
    ok(ask(front_ends[0], "clearReqQueue"))
    until(lambda: all(entries(server) == {"No Winner Yet"} for server in front_ends))


def increments_are_exact():
    many(1000, lambda number: ok(ask(front_ends[number % len(front_ends)], "incrementMedalTally", "Gaul", "gold", secret)))
    tally = lambda: ask(database, "query_medal_tally_by_team", "Gaul")["medals"]
    until(lambda: tally()["Gold"] >= 1000)  # The database's replica can lag behind the front-ends.
    assert tally() == {"Bronze": 0, "Silver": 0, "Gold": 1000}


def scores_are_those_that_were_set():
    for number, event in enumerate(["Luge", "Stone Curling", "Stone Skating"]):
        ok(ask(front_ends[0], "setScore", event, number, 10, secret))
        answer = ask(front_ends[0], "getScore", event)
        assert answer["scores"] == {"Gaul": 10, "Rome": number} and abs(float(answer["time"]["Rome"]) - time.time()) < 200, answer


def clients_are_spread():
    # The dispatcher skips a front-end that misses its short ping, so a round on a busy machine can be uneven.
    def round_is_even():
        answers = [ask(dispatcher, "getServer") for _ in range(20)]
        taken = [answer["server"] for answer in answers if answer["response"] == "success"]
        for server in taken:
            ok(ask(dispatcher, "releaseServer", f"http://{server}"))
        counts = [taken.count(server) for server in front_ends]
        return len(taken) == len(answers) and max(counts) - min(counts) <= 1

    until(round_is_even)
    assert ask(dispatcher, "releaseServer", front_ends[0])["message"] == f"No load on {front_ends[0]}"


def the_least_loaded_server_is_elected():
    def is_elected():
        servers = [s for s in ask(front_ends[0], "watch", "x")["picture"]["servers"] if s["tier"] != "Dispatcher"]
        ok(ask(front_ends[0], "newElection"))
        least_loaded = min(servers, key=lambda server: (server["clients"], server["address"]))
        return least_loaded["leads"]

    until(is_elected)
    for server in front_ends:
        ok(ask(server, "registerClient"))
        until(is_elected)


def clocks_agree():
    def differ():
        clocks = [float(ask(server, "getClock", 0)["clock"]) for server in front_ends + [database]]
        return max(clocks) - min(clocks)
    until(lambda: differ() < 0.01)


def changes_are_pushed():
    heard = []

    class Listener(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            heard.append(urllib.parse.unquote(self.path).split("/")[1:5])
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_):
            pass

    listener = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Listener)
    threading.Thread(target=listener.serve_forever, daemon=True).start()
    ok(ask(front_ends[0], "registerClient", f"127.0.0.1:{listener.server_port}", "Stone Curling"))
    for rome in range(20, 25):
        ok(ask(front_ends[-1], "setScore", "Stone Curling", rome, 1, secret))
    updates = lambda: [update for update, _ in itertools.groupby(heard)]  # A push that times out is repeated.
    until(lambda: len(updates()) >= 5)
    assert updates() == [["pushUpdate", "Stone Curling", str(rome), "1"] for rome in range(20, 25)], heard
    listener.shutdown()


def bad_requests_get_a_reason():
    for words, reason in [
        (["getMedalTally", "Gual"], "Invalid team 'Gual'"),
        (["getScore", "Luge", "more"], "Invalid Request '/getScore/Luge/more'"),
        (["incrementMedalTally", "Gaul", "Tin", secret], "Invalid Medal: 'Tin'"),
        (["setScore", "Luge", "9" * 40, "1", secret], f"Invalid Request '{'9' * 40}'"),
        (["incrementMedalTally", "Gaul", "Gold", "guess"], "Authentication Failed 'guess'"),
    ]:
        assert ask(front_ends[0], *words) == {"response": "failure", "message": reason}, ask(front_ends[0], *words)


for check in [
    requests_are_entered_once,
    increments_are_exact,
    scores_are_those_that_were_set,
    clients_are_spread,
    the_least_loaded_server_is_elected,
    clocks_agree,
    changes_are_pushed,
    bad_requests_get_a_reason,
]:
    check()
    print(check.__name__)
