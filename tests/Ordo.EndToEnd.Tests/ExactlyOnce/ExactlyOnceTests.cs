using System.Globalization;

namespace Ordo.EndToEnd.Tests.ExactlyOnce;

/// <summary>
/// Tests that a retry with the same idempotency key or session request number returns the original IDs on any member.
/// </summary>
public sealed class ExactlyOnceTests
{
    private const string SequenceName = "once";

    /// <summary>
    /// The longest valid sequence name, which makes the log grow quickly. About 20,000 requests with this name and the
    /// longest idempotency key fill a 9 MiB log segment.
    /// </summary>
    private static readonly string LongSequenceName = new('n', 200);

    /// <summary>Small segments and frequent snapshots, so that the log is compacted early.</summary>
    private static readonly Dictionary<string, int> SmallLogSettings = new()
    {
        ["snapshotIntervalBytes"] = 1024 * 1024,
        ["segmentBytes"] = 9 * 1024 * 1024,
    };

    [Fact]
    public async Task Retries_return_the_same_IDs_after_all_members_are_killed()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3, SmallLogSettings);
        var requests = await RequestReplayer.CreateWithNewSessionAsync(cluster.GetMemberClient(1), SequenceName);
        await requests.SendAndRecordNewRequestsAsync(cluster.MemberClients);

        await Task.WhenAll(cluster.MemberClients.Select(member => cluster.KillMemberAsync(member.MemberId)));
        foreach (var member in cluster.MemberClients)
        {
            cluster.StartMember(member.MemberId);
        }

        await cluster.WaitUntilReadyAsync();
        await requests.AssertRetriesReturnSameIdsAsync(cluster.MemberClients);
        await requests.AssertKeyReuseRejectedAsync(cluster.MemberClients);
        await AssertNoExtraIdsIssuedAsync(cluster, requests);
    }

    [Fact]
    [Part(TestPart.Variants)]
    [Kind(TestKind.Exclusive)]
    public async Task Retries_return_the_same_IDs_after_compaction_and_snapshot_install()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3, SmallLogSettings);
        var requests = await RequestReplayer.CreateWithNewSessionAsync(cluster.GetMemberClient(1), SequenceName);
        await requests.SendAndRecordNewRequestsAsync(cluster.MemberClients);
        var lagging = await cluster.WaitForLeaderIdAsync() % 3 + 1;
        var others = cluster.MemberClients.Where(member => member.MemberId != lagging).ToList();
        await cluster.KillMemberAsync(lagging);
        var lastIndex = (await ReadLogIndexesAsync(cluster, lagging)).Max();

        await FillLogUntilConditionAsync("the logs are compacted", others, () =>
            others.TrueForAll(member => !File.Exists(GetFirstWalSegmentPath(cluster, member.MemberId)))
        );
        await requests.AssertRetriesReturnSameIdsAsync(others);

        cluster.StartMember(lagging);
        await cluster.WaitUntilReadyAsync();
        await requests.AssertRetriesReturnSameIdsAsync(cluster.MemberClients);
        await requests.AssertKeyReuseRejectedAsync(cluster.MemberClients);
        var indexes = await ReadLogIndexesAsync(cluster, lagging);
        Assert.True(
            indexes.Contains(lastIndex) && !indexes.Contains(lastIndex + 1),
            "The member must catch up from a snapshot, not from log entries."
        );

        // The state from the installed snapshot must survive a restart.
        await cluster.KillMemberAsync(lagging);
        cluster.StartMember(lagging);
        await cluster.WaitUntilReadyAsync();
        await requests.AssertRetriesReturnSameIdsAsync([cluster.GetMemberClient(lagging)]);
        await AssertNoExtraIdsIssuedAsync(cluster, requests);
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Request_sent_to_two_members_concurrently_is_applied_once()
    {
        const int rounds = 50;
        await using var cluster = await OrdoServeCluster.StartAsync(3, SmallLogSettings);
        var requests = await RequestReplayer.CreateWithNewSessionAsync(cluster.GetMemberClient(1), SequenceName);
        for (var round = 0; round < rounds; round++)
        {
            var headers =
                round % 2 == 0
                    ? RequestReplayer.CreateIdempotencyKeyHeaders()
                    : requests.CreateNextSessionRequestHeaders();
            var (firstMember, secondMember) = (
                cluster.MemberClients[round % 3],
                cluster.MemberClients[(round + 1) % 3]
            );
            var responses = await Task.WhenAll(
                requests.SendWithRetriesAsync(firstMember, 2, headers),
                requests.SendWithRetriesAsync(secondMember, 2, headers)
            );
            Assert.Equal([(round * 2) + 1, (round * 2) + 1], responses.Select(response => response.FirstIssuedId));
        }

        Assert.Equal((rounds * 2) + 1, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).FirstIssuedId);
    }

    private static async Task AssertNoExtraIdsIssuedAsync(OrdoServeCluster cluster, RequestReplayer requests) =>
        Assert.Equal(
            requests.IssuedIdCount + 1,
            (await cluster.GetMemberClient(2).NextIdsAsync(SequenceName)).FirstIssuedId
        );

    private static string GetFirstWalSegmentPath(OrdoServeCluster cluster, int member) =>
        Path.Combine(cluster.GetDataDirectory(member), "wal-0000000000000001.log");

    /// <summary>Sends large commands until a condition is true.</summary>
    private static async Task FillLogUntilConditionAsync(
        string description,
        List<MemberHttpClient> members,
        Func<bool> condition
    )
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var callers = Enumerable
            .Range(0, 64)
            .Select(number => AllocateIdsUntilCanceledAsync(members[number % members.Count], stop.Token))
            .ToList();
        try
        {
            await Eventually.TrueAsync(description, condition, TimeSpan.FromMinutes(3));
        }
        finally
        {
            await stop.CancelAsync();
        }

        await Task.WhenAll(callers);
    }

    private static async Task AllocateIdsUntilCanceledAsync(MemberHttpClient member, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await member.NextIdsAsync(LongSequenceName, $"{Guid.NewGuid():N}".PadRight(200, 'k'));
        }
    }

    /// <summary>Returns the indexes of all entries in a member's log. The member may be running.</summary>
    private static async Task<HashSet<long>> ReadLogIndexesAsync(OrdoServeCluster cluster, int member)
    {
        var log = await TestChildProcess.RunAsync(
            cluster.WorkingDirectory,
            Repository.OrdoExecutablePath,
            ["wal", cluster.GetDataDirectory(member)]
        );
        return
        [
            .. from line in log.AssertSuccess()
            let words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            where words is ["entry", ..]
            select long.Parse(words[1], CultureInfo.InvariantCulture),
        ];
    }
}
