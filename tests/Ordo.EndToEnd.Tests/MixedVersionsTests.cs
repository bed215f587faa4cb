using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using Ordo.Client;
using Ordo.EndToEnd.Tests.Clusters;
using Ordo.EndToEnd.Tests.Failover;

namespace Ordo.EndToEnd.Tests;

/// <summary>
/// Members of an earlier build and of today's in one cluster, as while it is updated member by member (PROMISES 22).
/// </summary>
[Tier(TestTier.All)]
public sealed class MixedVersionsTests
{
    private const string NoBaseline = "No earlier build uses the current storage and peer formats yet.";
    private const string Sequence = "invoices";
    private const string Topic = "news";
    private const int Callers = 32;

    /// <summary>
    /// How many ids are given before the next member is changed: enough that all callers are at work.
    /// </summary>
    private const int IdsBetween = 1000;

    /// <summary>
    /// First two of the three are old; then one, none, and at last another one, which goes back. No call fails, and
    /// none has a key.
    /// </summary>
    [Fact(Skip = NoBaseline)]
    public async Task Nobody_notices_that_members_are_updated_one_by_one_and_one_goes_back()
    {
        var earlier = await EarlierBuild.WithoutTopicsAsync();
        await using var cluster = await StartAsync(earlier, 1, 2);
        await using var first = ClientOf(Until.Limit, cluster.Member(1), cluster.Member(2), cluster.Member(3));
        await using var second = ClientOf(Until.Limit, cluster.Member(2), cluster.Member(3), cluster.Member(1));
        await using var third = ClientOf(Until.Limit, cluster.Member(3), cluster.Member(1), cluster.Member(2));
        OrdoClient[] clients = [first, second, third];
        var callers = Enumerable
            .Range(0, Callers)
            .Select(number => new Caller(async _ =>
                (await clients[number % clients.Length].Sequence(Sequence).NextAsync(), 0)
            ))
            .ToList();
        using var stop = new CancellationTokenSource();
        var calling = Task.WhenAll(callers.Select(caller => caller.RunAsync(stop.Token)));
        foreach (var member in cluster.Members)
        {
            await GiveIdsAsync(callers, calling);
            await ChangeAsync(cluster, member.Id, member.Id == 3 ? earlier : Repository.Ordo);
        }

        await GiveIdsAsync(callers, calling);
        await stop.CancelAsync();
        await calling;
        var history = new History([.. callers.SelectMany(caller => caller.Calls)]);
        history.IsGapFree();
        history.IsInRealTimeOrder();
        await StatesAreEqualAsync(cluster, history.Count);
    }

    [Fact(Skip = NoBaseline)]
    public async Task Topics_wait_for_the_last_member_and_then_the_earlier_program_refuses_the_directory()
    {
        var earlier = await EarlierBuild.WithoutTopicsAsync();
        await using var cluster = await StartAsync(earlier, 1, 2);
        var began = Stopwatch.GetTimestamp();
        foreach (var old in new[] { 1, 2 })
        {
            await PublishingIsRefusedAsync(cluster, old);
            Assert.Equal(old, (await cluster.Member(old).NextAsync(Sequence)).First);
            var log = (
                await RunningProgram.RunAsync(cluster.Folder, earlier, ["wal", cluster.DataOf(old)])
            ).Succeeded();
            Assert.DoesNotContain(log, line => line.Contains("unreadable", StringComparison.Ordinal));
            var refusals = cluster
                .ErrorsOf(old)
                .Count(line => line.Contains("speaks version", StringComparison.Ordinal));
            Assert.InRange(refusals, 0, 1 + (int)Stopwatch.GetElapsedTime(began).TotalMinutes);
            await ChangeAsync(cluster, old, Repository.Ordo);
        }

        foreach (var member in cluster.Members)
        {
            using var client = ClientOf(Until.Limit, member);
            Assert.Equal(
                member.Id,
                await client
                    .Topic(Topic)
                    .PublishAsync("hello", cancellationToken: TestContext.Current.CancellationToken)
            );
        }

        await StatesAreEqualAsync(cluster, ids: 2);
        await TheEarlierProgramRefusesAsync(cluster, earlier, member: 3);
    }

    private static Task<ServedCluster> StartAsync(string earlier, params int[] old) =>
        ServedCluster.StartAsync(3, prepare: cluster => Array.ForEach(old, member => cluster.Use(earlier, member)));

