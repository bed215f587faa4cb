using System.Collections.Concurrent;
using System.Diagnostics;
using Ordo.Cli.Api;
using Ordo.Cli.Commands;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Benchmarks;

/// <summary>
/// What callers notice while members are replaced, promoted and restarted, and how fast an empty member catches up.
/// </summary>
internal sealed class MembersBench : IAsyncDisposable
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(10); // The members compile their code twice.
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(5);

    private readonly TemporaryCluster _cluster;
    private readonly ApiServer[] _servers;
    private readonly ApiClient _api;
    private readonly OrdoClient[] _clients;
    private readonly ConcurrentQueue<(long At, double Ms, bool Failed)> _calls = new();
    private readonly TextTable _table = new("while", "seconds", "ids/s", "slowest ms", "failed", "MB/s");
    private volatile bool _ends;

    private MembersBench(TemporaryCluster cluster)
    {
        _cluster = cluster;
        _servers = [.. cluster.Members.Select(member => new ApiServer(member.Address, member.ApiPort))];
        _api = new ApiClient(_servers);
        _clients =
        [
            .. Enumerable
                .Range(0, 4)
                .Select(_ =>
                {
                    var options = new OrdoClientOptions();
                    Array.ForEach(_servers, server => options.Endpoints.Add(server.Url));
                    return new OrdoClient(options);
                }),
        ];
    }

    /// <param name="mebibytes">How much the topics hold that an empty member has to get.</param>
    public static async Task RunAsync(string directory, int callers, int mebibytes, CancellationToken stop)
    {
        Environment.SetEnvironmentVariable("ORDO_topics__maxBytes", $"{1024 * 1024 * 1024}"); // For the members, which are started from here.
        await using var cluster = await TemporaryCluster.StartAsync(directory, 3, stop);
        await using var bench = new MembersBench(cluster);
        await bench.FillAsync(mebibytes, stop);
        var calling = Task.WhenAll(
            Enumerable
                .Range(0, callers)
                .Select(caller => Task.Run(() => bench.CallAsync(bench._clients[caller % bench._clients.Length]), stop))
        );
        try
        {
            await Task.Delay(WarmUp, stop);
            await bench.TellAsync("nothing happens", () => Task.Delay(Calm, stop));
            foreach (var member in cluster.Members)
            {
                await bench.TellAsync($"member {member.Id} is killed", () => bench.LoseAsync(member, stop));
                await bench.TellAsync("the others go on", () => Task.Delay(Calm, stop));
                await bench.TellAsync("it has lost its disk and joins anew", () => bench.ReplaceAsync(member, stop));
                await bench.TellAsync("it catches up until it votes", () => bench.VotesAsync(member, stop), mebibytes);
            }

            foreach (var member in cluster.Members)
            {
                await bench.TellAsync($"member {member.Id} is restarted", () => bench.RestartAsync(member, stop));
            }
        }
        finally
        {
            bench._ends = true;
            await calling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        bench._table.Write();
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));

    private async Task FillAsync(int mebibytes, CancellationToken stop)
    {
        var data = new byte[512 * 1024];
        Random.Shared.NextBytes(data);
        await Parallel.ForEachAsync(
            Enumerable.Range(0, 2 * mebibytes),
            new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = stop },
            async (_, cancellation) =>
                await _clients[0].Topic("filling").PublishAsync(data, cancellationToken: cancellation)
        );
    }

    private async Task CallAsync(OrdoClient client)
    {
        while (!_ends)
        {
            var began = Stopwatch.GetTimestamp();
            var failed = false;
            try
            {
                await client.Sequence("ids").NextAsync();
            }
            catch (OrdoException)
            {
                failed = true;
            }

            _calls.Enqueue((began, Stopwatch.GetElapsedTime(began).TotalMilliseconds, failed));
        }
    }

    private async Task TellAsync(string what, Func<Task> happen, int mebibytes = 0)
    {
        var before = _calls.Count;
        var began = Stopwatch.GetTimestamp();
        await happen();
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        var calls = _calls.Skip(before).ToList();
        _table.Add(
            what,
            $"{seconds:F1}",
            $"{calls.Count / seconds:F0}",
            $"{calls.Max(call => call.Ms):F0}",
            $"{calls.Count(call => call.Failed)}",
            mebibytes == 0 ? "" : $"{mebibytes * 1.048576 / seconds:F0}"
        );
        ErrorLine.Tell($"{what}: {seconds:F1} s");
    }

    private async Task LoseAsync(MemberEntry member, CancellationToken stop)
    {
        await _cluster.KillAsync(member);
        await Task.Delay(Calm, stop); // Callers find the other members, which compile what they have not done before.
    }

    private async Task ReplaceAsync(MemberEntry member, CancellationToken stop)
    {
        Directory.Delete(_cluster.DirectoryOf(member), recursive: true);
        _api.Send(new ApiRequest("POST", "/v1/cluster/members") { Body = $$"""{"replace":{{member.Id}}}""" });
        _cluster.StartMember(member);
        while (RoleOf(member) is "awaited")
        {
            await Task.Delay(Look, stop);
        }
    }

    private async Task VotesAsync(MemberEntry member, CancellationToken stop)
    {
        while (RoleOf(member) is not ("follower" or "leader"))
        {
            await Task.Delay(Look, stop);
        }
    }

    private async Task RestartAsync(MemberEntry member, CancellationToken stop)
    {
        await _cluster.StopAsync(member);
        _cluster.StartMember(member);
        await _cluster.ReadyAsync(member, stop);
    }

    private string RoleOf(MemberEntry member) =>
        ClusterCommand
            .Ask(_servers, TimeSpan.FromSeconds(5))
            .List("members")
            .First(row => row.Text("id") == $"{member.Id}")
            .Text("role");
}
