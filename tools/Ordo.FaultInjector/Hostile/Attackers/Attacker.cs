using System.Text.Json;

namespace Ordo.FaultInjector.Hostile;

/// <summary>Runs one attack in the process that <see cref="AttackerProcess"/> starts, and prints its totals.</summary>
internal sealed class Attacker(Scene scene)
{
    /// <summary>An attack that selects more requests than this uses a random sample of them.</summary>
    private const int MaxDistinctRequests = 300;

    private const int MaxOpeningConnections = 32;
    private const int MaxOpeningRequests = 1_000;
    private const int MaxOpeningMs = 2_000;

    private readonly int[] _verdictCounts = new int[Enum.GetValues<Verdict>().Length];
    private int _connectionCount;
    private int _sentCount;

    /// <summary>Reads the scene from the standard input, and attacks until the process is killed.</summary>
    public static void Run(Attack attack, int seed)
    {
        var scene = JsonSerializer.Deserialize<Scene>(Console.In.ReadToEnd())!;
        var attacker = new Attacker(scene);
        attacker.WarmUpAsync().GetAwaiter().GetResult();
        List<Task> tasks = [attacker.StartAsync(attack, new Random(seed))];
        if (attack.Behavior == Behavior.NeverRead)
        {
            tasks.Add(
                attacker.StartAsync(new Attack(Behavior.Probe, Roles.Writer, "zk.SetData", "large"), new Random(seed))
            );
        }

        // This thread prints the totals, because the thread pool has a long queue.
        while (Task.WaitAny([.. tasks], millisecondsTimeout: 100) < 0)
        {
            Console.WriteLine(attacker.FormatTotals());
        }

        tasks.First(task => task.IsCompleted).GetAwaiter().GetResult();
    }

    /// <summary>Runs the code for TLS and HTTP/2 once, so that the JIT takes less of the attack's time.</summary>
    private async Task WarmUpAsync()
    {
        using var connection = new HttpConnection(
            scene.CreateHttpClient(scene.Members[0], token: null),
            Behavior.Flood
        );
        await connection.SendAsync(
            new HttpPayload([], HttpMethod.Get, "/health/live", ContentType: null),
            HttpClientExtensions.Timeout
        );
    }

    private string FormatTotals()
    {
        var verdicts = Enum.GetValues<Verdict>()
            .Where(verdict => _verdictCounts[(int)verdict] > 0)
            .Select(verdict => $", {_verdictCounts[(int)verdict]} {verdict}".ToLowerInvariant());
        var cpuSeconds = Environment.CpuUsage.TotalTime.TotalSeconds;
        return $"{cpuSeconds:F1} s CPU, {_connectionCount} connections, {_sentCount} requests{string.Concat(verdicts)}";
    }

    /// <summary>Opens the connections of an attack. The task ends only if this tool has a bug.</summary>
    private async Task StartAsync(Attack attack, Random random)
    {
        var requests = random
            .Shuffled(attack.Expand(scene))
            .Select(combination => combination.Encode(scene))
            .OfType<HostileRequest>()
            .Take(MaxDistinctRequests)
            .ToList();
        var httpRequests = requests.Where(request => request.Payload is HttpPayload).ToLookup(request => request.Role);
        var behavior = attack.Behavior;
        List<Task> clients = [];
        Queue<Task> opening = [];
        for (var i = 0; i < behavior.ConnectionCount; i++)
        {
            // One invalid ZooKeeper request ends its connection, so only HTTP connections mix different requests.
            var request = requests[i % requests.Count];
            var mix = request.Payload is HttpPayload ? random.Shuffled(httpRequests[request.Role]) : [request];

            // A flood needs all members to fill the log. A limit on memory is reached sooner at a single member.
            var member = behavior == Behavior.Flood || random.OneIn(3) ? random.Pick(scene.Members) : scene.Members[0];
            var opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            clients.Add(KeepConnectedAsync(member, mix, behavior, opened));

            // If all connections began at once, the attacker would spend its CPU share without completing any.
            opening.Enqueue(Task.WhenAny(opened.Task, Task.Delay(MaxOpeningMs)));
            if (opening.Count >= MaxOpeningConnections || opening.Count * behavior.InFlight >= MaxOpeningRequests)
            {
                await opening.Dequeue();
            }

            await Task.Delay(behavior.RampMs);
        }

        await await Task.WhenAny(clients);
    }

    private async Task KeepConnectedAsync(
        Ports member,
        HostileRequest[] mix,
        Behavior behavior,
        TaskCompletionSource opened
    )
    {
        while (true)
        {
            Interlocked.Increment(ref _connectionCount);
            using (var connection = HostileConnection.Create(scene, member, mix[0], behavior))
            {
                await RequestErrors.TryAsync(() => connection.OpenAsync(mix[0].Payload));
                opened.TrySetResult();
                var senders = Enumerable
                    .Range(0, behavior.InFlight)
                    .Select(_ => KeepSendingAsync(connection, mix, behavior));
                await Task.WhenAll(senders);
            }

            await Task.Delay(100 + behavior.PauseMs);
        }
    }

    private async Task KeepSendingAsync(HostileConnection connection, HostileRequest[] mix, Behavior behavior)
    {
        var timeout = behavior == Behavior.Cancel ? TimeSpan.FromMilliseconds(20) : Timeout.InfiniteTimeSpan;
        while (true)
        {
            var payload = mix[Interlocked.Increment(ref _sentCount) % mix.Length].Payload;
            var answer = await connection.SendAsync(payload, timeout);
            Interlocked.Increment(ref _verdictCounts[(int)answer.Verdict]);
            if (behavior == Behavior.Reconnect || !connection.IsUsableAfter(answer))
            {
                return;
            }

            await Task.Delay(behavior.PauseMs).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
    }
}
