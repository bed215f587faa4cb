using System.Diagnostics;
using System.Net;
using Grpc.Net.Client;
using Ordo.Protocol.V1;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.FaultInjector.Hostile;

/// <summary>A well-behaved user at every member, together with a health check and an admin who reads metrics.</summary>
internal sealed class Victim(HostileCluster cluster, Observations observations) : IAsyncDisposable
{
    /// <summary>The time after which an abandoned session must have expired, with a margin for busy members.</summary>
    public static readonly TimeSpan ExpiryLimit = TimeSpan.FromMilliseconds(2 * SessionTimeoutMs);

    private const int SessionTimeoutMs = 4_000;
    private const int LeaseSeconds = 5;
    private const int WritesPerTransaction = 1_000;
    private const string Name = "victim.data";
    private const string Node = "/victim/data";

    private static readonly TimeSpan GiveUpTime = Observations.MaxWait + TimeSpan.FromSeconds(1);

    private readonly List<(string Name, int PauseMs, Func<Task> Run)> _activities = [];
    private readonly List<IDisposable> _clients = [];
    private readonly List<ZkConnection> _sessions = [];
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    /// <summary>The cluster's scene, with this victim's lease and sessions.</summary>
    public Scene Scene { get; private set; } = cluster.Scene;

    private string Token => Scene.Accounts[Roles.Victim].Token;

