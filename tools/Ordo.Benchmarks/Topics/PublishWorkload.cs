using Ordo.Cli.Bench;
using Ordo.Client;

namespace Ordo.Benchmarks.Topics;

/// <summary>Publishes one 100-byte message per request.</summary>
internal sealed class PublishWorkload(OrdoWorkload idWorkload, IReadOnlyList<BenchMember> members)
    : IBenchmarkWorkload,
        IAsyncDisposable
{
    private static readonly byte[] MessagePayload = new byte[100];

    private readonly OrdoClient[] _clientsByMember =
    [
        .. members.Select(member => new OrdoClient(new OrdoClientOptions { Endpoints = { member.ApiAddress.Url } })),
    ];
    private ITopic[] _topicsByMember = [];
    private int _runCount;

    public int MemberCount => members.Count;

    public Task<int> FindLeaderIndexAsync(CancellationToken stop) => idWorkload.FindLeaderIndexAsync(stop);

    public void RestartIdNumberingForNewRun()
    {
        if (_runCount > 0)
        {
            _topicsByMember[0].RemoveAsync().GetAwaiter().GetResult(); // Free the topic quota for the next run.
        }

        _runCount++;
        _topicsByMember = [.. _clientsByMember.Select(client => client.GetTopic($"bench-{_runCount}"))];
    }

    public ValueTask<long> RequestIdsAsync(int member) => _topicsByMember[member].PublishAsync(MessagePayload);

    public MemberResourceUsage GetTotalMemberResourceUsage() => idWorkload.GetTotalMemberResourceUsage();

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_clientsByMember.Select(client => client.DisposeAsync().AsTask()));
}
