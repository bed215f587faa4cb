using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>
/// A crowd of callers who ask again when they are answered, so that commands gather at the leader, and what happens to
/// it meanwhile.
/// </summary>
public sealed class ConcurrentClientTests
{
    private const int ClientCount = 24;

    private readonly ThreeMemberCluster _cluster = new();
    private readonly List<(MemberId MemberId, RecordingCallback Callback)> _pendingRequests = [];
    private readonly List<long> _issuedIds = [];
    private readonly List<MemberId> _membersWithoutClients = [];
    private int _unavailableCount;
    private int _outcomeUnknownCount;

    public static TheoryData<string> LeaderFaults =>
        [
            "nothing",
            "the leader is cut off",
            "the leader hands over",
            "the leader's disk is full",
            "the leader restarts",
        ];

    [Theory]
    [MemberData(nameof(LeaderFaults))]
    public void Every_request_completes_without_duplicate_ids_under_leader_faults(string fault)
    {
        _cluster.RunUntil(() => !_cluster.Leader.IsNone);
        for (var i = 0; i < ClientCount; i++)
        {
            SubmitRequest(new MemberId((i % 3) + 1));
        }

        RunClientsFor(100);
        Assert.True(_issuedIds.Count > 2 * ClientCount, $"{_issuedIds.Count} ids in the first 100 ms.");
        for (var round = 0; round < TestRun.ChooseRoundCountByTier(defaultTier: 3, higherTiers: 7); round++)
        {
            InjectFault(fault, _cluster.Leader);
            RunClientsFor(1501); // An odd number: each time it happens at another moment of a round.
            ClearFault(fault);
            RunClientsFor(1500);
            _cluster.RunUntil(() => !_cluster.Leader.IsNone);
        }

        _cluster.RunUntil(() =>
            _pendingRequests.All(request => request.Callback.Result is not null || request.Callback.Failure is not null)
        );
        CollectResults(resubmit: false);
        Assert.Equal(_issuedIds.Count, _issuedIds.Distinct().Count());
        Assert.True(
            fault != "nothing"
                || _issuedIds.Order().SequenceEqual(Enumerable.Range(1, _issuedIds.Count).Select(id => (long)id))
        );
        Assert.True(
            fault is not ("nothing" or "the leader hands over" or "the leader restarts")
                || (_unavailableCount, _outcomeUnknownCount) == (0, 0),
            $"{_unavailableCount} were not done, {_outcomeUnknownCount} unknown."
        );
    }

    [Fact]
    public void Remaining_clients_make_progress_after_most_clients_leave()
    {
        _cluster.RunUntil(() => !_cluster.Leader.IsNone);
        for (var i = 0; i < ClientCount; i++)
        {
            SubmitRequest(new MemberId((i % 3) + 1));
        }

        RunClientsFor(200);
        _membersWithoutClients.AddRange([new MemberId(2), new MemberId(3)]);
        RunClientsFor(50); // Until nobody waits who has left.
        var before = _issuedIds.Count;
        RunClientsFor(500);
        Assert.True(_issuedIds.Count - before > 100, $"{_issuedIds.Count - before} ids in half a second.");
    }

    private void SubmitRequest(MemberId memberId) =>
        _pendingRequests.Add((memberId, _cluster.SubmitCommand(memberId, new NextIdsCommand("orders"))));

    private void RunClientsFor(int milliseconds)
    {
        for (var end = _cluster.NowMicroseconds + (milliseconds * 1000L); _cluster.NowMicroseconds < end; )
        {
            _cluster.RunFor(1);
            CollectResults(resubmit: true);
        }
    }

    private void CollectResults(bool resubmit)
    {
        foreach (
            var (memberId, callback) in _pendingRequests
                .Where(request => request.Callback.Result is not null || request.Callback.Failure is not null)
                .ToList()
        )
        {
            _pendingRequests.Remove((memberId, callback));
            if (callback.Result is { } result)
            {
                _issuedIds.Add(result.FirstIdOrOffset);
            }

            _unavailableCount += callback.Failure?.Kind == FailureKind.Unavailable ? 1 : 0;
            _outcomeUnknownCount += callback.Failure?.Kind == FailureKind.OutcomeUnknown ? 1 : 0;
            if (resubmit && !_membersWithoutClients.Contains(memberId))
            {
                SubmitRequest(memberId);
            }
        }
    }

    private void InjectFault(string fault, MemberId leader)
    {
        switch (fault)
        {
            case "the leader is cut off":
                _cluster.IsolatedMembers.Add(leader);
                break;
            case "the leader hands over":
                _cluster.EnqueueInput(leader, new TransferLeadershipInput());
                break;
            case "the leader's disk is full":
                _cluster.EnqueueInput(leader, new FreeSpaceInput(false));
                break;
            case "the leader restarts":
                RestartMember(leader);
                break;
        }
    }

    /// <summary>Nobody answers the callers of a member that was killed: they ask again.</summary>
    private void RestartMember(MemberId leader)
    {
        _cluster.KillMember(leader);
        var lostRequests = _pendingRequests.RemoveAll(request => request.MemberId == leader);
        _cluster.StartMember(leader);
        for (var i = 0; i < lostRequests; i++)
        {
            SubmitRequest(leader);
        }
    }

    private void ClearFault(string fault)
    {
        _cluster.IsolatedMembers.Clear();
        if (fault == "the leader's disk is full")
        {
            foreach (var id in new[] { 1, 2, 3 })
            {
                _cluster.EnqueueInput(new MemberId(id), new FreeSpaceInput(true));
            }
        }
    }
}
