using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using Ordo.Client;
using Ordo.EndToEnd.Tests.Clusters;
using Ordo.EndToEnd.Tests.Failover;

namespace Ordo.EndToEnd.Tests;

/// <summary>
/// Members of an earlier build and of today's in one cluster, as while it is updated member by member (INVARIANTS 22).
/// </summary>
[Tier(TestTier.All)]
public sealed class MixedVersionsTests
{
    private const string NoOlderVersionSkipReason = "No earlier build uses the current storage and peer formats yet.";
    private const string SequenceName = "invoices";
    private const string TopicName = "news";
    private const int CallerCount = 32;

    /// <summary>
    /// How many ids are given before the next member is changed: enough that all callers are at work.
    /// </summary>
    private const int IdCountBetweenUpgrades = 1000;

    /// <summary>
    /// First two of the three are old; then one, none, and at last another one, which goes back. No call fails, and
    /// none has a key.
    /// </summary>
    [Fact(Skip = NoOlderVersionSkipReason)]
    public async Task Rolling_upgrade_and_downgrade_of_one_member_fail_no_call()
    {
        var baseline = await OlderVersionBuild.GetOrBuildPreTopicsExecutableAsync();
        await using var cluster = await StartMixedVersionClusterAsync(baseline, 1, 2);
        await using var first = CreateClient(
            Eventually.DefaultTimeout,
            cluster.GetMemberClient(1),
            cluster.GetMemberClient(2),
            cluster.GetMemberClient(3)
        );
        await using var second = CreateClient(
            Eventually.DefaultTimeout,
            cluster.GetMemberClient(2),
            cluster.GetMemberClient(3),
            cluster.GetMemberClient(1)
        );
        await using var third = CreateClient(
            Eventually.DefaultTimeout,
            cluster.GetMemberClient(3),
            cluster.GetMemberClient(1),
            cluster.GetMemberClient(2)
        );
        OrdoClient[] clients = [first, second, third];
        var callers = Enumerable
            .Range(0, CallerCount)
            .Select(number => new LoadCaller(async _ =>
                (await clients[number % clients.Length].GetSequence(SequenceName).NextAsync(), 0)
            ))
            .ToList();
        using var stop = new CancellationTokenSource();
        var loadTask = Task.WhenAll(callers.Select(caller => caller.RunAsync(stop.Token)));
        foreach (var member in cluster.MemberClients)
        {
            await WaitForMoreIdsAsync(callers, loadTask);
            await RestartMemberWithExecutableAsync(
                cluster,
                member.MemberId,
                member.MemberId == 3 ? baseline : Repository.OrdoExecutablePath
            );
        }

        await WaitForMoreIdsAsync(callers, loadTask);
        await stop.CancelAsync();
        await loadTask;
        var history = new CallHistory([.. callers.SelectMany(caller => caller.CompletedCalls)]);
        history.AssertIdsAreUniqueAndGapFree();
        history.AssertIdsFollowRealTimeOrder();
        await AllocateIdsAndAssertConvergedAsync(cluster, history.CallCount);
    }

    [Fact(Skip = NoOlderVersionSkipReason)]
    public async Task Topics_require_all_members_upgraded_and_then_prevent_downgrade()
    {
        var baseline = await OlderVersionBuild.GetOrBuildPreTopicsExecutableAsync();
        await using var cluster = await StartMixedVersionClusterAsync(baseline, 1, 2);
        var startedAt = Stopwatch.GetTimestamp();
        foreach (var oldMember in new[] { 1, 2 })
        {
            await AssertPublishUnavailableAsync(cluster, oldMember);
            Assert.Equal(
                oldMember,
                (await cluster.GetMemberClient(oldMember).NextIdsAsync(SequenceName)).FirstIssuedId
            );
            var log = (
                await TestChildProcess.RunAsync(
                    cluster.WorkingDirectory,
                    baseline,
                    ["wal", cluster.GetDataDirectory(oldMember)]
                )
            ).AssertSuccess();
            Assert.DoesNotContain(log, line => line.Contains("unreadable", StringComparison.Ordinal));
            var rejections = cluster
                .GetMemberStderrLines(oldMember)
                .Count(line => line.Contains("speaks version", StringComparison.Ordinal));
            Assert.InRange(rejections, 0, 1 + (int)Stopwatch.GetElapsedTime(startedAt).TotalMinutes);
            await RestartMemberWithExecutableAsync(cluster, oldMember, Repository.OrdoExecutablePath);
        }

        foreach (var member in cluster.MemberClients)
        {
            using var client = CreateClient(Eventually.DefaultTimeout, member);
            Assert.Equal(
                member.MemberId,
                await client
                    .GetTopic(TopicName)
                    .PublishAsync("hello", cancellationToken: TestContext.Current.CancellationToken)
            );
        }

        await AllocateIdsAndAssertConvergedAsync(cluster, ids: 2);
        await AssertOlderVersionRejectsDirectoryAsync(cluster, baseline, member: 3);
    }

    private static Task<OrdoServeCluster> StartMixedVersionClusterAsync(string baseline, params int[] oldMembers) =>
        OrdoServeCluster.StartAsync(3, prepare: cluster =>
            Array.ForEach(oldMembers, member => cluster.SetMemberExecutable(baseline, member))
        );

