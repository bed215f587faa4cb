using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Access;
using Ordo.Server.FlowControl;
using Ordo.Server.Runtime;
using Ordo.Server.Tests.ZooKeeper.Wire;
using Ordo.Server.ZooKeeper;
using Ordo.StateMachine;
using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;
using ConnectRequest = Ordo.TestKit.ZooKeeper.ConnectRequest;

namespace Ordo.Server.Tests.ZooKeeper.Hosting;

/// <summary>Tests that a client of the tree costs nothing before it is authorized, and harms no other user.</summary>
/// <remarks>The user "app" may write /app, "reader" may read it, and "guest" has no permission in the tree.</remarks>
[Tier(TestTier.Integration)]
public sealed class HostileClientTests : IAsyncLifetime
{
    private ZooKeeperMember _member = null!;
    private ZkConnection _app = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private FairPool Pool => GetFlow("app").Memory;

    private TreeFeed Feed => _member.Server.MemberHost.TreeFeed;

    public async ValueTask InitializeAsync()
    {
        _member = await ZooKeeperMember.StartAsync(options => options with { MemoryBytes = 128 << 20 });
        await _member.SetUserAsync("root", Permission.Admin);
        await _member.SetUserAsync("app", Permission.Write, "/app");
        await _member.SetUserAsync("reader", Permission.Read, "/app");
        await _member.SetUserAsync("guest", Permission.Read, "unused");
        _app = await _member.ConnectAsAsync("app");
        await _app.SucceedsAsync(Create("/app"));
    }

    public ValueTask DisposeAsync() => _member.DisposeAsync();

    [Fact]
    public async Task Denied_writes_do_not_enter_the_log()
    {
        var reader = await _member.ConnectAsAsync("reader");
        await _app.SucceedsAsync(Create("/app/locked", acl: [Acl.World(Perms.Read)]));
        var position = await GetPositionAsync();

        await reader.FailsAsync(ZkError.NoAuth, Create("/app/a"), SetData("/app", new byte[1_000_000]));
        await reader.FailsAsync(ZkError.NoAuth, Multi(Enumerable.Repeat(Check("/app"), 2000)));
        await reader.FailsAsync(ZkError.BadArguments, Create("relative"));
        await _app.FailsAsync(ZkError.NoAuth, Create("/other"), SetData("/app/locked", [1]), Create("/app/locked/a"));
        var multi = await _app.SendAsync(Multi(Create("/app/a"), Create("/other")));
        Assert.Equal([ZkError.Ok, ZkError.NoAuth], multi.Results.Select(result => result.Error));
        await _app.SendAsync(Multi(Enumerable.Repeat(Check("/app/locked"), 2000).Append(SetData("/app/locked", [1]))));
        HttpStatusCode[] statuses =
        [
            (await _member.Api.PutAsync("/v1/nodes/app/a", "{}", As("reader"))).Status,
            (await _member.Api.DeleteAsync("/v1/nodes/app/locked", As("reader"))).Status,
            (await _member.Api.SendAsync("PATCH", "/v1/nodes/app/locked?data=1", headers: As("app"))).Status,
            await UpdateInSessionAsync("/app/locked", sessionId: 999_999, number: 1),
        ];

        Assert.All(statuses, status => Assert.Equal(HttpStatusCode.Forbidden, status));
        Assert.Equal(position, await GetPositionAsync());
    }

    [Fact]
    public async Task Repeated_request_gets_its_stored_result_although_the_ACL_now_denies_it()
    {
        await _member.Api.PostAsync("/v1/sessions", As("app"));
        var sessionId = await GetPositionAsync();
        Assert.Equal(HttpStatusCode.OK, await UpdateInSessionAsync("/app", sessionId, number: 1));
        await _app.SucceedsAsync(SetAcl("/app", [Acl.World(Perms.Read)]));

        Assert.Equal(HttpStatusCode.OK, await UpdateInSessionAsync("/app", sessionId, number: 1));
        Assert.Equal(HttpStatusCode.Forbidden, await UpdateInSessionAsync("/app", sessionId, number: 2));
    }

    [Fact]
    public async Task Opening_a_node_does_not_reveal_the_changes_that_it_has_hidden()
    {
        var url = $"/v1/tree/watch/app?recursive=true&afterPosition={await GetPositionAsync()}";
        await _app.SucceedsAsync(SetAcl("/app", [Acl.World(Perms.Create | Perms.Delete | Perms.Admin)]));
        await _app.SucceedsAsync(Create("/app/secret"), Delete("/app/secret"));
        await _app.SucceedsAsync(SetAcl("/app", [Acl.World()]), Create("/app/open"));

        foreach (var (user, changeCount) in new[] { ("reader", 1), ("root", 3) })
        {
            var response = await _member.Api.SendAsync("GET", url, headers: As(user));
            Assert.Equal(changeCount, response.BodyJson["changes"]!.AsArray().Count);
        }
    }

