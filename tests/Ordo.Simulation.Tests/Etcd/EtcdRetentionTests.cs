using System.Text;
using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Etcd.Tests;

/// <summary>Tests that the etcd backend gives up neither its log nor idempotency keys too early.</summary>
public sealed class EtcdRetentionTests
{
    [Theory]
    [InlineData(new[] { 20 }, 20)]
    [InlineData(new[] { 20, 10 }, 10)]
    [InlineData(new[] { 20, 0, 0 }, 0)]
    [InlineData(new[] { 20, 0, 30 }, 20)]
    [InlineData(new[] { 10, 40, 20, 30 }, 20)]
    [InlineData(new[] { 0, 50, 0, 40, 0 }, 0)]
    [InlineData(new[] { 10, 50, 20, 40, 30 }, 30)]
    public void Log_is_trimmed_only_as_far_as_a_majority_has_saved_it(int[] savedRevisions, long logStart)
    {
        MemberId[] members = [.. Enumerable.Range(1, savedRevisions.Length).Select(id => new MemberId(id))];
        var configuration = ClusterConfiguration.CreateInitial(
            Guid.NewGuid(),
            members.ToDictionary(id => id, _ => Guid.NewGuid())
        );
        var keys = members.Zip(savedRevisions, (member, revision) =>
            new EtcdKeyValue(EtcdReadResult.GetCoveredKey(member), 1, 1, Encoding.UTF8.GetBytes($"{revision}"))
        );

        Assert.Equal(
            logStart,
            EtcdLogTrimmer.ChooseLogStart(new EtcdReadResult(Revision: 60, [.. keys]), configuration)
        );
    }

    [Fact]
    public void Cluster_time_advances_by_at_most_two_seconds_during_an_outage()
    {
        const long StoredTimeMs = 1_000_000;
        var clock = new EtcdClusterClock();
        var before = new Instant(1);
        var after = before + TimeSpan.FromHours(1);

        clock.RecordObservedClusterTime(StoredTimeMs, requestedAt: before, now: before);
        clock.RecordObservedClusterTime(StoredTimeMs, requestedAt: after, now: after);

        Assert.Equal(StoredTimeMs + 2000, clock.EstimateClusterTimeMs(after));
    }
}
