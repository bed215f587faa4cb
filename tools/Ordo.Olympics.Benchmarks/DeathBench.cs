using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;

namespace Ordo.Olympics.Benchmarks;

/// <summary>
/// Kills each server of a running <c>ordo olympics up</c> by the button of its scoreboard, and measures how long
/// callers wait.
/// </summary>
internal sealed class DeathBench(string dispatcher, string secret) : IDisposable
{
    private const int Callers = 8;
    private static readonly TimeSpan Watched = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false })
    {
        Timeout = TimeSpan.FromSeconds(1),
    };

    /// <summary>Gives for each server the longest time in which a caller got no medal counted.</summary>
    public async IAsyncEnumerable<(string Server, TimeSpan Gap)> RunAsync(
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        var servers = (await AskAsync(dispatcher, "getAllServers", stop))!["servers"]!
            .AsArray()
            .Select(server => $"{server}")
            .Append(dispatcher)
            .ToList();
        foreach (var server in servers)
        {
            var other = servers.First(each => each != server);
            var led = await Task.WhenAll(
                Enumerable.Range(0, Callers).Select(_ => AskAsync(dispatcher, "getServer", stop))
            );
            var calling = Task.WhenAll(led.Select(answer => LongestGapAsync($"{answer!["server"]}", stop)));
            await PressAsync(other, $"kill/{server}", stop);
            yield return (server, (await calling).Max());
            await PressAsync(other, $"start/{server}", stop);
            while (
                await AskAsync(dispatcher, "getAllServers", stop) is not { } answer
                || answer["servers"]!.AsArray().Count < servers.Count - 1
            )
            {
                await Task.Delay(100, stop);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<TimeSpan> LongestGapAsync(string? server, CancellationToken stop)
    {
        var (longest, began, last) = (TimeSpan.Zero, Stopwatch.GetTimestamp(), Stopwatch.GetTimestamp());
        while (Stopwatch.GetElapsedTime(began) < Watched)
        {
            server ??= $"{(await AskAsync(dispatcher, "getServer", stop))?["server"]}" is { Length: > 0 } found
                ? found
                : null;
            if (
                server is null
                || await AskAsync(server, $"incrementMedalTally/Gaul/Gold/{secret}", stop) is not { } answer
                || $"{answer["response"]}" != "success"
            )
            {
                server = null;
                await Task.Delay(20, stop);
                continue;
            }

            longest = Stopwatch.GetElapsedTime(last) is var gap && gap > longest ? gap : longest;
            last = Stopwatch.GetTimestamp();
        }

        return Stopwatch.GetElapsedTime(last) is var since && since > longest ? since : longest; // It may never have gone on.
    }

    private async Task<JsonNode?> AskAsync(string server, string request, CancellationToken stop)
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

    private async Task PressAsync(string server, string button, CancellationToken stop)
    {
        using var answer = await _http.PostAsync(new Uri($"http://{server}/server/{button}"), content: null, stop);
        answer.EnsureSuccessStatusCode();
    }
}