    [Fact]
    public async Task Many_different_large_ACLs_cost_a_recursive_watcher_no_event()
    {
        var reader = await _member.ConnectAsAsync("reader");
        await reader.SucceedsAsync(AddWatch("/app", recursive: true));
        var paths = Enumerable.Range(0, 20).Select(i => $"/app/{i}").ToList();

        await _app.SucceedsAsync(Multi(paths.Select(path => Create(path, acl: CreateAcl(path)))));
        await _app.SucceedsAsync(Multi(paths.Select(path => Delete(path))));

        Assert.Equal(2 * paths.Count, (await reader.ReceiveEventsAsync()).Length);

        static Acl[] CreateAcl(string name) =>
            [new(Perms.Read, "digest", $"{name}:".PadRight(900, 'x')), new(Perms.Read, "ip", "127.0.0.1")];
    }

    [Fact]
    public async Task Watch_fires_for_a_change_that_is_made_during_its_read()
    {
        var tree = new WatchedTree(Feed, GetFlow("app"));
        var watcher = new RecordingWatcher();

        await tree.UseWatchesAsync(
            watcher,
            current =>
            {
                var write = Task.Run(() => _app.SucceedsAsync(SetData("/app", [1])), Cancellation);
                Assert.True(SpinWait.SpinUntil(() => write.IsCompleted, Eventually.DefaultTimeout));
                Assert.False(tree.TryFireUpTo(ulong.MaxValue));
                return current.Position;
            },
            (watches, _) => watches.Add(watcher, "/app", WatchKinds.Data),
            Cancellation
        );

        await tree.FireUpToAsync(ulong.MaxValue, Cancellation);
        Assert.Equal(WatchEventKind.DataChanged, Assert.Single(watcher.Events).Kind);
    }

    [Fact]
    public async Task Write_that_is_too_large_for_the_memory_is_rejected_without_waiting()
    {
        await using var member = await ZooKeeperMember.StartAsync(options =>
            options with
            {
                MemoryBytes = 128 << 20,
                ZooKeeperMaxPacketBytes = 16 << 20,
            }
        );
        var client = await member.ConnectAsync();
        await client.FailsAsync(ZkError.BadArguments, SetData("/", new byte[12 << 20]));
    }

    [Fact]
    public async Task Session_survives_exceeding_the_limits_on_operations_and_ephemeral_nodes()
    {
        var create = Create("/app/", mode: CreateMode.EphemeralSequential);

        await _app.FailsAsync(ZkError.BadArguments, Multi(Enumerable.Repeat(create, 2049)));
        await _app.SucceedsAsync(Multi(Enumerable.Repeat(create, 2048)));
        await _app.FailsAsync(ZkError.BadArguments, create);
        await _app.SucceedsAsync(Create("/app/persistent"));
    }

    [Fact]
    public async Task Write_is_not_denied_by_an_ACL_that_the_client_has_just_replaced()
    {
        Acl[] locked = [Acl.World(Perms.Admin)];
        await _app.SucceedsAsync(Create("/app/a", acl: locked), Create("/app/b", acl: locked));

        await _app.SucceedsAsync(SetAcl("/app/a", [Acl.World()]), SetData("/app/a", [1]));
        await _app.SucceedsAsync(Multi(Delete("/app/b"), Create("/app/b"), Create("/app/b/c")), Exists("/app/b/c"));
    }

    [Fact]
    public async Task New_session_enters_the_log_only_when_its_user_authenticates()
    {
        var position = await GetPositionAsync();
        var client = await _member.ConnectAsync();
        await client.FailsAsync(ZkError.NoAuth, Ping());
        Assert.Equal(position, await GetPositionAsync());

        await client.SucceedsAsync(Auth("digest", "app:token-of-app"), Create("/app/a", mode: CreateMode.Ephemeral));
        Assert.Equal(client.Session.SessionId, (await _app.GetStatAsync("/app/a")).EphemeralOwner);
        var renewal = await _member.Api.PostAsync($"/v1/leases/{client.Session.SessionId}/keep-alive", As("app"));
        Assert.Equal(HttpStatusCode.OK, renewal.Status);
    }

