using Ordo.Cli.Bench;
using Ordo.Client;

namespace Ordo.Benchmarks.Registers;

/// <summary>Requests one document number per call. Each number is recorded in a register.</summary>
internal sealed class RegisterNumberWorkload(OrdoWorkload idWorkload, IReadOnlyList<BenchMember> members)
    : IBenchmarkWorkload,
        IAsyncDisposable
{
    private static readonly DateOnly DocumentDate = new(2026, 12, 24);

    private readonly OrdoClient[] _clientsByMember =
    [
        .. members.Select(member => new OrdoClient(new OrdoClientOptions { Endpoints = { member.ApiAddress.Url } })),
    ];
    private ISequence[] _sequencesByMember = [];
    private int _runCount;

    public int MemberCount => members.Count;

    public Task<int> FindLeaderIndexAsync(CancellationToken stop) => idWorkload.FindLeaderIndexAsync(stop);

    /// <summary>Archives the previous run's numbers and creates an empty register for the next run.</summary>
    public void RestartIdNumberingForNewRun()
    {
        if (_runCount > 0)
        {
            _sequencesByMember[0].ArchiveAllEntriesAsync(position: long.MaxValue).GetAwaiter().GetResult();
        }

        _runCount++;
        _sequencesByMember = [.. _clientsByMember.Select(client => client.GetSequence($"bench-numbers-{_runCount}"))];
        _sequencesByMember[0]
            .CreateAsync(new SequenceOptions { Format = "INV-{yyyy}-{id:00000}", Period = NumberPeriod.Year })
            .GetAwaiter()
            .GetResult();
    }

    public async ValueTask<long> RequestIdsAsync(int member) =>
        (await _sequencesByMember[member].NextNumberAsync(DocumentDate)).Id;

    public MemberResourceUsage GetTotalMemberResourceUsage() => idWorkload.GetTotalMemberResourceUsage();

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_clientsByMember.Select(client => client.DisposeAsync().AsTask()));
}
