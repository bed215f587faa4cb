using static Ordo.EndToEnd.Tests.CrashPoints.CrashTesting;

namespace Ordo.EndToEnd.Tests.CrashPoints;

/// <summary>Kills a member with the smallest tail while it opens RocksDB and moves its history there.</summary>
[Part(TestPart.CrashPoints)]
[Kind(TestKind.Exclusive)]
public sealed class HistoryCrashTests
{
    private const string RegisterPath = "v1/sequences/receipts";
    private const int BatchSize = 32;

    [Fact]
    public async Task Numbers_and_messages_survive_a_crash_while_history_is_stored()
    {
        await using var cluster = await StartClusterAsync(1, snapshotIntervalBytes: 64 << 10);
        var member = cluster.GetMemberClient(1);
        var original = await Workload.PopulateAsync(member);
        await original.SendAsync(member, HttpMethod.Put, RegisterPath, new { format = "R-{id}" });
        await new TopicWorkload(original, member).PopulateAsync();
        List<long> originalIds = [];
        await IssueUntilSavedAsync(originalIds, snapshotCount: 3, TestContext.Current.CancellationToken);
        await cluster.SaveAsTemplateAsync(1);

        await CrashPointExplorer.ExploreAsync("history", CrashPointExplorer.LiveDatabase, async run =>
        {
            List<long> ids = [.. originalIds];
            cluster.CopyTemplateTo(cluster.GetDataDirectory(1));
            var topic = new TopicWorkload(original, member);
            await run.CrashMemberAsync(cluster, 1, async exited =>
            {
                await topic.ApplyPendingChangesAsync(exited);
                await IssueUntilSavedAsync(ids, snapshotCount: 2, exited);
            });
            await cluster.AssertResumesAsync(1, original with { });

            // This repeats the interrupted requests, and shows that the member can still store its tail.
            await topic.ApplyPendingChangesAsync(TestContext.Current.CancellationToken);
            await IssueUntilSavedAsync(ids, snapshotCount: 1, TestContext.Current.CancellationToken);
            Assert.Equal(Enumerable.Range(1, ids.Count).Select(id => (long)id), ids.Order());
            foreach (var (index, batch) in ids.Chunk(BatchSize).Index())
            {
                Assert.Equal(batch, await SendBatchAsync(index * BatchSize, TestContext.Current.CancellationToken));
            }

            await topic.AssertIntactAsync();
            await cluster.KillAndDeleteMemberAsync(1);
        });

        // The list has the ID that each key has received.
        async Task IssueUntilSavedAsync(List<long> ids, int snapshotCount, CancellationToken stop)
        {
            HashSet<long> snapshotIndexes = [cluster.GetSnapshotIndex(1)];
            await Eventually.TrueAsync($"the member has saved {snapshotCount} snapshots", async () =>
            {
                ids.AddRange(await SendBatchAsync(ids.Count, stop));
                snapshotIndexes.Add(cluster.GetSnapshotIndex(1));
                return snapshotIndexes.Count > snapshotCount;
            });
        }

        Task<long[]> SendBatchAsync(int firstKey, CancellationToken stop) =>
            Task.WhenAll(Enumerable.Range(firstKey, BatchSize).Select(key => SendAsync(key, stop)));

        async Task<long> SendAsync(int key, CancellationToken stop)
        {
            // Long keys fill the tail with fewer requests.
            const string path = $"{RegisterPath}/next?date=2026-01-01";
            var response = await original.SendAsync(member, HttpMethod.Post, path, body: null, $"{key:D99}", stop);
            Assert.Equal($"R-{response.FirstIssuedId}", response.BodyJson.GetProperty("number").GetString());
            return response.FirstIssuedId;
        }
    }
}
