using System.Globalization;
using System.Net.Http.Headers;
using Ordo.Cli.Clients;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Protocol;

namespace Ordo.Cli.Bench;

/// <summary>A member whose resource usage is measured.</summary>
/// <param name="ProcessId">The process ID, or null if the benchmark did not start the member.</param>
internal sealed record BenchMember(ApiServerAddress ApiAddress, int? ProcessId)
{
    /// <summary>The address and the credentials for this member alone.</summary>
    public ConnectionSettings Connection { get; init; } = new([ApiAddress]);

    public static IReadOnlyList<BenchMember> FromCluster(TemporaryCluster cluster) =>
        [
            .. cluster.Members.Select(member => new BenchMember(
                new ApiServerAddress(member.Address, member.ApiPort),
                cluster.GetProcessId(member)
            )),
        ];
}

/// <summary>
/// Puts load on an Ordo cluster. Each client has one member as its endpoint, and leaves it only if that member fails.
/// </summary>
internal sealed class OrdoWorkload(
    IReadOnlyList<BenchMember> members,
    int idsPerRequest,
    bool sendsKeys = false,
    bool requestsDocuments = false
) : IBenchmarkWorkload, IAsyncDisposable
{
    private const string DiskInfoMetricPrefix = "ordo_disk_info{fstype=\"";

    private static readonly TimeSpan MetricsTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LeaderWaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan LeaderPollInterval = TimeSpan.FromMilliseconds(50);

    // The name has a typical length, because it counts toward the size of every request. The random part avoids
    // collisions with the sequences of an existing cluster.
    private readonly string _sequenceNamePrefix = $"bench-{Random.Shared.Next(0x1000000):x6}";

    private readonly OrdoClient[] _clients =
    [
        .. members.Select(member => ClientFactory.CreateWithSessions(member.Connection)),
    ];

    private readonly DateOnly _documentDate = DateOnly.FromDateTime(DateTime.Today);

    private Task _registerCreation = Task.CompletedTask;
    private ISequence[] _sequenceHandlesByMember = [];
    private int _runCount;

    public int MemberCount => members.Count;

    public async Task<int> FindLeaderIndexAsync(CancellationToken stop)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(LeaderWaitTimeout);
        try
        {
            while (true)
            {
                var infos = await Task.WhenAll(_clients.Select(client => client.GetClusterAsync(timeout.Token)));
                int[] memberIds = [.. infos.Select(info => info.Responder)];
                if (memberIds.Distinct().Count() < memberIds.Length)
                {
                    throw new CommandException(
                        "A member has failed or was named twice. List each running member once in --server, and retry."
                    );
                }

                // A cluster briefly has no leader after it starts and during an election.
                if (FindLatestLeaderId(infos) is { } leader)
                {
                    // If the leader is not among the listed members, use the first member instead.
                    return Math.Max(0, Array.IndexOf(memberIds, leader));
                }

                // With the etcd backend, no member is the leader and all members are equivalent. Use the first one.
                if (infos.All(info => info is { Leader: null, Backend.Healthy: true }))
                {
                    return 0;
                }

                await Task.Delay(LeaderPollInterval, timeout.Token);
            }
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new CommandException(
                $"The cluster has no leader after {LeaderWaitTimeout.TotalSeconds:0} s. Check "
                    + "that a quorum of members is running."
            );
        }
    }

    /// <summary>Returns the leader of the highest term. A member in an older term may report a former leader.</summary>
    public static int? FindLatestLeaderId(IEnumerable<ClusterInfo> infos) => infos.MaxBy(info => info.Term)?.Leader;

    public void RestartIdNumberingForNewRun()
    {
        _runCount++;
        _sequenceHandlesByMember =
        [
            .. _clients.Select(client => client.GetSequence($"{_sequenceNamePrefix}-{_runCount}")),
        ];
        if (requestsDocuments)
        {
            var options = new SequenceOptions { Format = "B-{yyyy}-{id}", Period = NumberPeriod.Year };
            _registerCreation = _sequenceHandlesByMember[0].CreateAsync(options);
        }
    }

    public ValueTask<long> RequestIdsAsync(int member)
    {
        var sequence = _sequenceHandlesByMember[member];
        var key = sendsKeys ? Guid.NewGuid().ToString() : null;
        if (requestsDocuments)
        {
            return RequestNumbersAsync(sequence, key);
        }

        return idsPerRequest == 1
            ? sequence.NextAsync(key)
            : GetVerifiedFirstIdAsync(sequence.NextRangeAsync(idsPerRequest, key), idsPerRequest);
    }

    public MemberResourceUsage GetTotalMemberResourceUsage()
    {
        double? flushes = 0;
        double? bytes = 0;
        TimeSpan? cpu = TimeSpan.Zero;
        foreach (var member in members)
        {
            var metrics = FetchMetrics(member);
            flushes += FindMetric("ordo_flushes_total");
            bytes += FindMetric("dotnet_gc_allocated_bytes_total");
            if (member.ProcessId is { } id)
            {
                cpu += MemberResourceUsage.SumProcessCpuTime([id]);
            }
            else
            {
                cpu += FindMetric("process_cpu_seconds_total") * TimeSpan.FromSeconds(1);
            }

            double? FindMetric(string name) => metrics.TryGetValue(name, out var value) ? value : null;
        }

        return new MemberResourceUsage(flushes, cpu, bytes);
    }

    /// <summary>Returns the file system type in a member's metrics, or null if it is missing.</summary>
    public static string? FindFileSystemType(IReadOnlyDictionary<string, double> metrics) =>
        metrics
            .Keys.FirstOrDefault(name => name.StartsWith(DiskInfoMetricPrefix, StringComparison.Ordinal))
            ?[DiskInfoMetricPrefix.Length..].Split('"')[0];

    /// <summary>Returns the metrics of a member. Each key is a metric name with its labels.</summary>
    public static Dictionary<string, double> FetchMetrics(BenchMember member)
    {
        var metrics = new Dictionary<string, double>();
        foreach (var line in ScrapeMetrics(member.Connection).Split('\n'))
        {
            if (
                line is not ['#', ..]
                && line.LastIndexOf(' ') is > 0 and var separator
                && double.TryParse(line.AsSpan(separator + 1), CultureInfo.InvariantCulture, out var value)
            )
            {
                // The exporter writes empty braces after the name of a metric without labels.
                metrics[line[..separator].Replace("{}", "", StringComparison.Ordinal)] = value;
            }
        }

        return metrics;
    }

    /// <summary>
    /// Deletes the sequences of all runs. If a deletion fails, this method prints which sequences may remain.
    /// </summary>
    public async Task DeleteSequencesAsync()
    {
        using var timeout = new CancellationTokenSource(CleanupTimeout);
        for (var run = 1; run <= _runCount; run++)
        {
            var name = $"{_sequenceNamePrefix}-{run}";
            try
            {
                var sequence = _clients[0].GetSequence(name);
                if (requestsDocuments && await sequence.GetAsync(cancellationToken: timeout.Token) is not null)
                {
                    await sequence.ClosePeriodAsync($"{_documentDate.Year}", timeout.Token);
                }

                await sequence.PurgeAsync(timeout.Token);
            }
            catch (Exception failure) when (failure is OrdoException or OperationCanceledException)
            {
                StandardError.WriteLine(
                    "The benchmark could not delete its temporary "
                        + (
                            run < _runCount
                                ? $"sequences {name} to {_sequenceNamePrefix}-{_runCount}"
                                : $"sequence {name}"
                        )
                        + $". Clean up with 'ordo seq delete --purge'. Cause: {failure.Message}"
                );
                return;
            }
        }
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));

    /// <summary>Checks that a range has the requested number of consecutive IDs, and returns the first.</summary>
    public static long GetVerifiedFirstId(in IdRange ids, int count) =>
        ids is { Step: 1 } && ids.Count == count
            ? ids.First
            : throw new CommandException($"Requested {count} consecutive IDs, but received {ids}.");

    private async ValueTask<long> RequestNumbersAsync(ISequence sequence, string? key)
    {
        await _registerCreation;
        var numbers = await sequence.NextNumbersAsync(_documentDate, idsPerRequest, key);
        return GetVerifiedFirstId(new IdRange(numbers[0].Id, numbers[^1].Id), idsPerRequest);
    }

    private static async ValueTask<long> GetVerifiedFirstIdAsync(ValueTask<IdRange> request, int count) =>
        GetVerifiedFirstId(await request, count);

    /// <summary>
    /// Downloads a member's Prometheus metrics. The member serves them only over HTTP and not over gRPC, so this method
    /// cannot use the client library.
    /// </summary>
    private static string ScrapeMetrics(ConnectionSettings connection)
    {
        var server = connection.Servers[0];
        using var certificate = connection.CertificatePath is { } path
            ? PemCertificate.Load(path, connection.CertificateKeyPath)
            : null;
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.ClientCertificates = certificate is null ? null : [certificate];
        handler.SslOptions.CertificateChainPolicy = connection.CaPath is { } ca
            ? PemCertificate.LoadTrustPolicy(ca)
            : null;
        using var http = new HttpClient(handler) { Timeout = MetricsTimeout };
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{server.Url}/metrics");
        if (connection.Token is { Length: > 0 } token)
        {
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        }

        try
        {
            using var response = http.Send(request);
            using var body = new StreamReader(response.EnsureSuccessStatusCode().Content.ReadAsStream());
            return body.ReadToEnd();
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            throw new CommandException($"Cannot read the metrics at {server.Url}/metrics: {failure.Message}");
        }
    }
}