    private static async Task RestartMemberWithExecutableAsync(OrdoServeCluster cluster, int member, string executable)
    {
        Assert.Equal(0, await cluster.GetMemberProcess(member).TerminateAndWaitAsync());
        cluster.SetMemberExecutable(executable, member);
        cluster.StartMember(member);
        await cluster.WaitUntilReadyAsync(member);
    }

    private static async Task WaitForMoreIdsAsync(IReadOnlyList<LoadCaller> callers, Task loadTask)
    {
        var targetCount = callers.Sum(caller => caller.CompletedCallCount) + IdCountBetweenUpgrades;
        await Eventually.TrueAsync("ids are given", () =>
            loadTask.IsFaulted || callers.Sum(caller => caller.CompletedCallCount) >= targetCount
        );
        if (loadTask.IsFaulted)
        {
            await loadTask;
        }
    }

    /// <summary>
    /// Whichever member a client begins with, it is told which one to update, and none takes messages for a request for
    /// ids.
    /// </summary>
    private static async Task AssertPublishUnavailableAsync(OrdoServeCluster cluster, int oldMember)
    {
        await Task.WhenAll(
            cluster.MemberClients.Select(async member =>
            {
                using var client = CreateClient(TimeSpan.FromSeconds(3), member);
                await Eventually.TrueAsync($"member {member.MemberId} says whom to update", async () =>
                {
                    // On a busy machine a call can end before it has an answer.
                    var exception = await Assert.ThrowsAnyAsync<OrdoException>(async () =>
                        await client.GetTopic(TopicName).PublishAsync("hello")
                    );
                    return exception is OrdoUnavailableException
                        && exception.Message.EndsWith(
                            $"Member {oldMember} runs a version that knows no topics. Update it, then they can be used.",
                            StringComparison.Ordinal
                        );
                });
            })
        );
        Assert.Equal(
            HttpStatusCode.NotFound,
            (await cluster.GetMemberClient(oldMember).SendAsync(HttpMethod.Get, $"v1/sequences/{TopicName}")).StatusCode
        );
    }

    /// <summary>
    /// Members that are equally far compare their states, and one that differs from the rest stops (INVARIANTS 9b).
    /// </summary>
    private static async Task AllocateIdsAndAssertConvergedAsync(OrdoServeCluster cluster, long ids)
    {
        foreach (var member in cluster.MemberClients)
        {
            Assert.Equal(++ids, (await member.NextIdsAsync(SequenceName)).FirstIssuedId);
            foreach (var observer in cluster.MemberClients)
            {
                await Eventually.TrueAsync($"all are equally far, says member {observer.MemberId}", () =>
                    ReportsEqualAppliedIndexesAsync(observer)
                );
            }
        }

        Assert.All(cluster.MemberClients, member =>
            Assert.False(
                cluster.GetMemberProcess(member.MemberId).ExitCodeTask.IsCompleted,
                $"Member {member.MemberId} has ended."
            )
        );
    }

    private static async Task<bool> ReportsEqualAppliedIndexesAsync(MemberHttpClient member)
    {
        var status = await member.SendAsync(HttpMethod.Get, "v1/cluster");
        return status
                .BodyJson.GetProperty("members")
                .EnumerateArray()
                .Select(entry => entry.GetProperty("applied").GetInt64())
                .Distinct()
                .Count() == 1;
    }

    private static async Task AssertOlderVersionRejectsDirectoryAsync(
        OrdoServeCluster cluster,
        string baseline,
        int member
    )
    {
        await Eventually.TrueAsync("a snapshot with the level", () =>
            Directory.GetFiles(cluster.GetDataDirectory(member), "snapshot-*").Length > 0
        );
        Assert.Equal(0, await cluster.GetMemberProcess(member).TerminateAndWaitAsync());
        var before = HashFiles(cluster.GetDataDirectory(member));
        cluster.SetMemberExecutable(baseline, member);
        Assert.Contains(
            "has format version 4; this program reads versions 2 to 3",
            await GetStartupErrorAsync(),
            StringComparison.Ordinal
        );
        Assert.Equal(before, HashFiles(cluster.GetDataDirectory(member)));

        // As after a crash right behind the first message: the log alone ends it at the first command that it cannot
        // read.
        Array.ForEach(Directory.GetFiles(cluster.GetDataDirectory(member), "snapshot-*"), File.Delete);
        Assert.Contains(
            "is no valid command; the log is damaged or of a newer version.",
            await GetStartupErrorAsync(),
            StringComparison.Ordinal
        );
        cluster.SetMemberExecutable(Repository.OrdoExecutablePath, member);
        cluster.StartMember(member);
        await cluster.WaitUntilReadyAsync(member);

        async Task<string> GetStartupErrorAsync()
        {
            var process = cluster.StartMember(member);
            Assert.Equal(1, await process.WaitForExitAsync());
            return process.ErrorLines[^1];
        }
    }

    private static SortedDictionary<string, string> HashFiles(string folder) =>
        new(
            Directory
                .GetFiles(folder)
                .ToDictionary(file => file, file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))),
            StringComparer.Ordinal
        );

    private static OrdoClient CreateClient(TimeSpan timeout, params MemberHttpClient[] members) =>
        new(new OrdoClientOptions { Endpoints = [.. members.Select(member => member.ApiAddress)], Timeout = timeout });
}
