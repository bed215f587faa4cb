using Ordo.Cli.Bench;
using Ordo.Client;

namespace Ordo.Benchmarks.Topics;

/// <summary>Messages of 100 bytes, one for each request, over the same clients as ids.</summary>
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
            _topicsByMember[0].RemoveAsync().GetAwaiter().GetResult(); // Every run begins with as much room.
        }

        _runCount++;
        _topicsByMember = [.. _clientsByMember.Select(client => client.GetTopic($"bench-{_runCount}"))];
    }

    public ValueTask<long> RequestIdsAsync(int member) => _topicsByMember[member].PublishAsync(MessagePayload);

    public MemberResourceUsage GetTotalMemberResourceUsage() => idWorkload.GetTotalMemberResourceUsage();

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_clientsByMember.Select(client => client.DisposeAsync().AsTask()));
}
