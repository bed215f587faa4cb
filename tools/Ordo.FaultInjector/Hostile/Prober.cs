namespace Ordo.FaultInjector.Hostile;

/// <summary>What one request cost the member that received it.</summary>
/// <param name="Commands">The number of commands that entered the log.</param>
/// <param name="Watches">The number of ZooKeeper watches that remained.</param>
internal sealed record Cost(
    Combination Request,
    int RequestBytes,
    Answer Answer,
    double AllocatedBytes,
    double CpuMs,
    double Commands,
    double Watches
)
{
    public const string Header = "request\tbytes\tverdict\tcode\treply bytes\tallocated\tCPU ms\tcommands\twatches";

    public bool IsPlain => Request.Mutation == Mutation.Plain;

    public override string ToString() =>
        $"{Request.ToAttack(Behavior.Probe)}\t{RequestBytes}\t{Answer.Verdict}\t{Answer.Code}\t{Answer.Bytes}\t"
        + $"{AllocatedBytes:F0}\t{CpuMs:F1}\t{Commands}\t{Watches}";
}

/// <summary>Sends single requests to an idle cluster, and reads their costs from the metrics of a member.</summary>
internal sealed class Prober(HostileCluster cluster) : IDisposable
{
    /// <summary>Leases expire and are renewed at any time, so one command after a request proves nothing.</summary>
    private const int Confirmations = 10;

    private readonly HttpClient _admin = cluster.CreateAdminClient(cluster.Scene.Members[0]);
    private readonly List<double> _allocations = [];
    private HostileConnection? _connection;
    private (string Role, string? Target) _connectionKey;
    private Dictionary<string, double>? _metrics;

    /// <summary>
    /// Returns the cost of a request, or null if its mutation does not apply or it only opens a port.
    /// </summary>
    public async Task<Cost?> MeasureAsync(Combination combination)
    {
        if (combination.Encode(cluster.Scene) is not { Payload: not PortPayload } request)
        {
            return null;
        }

        var first = await SendAsync(combination, request);
        if (first is { AllocatedBytes: < 200_000, CpuMs: < 25 } or { RequestBytes: > 500_000 })
        {
            return first;
        }

        // A high cost may come from the JIT or from background work, so it must show twice.
        var second = await SendAsync(combination, request);
        return first with
        {
            Answer = first.Answer.Verdict == Verdict.Open ? second.Answer : first.Answer,
            AllocatedBytes = Math.Min(first.AllocatedBytes, second.AllocatedBytes),
            CpuMs = Math.Min(first.CpuMs, second.CpuMs),
        };
    }

    /// <summary>Returns whether a request is denied and yet enters the log, each time that it is sent.</summary>
    public async Task<bool> IsLoggedDenialAsync(Cost? cost)
    {
        for (var i = 0; i < Confirmations; i++)
        {
            if (cost is not { Answer.Verdict: Verdict.Denied, Commands: > 0 })
            {
                return false;
            }

            cost = await MeasureAsync(cost.Request);
        }

        return true;
    }

    public void Dispose()
    {
        _connection?.Dispose();
        _admin.Dispose();
    }

    private async Task<Cost> SendAsync(Combination combination, HostileRequest request)
    {
        var payload = request.Payload;
        var connection = await GetConnectionAsync(request, combination.Target);
        var before = _metrics ?? await _admin.GetMetricsAsync();

        // Only HTTP has requests that wait on purpose.
        var timeoutMs = payload is HttpPayload ? 100 + (payload.Bytes.Length / 1_000) : 2_000;
        var answer = await connection.SendAsync(payload, TimeSpan.FromMilliseconds(timeoutMs));
        var after = await _admin.GetMetricsAsync();
        _metrics = after;
        if (!connection.IsUsableAfter(answer))
        {
            _connectionKey = default;
        }

        // The cheapest recent request shows what reading the metrics allocates, which grows during a run.
        var allocated = GetIncrease("dotnet_gc_allocated_bytes_total");
        _allocations.Add(allocated);
        return new Cost(
            combination,
            payload.Bytes.Length + ((payload as HttpPayload)?.Url.Length ?? 0),
            answer,
            allocated - _allocations.TakeLast(20).Min(),
            GetIncrease("process_cpu_seconds_total") * 1_000,
            GetIncrease("ordo_position"),
            GetIncrease("ordo_zookeeper_watches")
        );

        double GetIncrease(string metric) => after[metric] - before[metric];
    }

    private async Task<HostileConnection> GetConnectionAsync(HostileRequest request, Target target)
    {
        // Each ZooKeeper target gets a new session, which has no watches yet.
        var isHttp = request.Payload is HttpPayload;
        var key = (request.Role, isHttp ? null : target.Name);
        if (_connection is null || key != _connectionKey)
        {
            _connection?.Dispose();
            _connection = HostileConnection.Create(cluster.Scene, cluster.Scene.Members[0], request, Behavior.Probe);
            _connectionKey = key;
            if (!isHttp)
            {
                // Opening the session must not count as a cost of the request.
                await _connection.SendAsync(ZooKeeperTargets.Ping, HttpClientExtensions.Timeout);
                _metrics = null;
            }
        }

        return _connection;
    }
}
