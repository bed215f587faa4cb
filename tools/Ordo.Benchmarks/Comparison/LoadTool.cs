using System.Globalization;
using Ordo.Cli.Bench;
using Ordo.CommandLine;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Comparison;

/// <summary>A load generator with one thread. Each of its connections has one request in flight.</summary>
internal abstract class LoadTool
{
    /// <summary>Runs the tool twice. The first run is the warm-up.</summary>
    public async Task<LoadResult> MeasureAsync(int connections, TimeSpan duration, Func<MemberResourceUsage> getUsage)
    {
        var plan = new LoadPlan(connections, LoadPlan.LeaderTarget, WarmUpDuration: duration / 4, duration);
        await RunAsync(connections, plan.WarmUpDuration);
        var usageBefore = getUsage();
        var summary = await RunAsync(connections, duration);
        return new LoadResult(
            plan,
            summary.Requests,
            summary.Requests,
            summary.Seconds,
            summary.P50Ms,
            summary.P99Ms,
            getUsage() - usageBefore,
            ClientCpuTime: TimeSpan.Zero,
            ClientAllocatedBytes: 0,
            IdViolation: null,
            Warnings: []
        );
    }

    protected abstract Task<Summary> RunAsync(int connections, TimeSpan duration);

    /// <summary>Runs a program whose output ends with a CSV header and one row. Returns a lookup by column.</summary>
    protected static async Task<Func<string, double>> RunAndParseAsync(string program, string[] arguments)
    {
        Prerequisite.RequirePrograms(program);
        var lines = (await TestChildProcess.RunAsync(".", program, arguments)).AssertSuccess();
        var columns = Split(lines[^2]);
        var values = Split(lines[^1]);
        return column => double.Parse(values[Array.IndexOf(columns, column)], CultureInfo.InvariantCulture);

        static string[] Split(string line) => Array.ConvertAll(line.Split(','), cell => cell.Trim('"'));
    }

    protected sealed record Summary(int Requests, double Seconds, double P50Ms, double P99Ms);
}

/// <summary>Runs <c>wrk</c> for whole seconds. A socket error or a status of 400 or higher fails the run.</summary>
internal sealed class Wrk(HttpMethod method, string url, string body = "") : LoadTool
{
    protected override async Task<Summary> RunAsync(int connections, TimeSpan duration)
    {
        var script = Path.Combine(AppContext.BaseDirectory, "Comparison", "wrk.lua");
        string[] load = ["-t", "1", "-c", $"{connections}", "-d", $"{Math.Ceiling(duration.TotalSeconds)}"];
        var value = await RunAndParseAsync("wrk", [.. load, "--timeout", "60", "-s", script, url, $"{method}", body]);
        if (value("errors") > 0)
        {
            throw new CommandException($"wrk reported {value("errors")} failed requests to {url}.");
        }

        return new Summary((int)value("requests"), value("seconds"), value("p50_ms"), value("p99_ms"));
    }
}

/// <summary>Increments a key with <c>redis-benchmark</c>.</summary>
internal sealed class RedisBenchmark(int port, string key) : LoadTool
{
    /// <summary>The tool takes a count instead of a duration. The warm-up corrects this estimate.</summary>
    private double _requestsPerSecond = 40_000;

    protected override async Task<Summary> RunAsync(int connections, TimeSpan duration)
    {
        var requests = Math.Max(connections, (int)(_requestsPerSecond * duration.TotalSeconds));
        var value = await RunAndParseAsync(
            "redis-benchmark",
            ["-p", $"{port}", "-c", $"{connections}", "-n", $"{requests}", "--csv", "INCR", key]
        );
        _requestsPerSecond = value("rps");
        return new Summary(requests, requests / _requestsPerSecond, value("p50_latency_ms"), value("p99_latency_ms"));
    }
}