    private static async Task ChangeAsync(ServedCluster cluster, int member, string program)
    {
        Assert.Equal(0, await cluster.Process(member).StopAsync());
        cluster.Use(program, member);
        cluster.StartMember(member);
        await cluster.ReadyAsync(member);
    }

    private static async Task GiveIdsAsync(IReadOnlyList<Caller> callers, Task calling)
    {
        var enough = callers.Sum(caller => caller.Count) + IdsBetween;
        await Until.TrueAsync("ids are given", () =>
            calling.IsFaulted || callers.Sum(caller => caller.Count) >= enough
        );
        if (calling.IsFaulted)
        {
            await calling;
        }
    }

    /// <summary>
    /// Whichever member a client begins with, it is told which one to update, and none takes messages for a request for
    /// ids.
    /// </summary>
    private static async Task PublishingIsRefusedAsync(ServedCluster cluster, int old)
    {
        await Task.WhenAll(
            cluster.Members.Select(async member =>
            {
                using var client = ClientOf(TimeSpan.FromSeconds(3), member);
                await Until.TrueAsync($"member {member.Id} says whom to update", async () =>
                {
                    // On a busy machine a call can end before it has an answer.
                    var refused = await Assert.ThrowsAnyAsync<OrdoException>(async () =>
                        await client.Topic(Topic).PublishAsync("hello")
                    );
                    return refused is OrdoNotDoneException
                        && refused.Message.EndsWith(
                            $"Member {old} runs a version that knows no topics. Update it, then they can be used.",
                            StringComparison.Ordinal
                        );
                });
            })
        );
        Assert.Equal(
            HttpStatusCode.NotFound,
            (await cluster.Member(old).SendAsync(HttpMethod.Get, $"v1/sequences/{Topic}")).Status
        );
    }

    /// <summary>
    /// Members that are equally far compare their states, and one that differs from the rest stops (PROMISES 9b).
    /// </summary>
    private static async Task StatesAreEqualAsync(ServedCluster cluster, long ids)
    {
        foreach (var member in cluster.Members)
        {
            Assert.Equal(++ids, (await member.NextAsync(Sequence)).First);
            foreach (var each in cluster.Members)
            {
                await Until.TrueAsync($"all are equally far, says member {each.Id}", () =>
                    SeesAllEquallyFarAsync(each)
                );
            }
        }

        Assert.All(cluster.Members, member =>
            Assert.False(cluster.Process(member.Id).Exited.IsCompleted, $"Member {member.Id} has ended.")
        );
    }

    private static async Task<bool> SeesAllEquallyFarAsync(MemberApi member)
    {
        var view = await member.SendAsync(HttpMethod.Get, "v1/cluster");
        return view.Json.GetProperty("members")
                .EnumerateArray()
                .Select(each => each.GetProperty("applied").GetInt64())
                .Distinct()
                .Count() == 1;
    }

    private static async Task TheEarlierProgramRefusesAsync(ServedCluster cluster, string earlier, int member)
    {
        await Until.TrueAsync("a snapshot with the level", () =>
            Directory.GetFiles(cluster.DataOf(member), "snapshot-*").Length > 0
        );
        Assert.Equal(0, await cluster.Process(member).StopAsync());
        var before = ContentsOf(cluster.DataOf(member));
        cluster.Use(earlier, member);
        Assert.Contains(
            "has format version 4; this program reads versions 2 to 3",
            await EndOfAsync(),
            StringComparison.Ordinal
        );
        Assert.Equal(before, ContentsOf(cluster.DataOf(member)));

        // As after a crash right behind the first message: the log alone ends it at the first command that it cannot
        // read.
        Array.ForEach(Directory.GetFiles(cluster.DataOf(member), "snapshot-*"), File.Delete);
        Assert.Contains(
            "is no valid command; the log is damaged or of a newer version.",
            await EndOfAsync(),
            StringComparison.Ordinal
        );
        cluster.Use(Repository.Ordo, member);
        cluster.StartMember(member);
        await cluster.ReadyAsync(member);

        async Task<string> EndOfAsync()
        {
            var started = cluster.StartMember(member);
            Assert.Equal(1, await started.ExitAsync());
            return started.Errors[^1];
        }
    }

    private static SortedDictionary<string, string> ContentsOf(string folder) =>
        new(
            Directory
                .GetFiles(folder)
                .ToDictionary(file => file, file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))),
            StringComparer.Ordinal
        );

    private static OrdoClient ClientOf(TimeSpan timeout, params MemberApi[] members) =>
        new(new OrdoClientOptions { Endpoints = [.. members.Select(member => member.Address)], Timeout = timeout });
}