    /// <summary>Completes every activity once, and then repeats and measures them until it is disposed.</summary>
    public async Task StartAsync()
    {
        foreach (var member in Scene.Members)
        {
            AddApiActivities(member);
            await AddZooKeeperActivitiesAsync(member);
        }

        _activities.Add(("transaction and its events", 1_000, CommitAndWatchAsync));
        await AbandonSessionAsync();
        await AcquireLockAsync();
        using var deadline = new CancellationTokenSource(HttpClientExtensions.Timeout);
        await Task.WhenAll(
            _activities.Select(activity => Retry.UntilSuccessAsync(activity.Name, activity.Run, deadline.Token))
        );
        _running = Task.WhenAll(
            _activities.Select(activity => RepeatAsync(activity.Name, activity.PauseMs, activity.Run))
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        CheckSessions();
        using var client = Scene.CreateHttpClient(Scene.Members[0], Token);
        await RequestErrors.TryAsync(() =>
            client.CallAsync("DELETE", $"/v1/leases/{Scene.VictimLease}").WaitAsync(GiveUpTime)
        );
        foreach (var session in _sessions)
        {
            await session.DisposeAsync();
        }

        _clients.ForEach(owned => owned.Dispose());
        _stop.Dispose();
    }

    private static async Task<ZkReply> CallAsync(ZkConnection session, ZkRequest request)
    {
        var reply = await session.SendAsync(request).WaitAsync(HttpClientExtensions.Timeout);
        var error = reply.Results.Prepend(reply).FirstOrDefault(result => result.Error != ZkError.Ok)?.Error;
        return error is null ? reply : throw new IOException($"{request.OpCode} failed with {error}.");
    }

    private T Own<T>(T client)
        where T : IDisposable
    {
        _clients.Add(client);
        return client;
    }

    private void AddApiActivities(Ports member)
    {
        var user = Own(Scene.CreateHttpClient(member, Token));
        var anonymous = Own(Scene.CreateHttpClient(member, token: null));
        var admin = Own(cluster.CreateAdminClient(member));
        var channel = Own(GrpcChannel.ForAddress(user.BaseAddress!, new GrpcChannelOptions { HttpClient = user }));
        var sequences = new SequenceService.SequenceServiceClient(channel);
        _activities.Add(("ID", 100, async () => await sequences.NextAsync(new NextRequest { Name = Name })));
        _activities.Add(("read", 200, () => user.CallAsync("GET", $"/v1/sequences/{Name}")));
        _activities.Add(("health", 500, () => anonymous.CallAsync("GET", "/health/ready")));
        _activities.Add(("metrics", 400, async () => observations.AddMetrics(await admin.GetMetricsAsync())));
        _activities.Add(("new connection", 500, UseNewConnectionAsync));

        async Task UseNewConnectionAsync()
        {
            using var client = Scene.CreateHttpClient(member, Token);
            await client.CallAsync("POST", $"/v1/sequences/{Name}/next");
        }
    }

    private async Task AddZooKeeperActivitiesAsync(Ports member)
    {
        var session = await ConnectAsync(member);
        _sessions.Add(session);
        await CallAsync(session, Scene.CreateLogin(Roles.Victim));
        await CallAsync(session, ZkRequest.AddWatch(Node, recursive: true));
        _activities.Add(("ZooKeeper read", 200, () => CallAsync(session, ZkRequest.GetData(Node))));
        _activities.Add(("new session", 1_000, UseNewSessionAsync));

        async Task UseNewSessionAsync()
        {
            await using var connection = await ConnectAsync(member);
            await CallAsync(connection, Scene.CreateLogin(Roles.Victim));
            await CallAsync(connection, ZkRequest.Exists(Node));
        }
    }

    private async Task<ZkConnection> ConnectAsync(Ports member)
    {
        using var timeout = new CancellationTokenSource(HttpClientExtensions.Timeout);
        var request = new ConnectRequest { TimeoutMs = SessionTimeoutMs };
        return await ZkConnection.ConnectAsync(
            member.ZooKeeper,
            request,
            tls: Scene.CreateTlsOptions(),
            cancellationToken: timeout.Token
        );
    }

    private async Task CommitAndWatchAsync()
    {
        var writes = Enumerable.Repeat(ZkRequest.SetData(Node, [0]), WritesPerTransaction);
        await CallAsync(_sessions[0], ZkRequest.Multi(writes));
        await Task.WhenAll(_sessions.Select(CountEventsAsync));

        async Task CountEventsAsync(ZkConnection session)
        {
            // A client gets the event of a change before it can read that change.
            await Task.WhenAll(CallAsync(session, ZkRequest.Sync(Node)), CallAsync(session, ZkRequest.Exists(Node)));
            if (session.DrainEvents().Count is < WritesPerTransaction and var count)
            {
                observations.Report("watches", $"The victim got {count} of {WritesPerTransaction} events.");
            }
        }
    }

    private async Task AbandonSessionAsync()
    {
        await using var session = await ConnectAsync(Scene.Members[0]);
        await CallAsync(session, Scene.CreateLogin(Roles.Victim));
        var node = await CallAsync(session, ZkRequest.Create("/victim/lock", mode: CreateMode.EphemeralSequential));
        Scene = Scene with { AbandonedSession = session.ResumeRequest, VictimSession = _sessions[0].ResumeRequest };
        var age = Stopwatch.StartNew();
        _activities.Add(("ZooKeeper read", 200, CheckExpiryAsync));

        async Task CheckExpiryAsync()
        {
            // An outage or an election extends all sessions.
            if (age.Elapsed > ExpiryLimit && observations.Findings.Count == 0)
            {
                await CallAsync(_sessions[0], ZkRequest.Sync(Node));
                if (await _sessions[0].SendAsync(ZkRequest.Exists(node.Path)) is { Error: ZkError.Ok })
                {
                    observations.Report("expiry", "An abandoned session kept its node for twice its timeout.");
                }
            }
        }
    }

    private async Task AcquireLockAsync()
    {
        var client = Own(Scene.CreateHttpClient(Scene.Members[0], Token));
        var lease = await client.GrantLeaseAsync(LeaseSeconds);
        Scene = Scene with { VictimLease = lease };
        await client.CallAsync("POST", $"/v1/locks/{Name}/acquire?leaseId={lease}&wait=4s");
        _activities.Add(("lease renewal", 500, RenewAsync));

        async Task RenewAsync()
        {
            try
            {
                await client.CallAsync("POST", $"/v1/leases/{lease}/keep-alive");
            }
            catch (HttpRequestException error) when (error.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Gone)
            {
                observations.Report("locks", "The victim lost the lease of its lock.");
            }
        }
    }

    private void CheckSessions()
    {
        if (_sessions.Exists(session => session.Closed.IsCompleted))
        {
            observations.Report("sessions", "A member closed the victim's ZooKeeper connection.");
        }
    }

    /// <summary>Measures the time up to each success, so that errors count as waiting.</summary>
    private async Task RepeatAsync(string name, int pauseMs, Func<Task> run)
    {
        while (!_stop.IsCancellationRequested && !observations.HasDamage)
        {
            await Task.Delay(pauseMs, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var wait = Stopwatch.StartNew();
            string? lastError = null;
            do
            {
                try
                {
                    await run().WaitAsync(GiveUpTime, CancellationToken.None);
                    break;
                }
                catch (Exception error) when (RequestErrors.Classify(error) is not null)
                {
                    lastError = error.Message;
                    CheckSessions();
                    await Task.Delay(100, CancellationToken.None);
                }
            } while (wait.Elapsed < GiveUpTime && !observations.HasDamage);

            observations.AddWait(name, wait.Elapsed, lastError);
        }
    }
}