    [Fact]
    public async Task Client_without_credentials_is_disconnected_after_its_timeout()
    {
        var client = await _member.ConnectAsync(new() { TimeoutMs = 4000 }, ping: false);
        _member.Clock.Advance(TimeSpan.FromSeconds(4));
        await client.ClosesAsync();
    }

    [Fact]
    public async Task Password_of_a_session_alone_changes_nothing_and_gets_no_ping_answered()
    {
        var position = await GetPositionAsync();
        foreach (var request in new[] { Ping(), Auth("digest", "guest:token-of-guest") })
        {
            var thief = await _member.ConnectAsync(_app.ResumeRequest with { TimeoutMs = 4000 }, ping: false);
            await Assert.ThrowsAsync<IOException>(() => thief.SendAsync(request));
        }

        Assert.Equal(position, await GetPositionAsync());
        await _app.SucceedsAsync(Create("/app/a"));
    }

    [Fact]
    public async Task Forbidden_and_invalid_watches_hold_nothing()
    {
        var guest = await _member.ConnectAsAsync("guest");
        var longPath = "/app/" + new string('x', 100_000);

        await guest.FailsAsync(ZkError.NoAuth, AddWatch("/", recursive: true), Exists("/app", watch: true));
        await guest.SucceedsAsync(SetWatches2(long.MaxValue, ["/app"], ["/a"], ["/app"], ["/"], ["/"]));
        await _app.FailsAsync(ZkError.BadArguments, AddWatch(longPath));
        await _app.FailsAsync(ZkError.NoNode, Exists(longPath, watch: true));
        await _app.SucceedsAsync(SetWatches(0, [], [longPath], []), Ping());

        Assert.Equal(0, Pool.Held);
    }

    [Fact]
    public async Task Watches_that_fill_the_memory_cost_only_their_own_user_a_connection()
    {
        // The innocent connection holds more than any single one of the other user.
        await _app.SucceedsAsync(WatchLongPaths(0), WatchLongPaths(1), AddWatch("/app", recursive: true));
        List<ZkConnection> readers = [];
        while (Pool.EvictionCount == 0)
        {
            readers.Add(await _member.ConnectAsAsync("reader"));
            await readers[^1].SucceedsAsync(WatchLongPaths(0));
        }

        await readers[0].ClosesAsync();
        await _app.SucceedsAsync(Multi(Enumerable.Repeat(SetData("/app", [1]), 2000)));
        Assert.Equal(2000, _app.DrainEvents().Count);

        static ZkRequest WatchLongPaths(int group) =>
            SetWatches(0, [], [.. Enumerable.Range(0, 100).Select(i => $"/app/{group}-{i}".PadRight(4000, 'x'))], []);
    }

    [Fact]
    public async Task Subscriber_that_falls_behind_is_dropped_and_others_get_every_event()
    {
        var stalled = new TreeFeed.Subscription(Feed, onBehind: () => { });
        Assert.True(stalled.TryStart(out _));
        var path = "/app/".PadRight(4000, 'x');
        await _app.SucceedsAsync(Create(path), AddWatch("/app", recursive: true));

        const int changeCount = 200;
        for (long bytes = 0; bytes <= Feed.MaxBytes; bytes += changeCount * sizeof(char) * path.Length)
        {
            await _app.SucceedsAsync(Multi(Enumerable.Repeat(SetData(path, []), changeCount)));
            Assert.Equal(changeCount, _app.DrainEvents().Count);
        }

        Assert.True(stalled.IsBehind(position: 0, out var next));
        Assert.Null(next);
    }

    [Fact]
    public async Task Large_requests_wait_for_a_full_share_while_small_ones_continue()
    {
        await _app.SucceedsAsync(SetData("/app", new byte[100_000]), Ping());
        var (reader, writer) = (await _member.ConnectAsAsync("app"), await _member.ConnectAsAsync("app"));
        using var hog = GetFlow("app").OpenReservation();
        hog.Add(Pool.Capacity / 16 * 15);

        var read = reader.SucceedsAsync(GetData("/app", watch: true));
        var write = writer.SucceedsAsync(Create("/app/large", new byte[100_000]));
        await Eventually.TrueAsync("both wait", () => Pool.RejectionCount >= 4);
        await _app.SucceedsAsync(Ping(), SetData("/app", [7]), Exists("/app"));
        Assert.False(read.IsCompleted || write.IsCompleted);

        hog.Release(hog.Size);
        await _member.Clock.RunUntilAsync(Task.WhenAll(read, write));
        Assert.Equal([7], (await read).Data!);
        Assert.Empty(reader.DrainEvents());
    }

