using Ordo.Cli.Api;
using Ordo.Cli.Bench;
using Ordo.Client;

namespace Ordo.Benchmarks.Registers;

/// <summary>
/// Numbers for documents, one for each request, over the same clients as ids: each has a text, and a line in a
/// register.
/// </summary>
internal sealed class NumberLoad(OrdoLoad ids, IReadOnlyList<BenchMember> members) : ILoad, IAsyncDisposable
{
    private static readonly DateOnly Today = new(2026, 12, 24);

    private readonly OrdoClient[] _clients =
    [
        .. members.Select(member => new OrdoClient(new OrdoClientOptions { Endpoints = { member.Server.Url } })),
    ];
    private readonly ApiClient _api = new([.. members.Select(member => member.Server)]);
    private ISequence[] _sequences = [];
    private int _runs;

    public int Members => members.Count;

    public Task<int> LeaderAsync(CancellationToken stop) => ids.LeaderAsync(stop);

    /// <summary>Every run begins with an empty register: all that it was given is called archived.</summary>
    public void Begin()
    {
        if (_runs > 0)
        {
            _api.Send(
                new ApiRequest("POST", $"/v1/sequences/{_sequences[0].Name}/archive")
                {
                    Body = $"{{\"position\":{long.MaxValue}}}",
                }
            );
        }

        _runs++;
        _sequences = [.. _clients.Select(client => client.Sequence($"bench-numbers-{_runs}"))];
        _sequences[0]
            .CreateAsync(new NumberFormat("INV-{yyyy}-{id:00000}", NumberPeriod.Year))
            .GetAwaiter()
            .GetResult();
    }

    public async ValueTask<long> AskAsync(int member) => (await _sequences[member].NextAsync(Today)).First;

    public MemberCosts Costs() => ids.Costs();

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));
}
