using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>
/// Tests leader faults under load. Many clients each send a new request as soon as the previous one completes, so
/// commands queue up at the leader.
/// </summary>
public sealed class ConcurrentClientTests
{
    private const int ClientCount = 24;

    private readonly ThreeMemberCluster _cluster = new();
    private readonly List<(MemberId MemberId, ResultRecordingCallback Callback)> _pendingRequests = [];
    private readonly List<long> _issuedIds = [];
    private readonly List<MemberId> _memberIdsWhoseClientsLeft = [];
    private int _unavailableFailureCount;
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
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        for (var i = 0; i < ClientCount; i++)
        {
            SubmitNextIdsRequest(new MemberId((i % 3) + 1));
        }

        RunClientsFor(100);
        Assert.True(_issuedIds.Count > 2 * ClientCount, $"Only {_issuedIds.Count} IDs were issued in 100 ms.");
        for (var round = 0; round < TestRun.ChooseCount(usual: 1, exhaustive: 7); round++)
        {
            InjectFault(fault, _cluster.LeaderId);
            RunClientsFor(1501); // The extra millisecond makes each fault hit the requests at a different stage.
            ClearFault(fault);
            RunClientsFor(1500);
            _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        }

        _cluster.RunUntil(() =>
            _pendingRequests.All(request => request.Callback.Result is not null || request.Callback.Failure is not null)
        );
        CollectResultsAndOptionallyResubmit(resubmit: false);
        Assert.Equal(_issuedIds.Count, _issuedIds.Distinct().Count());
        Assert.True(
            fault != "nothing"
                || _issuedIds.Order().SequenceEqual(Enumerable.Range(1, _issuedIds.Count).Select(id => (long)id))
        );
        Assert.True(
            fault is not ("nothing" or "the leader hands over" or "the leader restarts")
                || (_unavailableFailureCount, _outcomeUnknownCount) == (0, 0),
            $"{_unavailableFailureCount} requests failed as unavailable, and {_outcomeUnknownCount} as outcome unknown."
        );
    }

    [Fact]
    public void Remaining_clients_make_progress_after_most_clients_leave()
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        for (var i = 0; i < ClientCount; i++)
        {
            SubmitNextIdsRequest(new MemberId((i % 3) + 1));
        }

        RunClientsFor(200);
        _memberIdsWhoseClientsLeft.AddRange([new MemberId(2), new MemberId(3)]);
        RunClientsFor(50); // The clients of members 2 and 3 now stop sending. Let their last requests complete.
        var before = _issuedIds.Count;
        RunClientsFor(500);
        Assert.True(_issuedIds.Count - before > 100, $"Only {_issuedIds.Count - before} IDs were issued in 500 ms.");
    }

    private void SubmitNextIdsRequest(MemberId memberId) =>
        _pendingRequests.Add((memberId, _cluster.SubmitCommand(memberId, new NextIdsCommand("orders"))));

    private void RunClientsFor(int milliseconds)
    {
        for (var end = _cluster.NowMicroseconds + (milliseconds * 1000L); _cluster.NowMicroseconds < end; )
        {
            _cluster.RunFor(1);
            CollectResultsAndOptionallyResubmit(resubmit: true);
        }
    }

    private void CollectResultsAndOptionallyResubmit(bool resubmit)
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
                _issuedIds.Add(result.GetPayload<IssuedIds>().FirstId);
            }

            _unavailableFailureCount += callback.Failure?.Kind == FailureKind.Unavailable ? 1 : 0;
            _outcomeUnknownCount += callback.Failure?.Kind == FailureKind.OutcomeUnknown ? 1 : 0;
            if (resubmit && !_memberIdsWhoseClientsLeft.Contains(memberId))
            {
                SubmitNextIdsRequest(memberId);
            }
        }
    }

    private void InjectFault(string fault, MemberId leader)
    {
        switch (fault)
        {
            case "the leader is cut off":
                _cluster.IsolatedMemberIds.Add(leader);
                break;
            case "the leader hands over":
                _cluster.EnqueueInput(leader, new TransferLeadershipInput());
                break;
            case "the leader's disk is full":
                _cluster.EnqueueInput(leader, new FreeSpaceChangedInput(false));
                break;
            case "the leader restarts":
                RestartMemberAndResubmitRequests(leader);
                break;
        }
    }

    /// <summary>Kills and restarts a member, and resubmits the requests that were lost in the crash.</summary>
    private void RestartMemberAndResubmitRequests(MemberId leader)
    {
        _cluster.KillMemberWithPowerLoss(leader);
        var lostRequests = _pendingRequests.RemoveAll(request => request.MemberId == leader);
        _cluster.StartMember(leader);
        for (var i = 0; i < lostRequests; i++)
        {
            SubmitNextIdsRequest(leader);
        }
    }

    private void ClearFault(string fault)
    {
        _cluster.IsolatedMemberIds.Clear();
        if (fault == "the leader's disk is full")
        {
            foreach (var id in new[] { 1, 2, 3 })
            {
                _cluster.EnqueueInput(new MemberId(id), new FreeSpaceChangedInput(true));
            }
        }
    }
}
