using System.Text.Json;
using Ordo.EndToEnd.Tests.Clusters;

namespace Ordo.EndToEnd.Tests.ExactlyOnce;

/// <summary>
/// A request that is sent again gets what it got, wherever and whenever it is sent again (PROMISES 12–15).
/// </summary>
public sealed class ExactlyOnceTests
{
    private const string Sequence = "once";

    /// <summary>The longest name and key: a log of 9 MiB is full after some 20 000 of them.</summary>
    private static readonly string LongSequenceName = new('n', 200);

    /// <summary>
    /// The smallest segments and snapshots that the configuration allows, so that the log is cut soon.
    /// </summary>
    private static readonly Dictionary<string, int> SmallLogSettings = new()
    {
        ["snapshotEveryBytes"] = 1024 * 1024,
        ["segmentBytes"] = 9 * 1024 * 1024,
    };

    [Fact]
    public async Task Retries_return_the_same_IDs_after_the_leader_is_killed()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3, SmallLogSettings);
        var requests = await RequestReplayer.OpenAsync(cluster.GetMember(1), Sequence);
        await requests.SendNewAsync(cluster.Members);
        await requests.AssertRetriesReturnSameIdsAsync(cluster.Members);

        var killedMember = await cluster.WaitForLeaderAsync();
        await cluster.KillAsync(killedMember);
        await cluster.WaitForLeaderAsync();
        await requests.AssertRetriesReturnSameIdsAsync(cluster.Members.Where(member => member.Id != killedMember));
        await requests.AssertKeyReuseRejectedAsync(cluster.Members.Where(member => member.Id != killedMember));

        cluster.StartMember(killedMember);
        await cluster.WaitUntilReadyAsync();
        await requests.AssertRetriesReturnSameIdsAsync(cluster.Members);
        await AssertNoExtraIdsIssuedAsync(cluster, requests);
    }

    [Fact]
    public async Task Retries_return_the_same_IDs_after_all_members_are_killed()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3, SmallLogSettings);
        var requests = await RequestReplayer.OpenAsync(cluster.GetMember(1), Sequence);
        await requests.SendNewAsync(cluster.Members);

        await Task.WhenAll(cluster.Members.Select(member => cluster.KillAsync(member.Id)));
        foreach (var member in cluster.Members)
        {
            cluster.StartMember(member.Id);
        }

        await cluster.WaitUntilReadyAsync();
        await requests.AssertRetriesReturnSameIdsAsync(cluster.Members);
        await requests.AssertKeyReuseRejectedAsync(cluster.Members);
        await AssertNoExtraIdsIssuedAsync(cluster, requests);
    }

    [Fact]
    public async Task Retries_return_the_same_IDs_after_compaction_and_snapshot_install()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3, SmallLogSettings);
        var requests = await RequestReplayer.OpenAsync(cluster.GetMember(1), Sequence);
        await requests.SendNewAsync(cluster.Members);
        var lagging = await cluster.WaitForLeaderAsync() % 3 + 1;
        var others = cluster.Members.Where(member => member.Id != lagging).ToList();
        await cluster.KillAsync(lagging);
        var lastIndex = (await ReadLogIndexesAsync(cluster, lagging)).Max();

        await FillLogUntilAsync("the logs are cut", others, () =>
            others.TrueForAll(member => !File.Exists(GetFirstSegmentPath(cluster, member.Id)))
        );
        await requests.AssertRetriesReturnSameIdsAsync(others);

        cluster.StartMember(lagging);
        await cluster.WaitUntilReadyAsync();
        await requests.AssertRetriesReturnSameIdsAsync(cluster.Members);
        await requests.AssertKeyReuseRejectedAsync(cluster.Members);
        var indexes = await ReadLogIndexesAsync(cluster, lagging);
        Assert.True(
            indexes.Contains(lastIndex) && !indexes.Contains(lastIndex + 1),
            "The member got entries that a snapshot should have stood for."
        );

        // What the snapshot brought survives a restart of its own.
        await cluster.KillAsync(lagging);
        cluster.StartMember(lagging);
        await cluster.WaitUntilReadyAsync();
        await requests.AssertRetriesReturnSameIdsAsync([cluster.GetMember(lagging)]);
        await AssertNoExtraIdsIssuedAsync(cluster, requests);
    }

    [Fact]
    public async Task Request_sent_to_two_members_concurrently_is_applied_once()
    {
        const int rounds = 50;
        await using var cluster = await OrdoServeCluster.StartAsync(3, SmallLogSettings);
        var requests = await RequestReplayer.OpenAsync(cluster.GetMember(1), Sequence);
        for (var round = 0; round < rounds; round++)
        {
            var headers =
                round % 2 == 0 ? RequestReplayer.CreateIdempotencyKeyHeaders() : requests.CreateSessionHeaders();
            var (firstMember, secondMember) = (cluster.Members[round % 3], cluster.Members[(round + 1) % 3]);
            var responses = await Task.WhenAll(
                requests.SendAsync(firstMember, 2, headers),
                requests.SendAsync(secondMember, 2, headers)
            );
            Assert.Equal([(round * 2) + 1, (round * 2) + 1], responses.Select(response => response.FirstId));
        }

        Assert.Equal((rounds * 2) + 1, (await cluster.GetMember(1).NextAsync(Sequence)).FirstId);
    }

    private static async Task AssertNoExtraIdsIssuedAsync(OrdoServeCluster cluster, RequestReplayer requests) =>
        Assert.Equal(requests.IssuedIdCount + 1, (await cluster.GetMember(2).NextAsync(Sequence)).FirstId);

    private static string GetFirstSegmentPath(OrdoServeCluster cluster, int member) =>
        Path.Combine(cluster.GetDataDirectory(member), "wal-0000000000000001.log");

    /// <summary>Has long commands ordered until a condition is true.</summary>
    private static async Task FillLogUntilAsync(
        string description,
        List<MemberHttpClient> members,
        Func<bool> condition
    )
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var callers = Enumerable
            .Range(0, 64)
            .Select(number => FillLogAsync(members[number % members.Count], stop.Token))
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

    private static async Task FillLogAsync(MemberHttpClient member, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await member.NextAsync(LongSequenceName, $"{Guid.NewGuid():N}".PadRight(200, 'k'));
        }
    }

    /// <summary>The indexes of all entries in a member's log, which may be running.</summary>
    private static async Task<HashSet<long>> ReadLogIndexesAsync(OrdoServeCluster cluster, int member)
    {
        var log = await TestProcess.RunAsync(
            cluster.Folder,
            Repository.OrdoExecutable,
            ["wal", cluster.GetDataDirectory(member), "--json"]
        );
        return
        [
            .. from line in log.AssertSuccess()
            let item = JsonDocument.Parse(line).RootElement
            where item.GetProperty("item").GetString() == "record"
            from entry in item.GetProperty("entries").EnumerateArray()
            select entry.GetProperty("index").GetInt64(),
        ];
    }
}
