using Ordo.Cli.Bench;
using Ordo.Client;

namespace Ordo.Benchmarks.Topics;

/// <summary>Messages of 100 bytes, one for each request, over the same clients as ids.</summary>
internal sealed class MessageLoad(OrdoLoad ids, IReadOnlyList<BenchMember> members) : ILoad, IAsyncDisposable
{
    private static readonly byte[] Message = new byte[100];

    private readonly OrdoClient[] _clients =
    [
        .. members.Select(member => new OrdoClient(new OrdoClientOptions { Endpoints = { member.Server.Url } })),
    ];
    private ITopic[] _topics = [];
    private int _runs;

    public int Members => members.Count;

    public Task<int> LeaderAsync(CancellationToken stop) => ids.LeaderAsync(stop);

    public void Begin()
    {
        if (_runs > 0)
        {
            _topics[0].RemoveAsync().GetAwaiter().GetResult(); // Every run begins with as much room.
        }

        _runs++;
        _topics = [.. _clients.Select(client => client.Topic($"bench-{_runs}"))];
    }

    public ValueTask<long> AskAsync(int member) => _topics[member].PublishAsync(Message);

    public MemberCosts Costs() => ids.Costs();

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));
}
