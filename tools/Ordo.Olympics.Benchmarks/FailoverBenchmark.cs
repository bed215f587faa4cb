using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;

namespace Ordo.Olympics.Benchmarks;

/// <summary>
/// Kills each server of a running <c>ordo olympics up</c> through the scoreboard's API, and measures the downtime.
/// </summary>
internal sealed class FailoverBenchmark(string dispatcher, string secret) : IDisposable
{
    private const int ConcurrentClientCount = 8;
    private static readonly TimeSpan MeasurementDuration = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false })
    {
        Timeout = TimeSpan.FromSeconds(1),
    };

    /// <summary>
    /// Returns, for each killed server, the longest time that any client went without a successful update.
    /// </summary>
    public async IAsyncEnumerable<(string Server, TimeSpan Downtime)> RunAsync(
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        var servers = (await GetJsonOrNullAsync(dispatcher, "getAllServers", stop))!["servers"]!
            .AsArray()
            .Select(server => $"{server}")
            .Append(dispatcher)
            .ToList();
        foreach (var server in servers)
        {
            var controlServer = servers.First(candidate => candidate != server);
            var assignments = await Task.WhenAll(
                Enumerable
                    .Range(0, ConcurrentClientCount)
                    .Select(_ => GetJsonOrNullAsync(dispatcher, "getServer", stop))
            );
            var measurements = Task.WhenAll(
                assignments.Select(response => MeasureLongestDowntimeAsync($"{response!["server"]}", stop))
            );
            await SendKillOrStartCommandAsync(controlServer, $"kill/{server}", stop);
            yield return (server, (await measurements).Max());
            await SendKillOrStartCommandAsync(controlServer, $"start/{server}", stop);
            while (
                await GetJsonOrNullAsync(dispatcher, "getAllServers", stop) is not { } response
                || response["servers"]!.AsArray().Count < servers.Count - 1
            )
            {
                await Task.Delay(100, stop);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<TimeSpan> MeasureLongestDowntimeAsync(string? server, CancellationToken stop)
    {
        var (longest, startedAt, lastSuccessAt) = (TimeSpan.Zero, Stopwatch.GetTimestamp(), Stopwatch.GetTimestamp());
        while (Stopwatch.GetElapsedTime(startedAt) < MeasurementDuration)
        {
            server ??= $"{(await GetJsonOrNullAsync(dispatcher, "getServer", stop))?["server"]}"
                is { Length: > 0 } found
                ? found
                : null;
            if (
                server is null
                || await GetJsonOrNullAsync(server, $"incrementMedalTally/Gaul/Gold/{secret}", stop) is not { } response
                || $"{response["response"]}" != "success"
            )
            {
                server = null;
                await Task.Delay(20, stop);
                continue;
            }

            longest =
                Stopwatch.GetElapsedTime(lastSuccessAt) is var downtime && downtime > longest ? downtime : longest;
            lastSuccessAt = Stopwatch.GetTimestamp();
        }

        return Stopwatch.GetElapsedTime(lastSuccessAt) is var sinceLastSuccess && sinceLastSuccess > longest
            ? sinceLastSuccess
            : longest; // The final interval counts too, because the service may not have recovered.
    }

    private async Task<JsonNode?> GetJsonOrNullAsync(string server, string request, CancellationToken stop)
    {
        try
        {
            return JsonNode.Parse(await _http.GetStringAsync(new Uri($"http://{server}/{request}"), stop));
        }
        catch (Exception failure)
            when (failure is HttpRequestException
                || (failure is OperationCanceledException && !stop.IsCancellationRequested)
            )
        {
            return null;
        }
    }

    private async Task SendKillOrStartCommandAsync(string server, string command, CancellationToken stop)
    {
        using var response = await _http.PostAsync(new Uri($"http://{server}/server/{command}"), content: null, stop);
        response.EnsureSuccessStatusCode();
    }
}