    [Fact]
    public async Task Blocked_reply_keeps_no_version_of_the_tree_and_is_released_with_its_connection()
    {
        var createChild = Create("/app/" + new string('a', 4000), mode: CreateMode.PersistentSequential);
        await _app.SucceedsAsync([.. Enumerable.Repeat(createChild, 50), Ping()]);
        await using (var stream = await ZkConnection.OpenStreamAsync(_member.Port, cancellationToken: Cancellation))
        {
            await stream.WriteAsync(new ConnectRequest().ToFrame(), Cancellation);
            var requests = Enumerable.Repeat(GetChildren("/app"), 200).Prepend(Auth("digest", "app:token-of-app"));
            await stream.WriteAsync(requests.SelectMany(ToFrame).ToArray(), Cancellation);
            await Eventually.TrueAsync("a reply is counted", () => Pool.Held > 200_000);

            // The socket's buffers fill up during one of the rounds.
            List<WeakReference> versions = [];
            for (var round = 0; round < 50; round++)
            {
                versions.Add(ObserveTree());
                await _app.SucceedsAsync(SetData("/app", [1]));
            }

            await Eventually.TrueAsync("the old versions are collected", () =>
            {
                GC.Collect();
                return !versions.Exists(version => version.IsAlive);
            });
        }

        await Eventually.TrueAsync("the memory is released", () => Pool.Held == 0);

        static byte[] ToFrame(ZkRequest request) =>
            [.. Jute.Encode(8 + request.Body.Length, 1, (int)request.OpCode), .. request.Body.Span];
    }

    [Fact]
    public async Task Recursive_watches_hide_the_names_below_an_unreadable_node_even_after_its_deletion()
    {
        var reader = await _member.ConnectAsAsync("reader");
        await reader.SucceedsAsync(AddWatch("/app", recursive: true));
        var url = $"/v1/tree/watch/app?recursive=true&wait=60s&afterPosition={await GetPositionAsync()}";
        var poll = _member.Api.SendAsync("GET", url, headers: As("reader"));
        await Eventually.TrueAsync("the poll waits", () =>
            _member.Clock.PendingDelays.Contains(TimeSpan.FromSeconds(60))
        );

        await _app.SucceedsAsync(Create("/app/a", acl: [Acl.World(Perms.Create | Perms.Delete)]));
        await _app.SucceedsAsync(Create("/app/a/b"), Create("/app/a/b/c"), SetData("/app/a/b/c", [1]));
        await _app.SucceedsAsync(Multi(Delete("/app/a/b/c"), Delete("/app/a/b"), Delete("/app/a")));
        await _app.SucceedsAsync(Multi(Create("/app/a"), Create("/app/a/open")));

        Assert.Equal(["Created /app/a", "Created /app/a/open"], await reader.ReceiveEventsAsync());
        foreach (var response in new[] { await poll, await _member.Api.SendAsync("GET", url, headers: As("reader")) })
        {
            var paths = response.BodyJson["changes"]!.AsArray().Select(change => (string)change!["path"]!);
            Assert.Equal(["/app/a", "/app/a/open"], paths);
        }
    }

    private static (string, string) As(string user) => ("Authorization", $"Bearer token-of-{user}");

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference ObserveTree() => new(Feed.Current.Tree);

    private async Task<HttpStatusCode> UpdateInSessionAsync(string path, ulong sessionId, int number)
    {
        var response = await _member.Api.SendAsync(
            "PATCH",
            $"/v1/nodes{path}",
            """{"data":"1"}""",
            "application/json",
            As("app"),
            ("Ordo-Session-Id", $"{sessionId}"),
            ("Ordo-Request-Number", $"{number}"),
            ("Ordo-Lowest-Pending", "1")
        );
        return response.Status;
    }

    private Flow GetFlow(string user)
    {
        var services = _member.Server.Services;
        var token = $"token-of-{user}";
        var caller = new Caller(services.GetRequiredService<Authenticator>(), token, null, null) { Api = "test" };
        return services.GetRequiredService<FlowController>().GetFlows(caller).Ordinary;
    }

    private async Task<ulong> GetPositionAsync()
    {
        var host = _member.Server.MemberHost;
        return (await host.ReadAsync(state => state.Position, local: false, Eventually.DefaultTimeout)).Value;
    }

    private sealed class RecordingWatcher : IWatcher
    {
        public List<WatchEvent> Events { get; } = [];

        public TreeAccess? Access => new TreeAccess(User: null, AclIdentity.Anyone);

        public void Notify(in WatchEvent watchEvent) => Events.Add(watchEvent);

        public void OnEventsMissed() => Events.Clear();

        public void OnMemoryChanged(long bytes) { }
    }
}
