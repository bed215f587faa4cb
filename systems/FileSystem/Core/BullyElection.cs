using Ordo.Primitives;

namespace Ordo.Systems.FileSystem.Core;

/// <summary>
/// A server's rank in an election. The server with the more recent transaction history ranks higher. In a tie, the
/// higher server number wins.
/// </summary>
/// <param name="ServerNumber">The number of the server.</param>
/// <param name="HistoryPosition">The <see cref="ZabHistory.Position"/> of its history.</param>
internal readonly record struct ElectionRank(int ServerNumber, Zxid HistoryPosition)
{
    public static bool operator >(ElectionRank left, ElectionRank right) =>
        left.HistoryPosition != right.HistoryPosition
            ? left.HistoryPosition > right.HistoryPosition
            : left.ServerNumber > right.ServerNumber;

    public static bool operator <(ElectionRank left, ElectionRank right) => right > left;
}

/// <summary>
/// The bully election of Garcia-Molina, "Elections in a Distributed Computing System", IEEE Transactions on Computers,
/// 1982.
/// </summary>
/// <remarks>
/// <para>
/// A candidate sends <c>election</c> to all servers. A server that ranks higher answers <c>higher_id</c> and holds an
/// election of its own. The others answer <c>lower_id</c>. A candidate that gets no <c>higher_id</c> has won, and sends
/// <c>coordinator</c> to all servers.
/// </para>
/// <para>
/// The algorithm assumes that a silent server has crashed. In a real network it can therefore elect two servers at
/// once, or elect a server with an outdated history. The winner is only a prospective leader. <see cref="ZabLeader"/>
/// ensures that a wrong winner cannot commit anything.
/// </para>
/// <para>
/// This class adds three rules to the algorithm. First, a server that already has a leader answers a candidate without
/// starting its own election, and the leader sends <c>coordinator</c> to that candidate. A restarted server thus
/// rejoins without interrupting the service. Second, a server rejects a winner whose history is older than its own, and
/// answers <c>higher_id</c>. That winner resigns if it has no quorum yet. Third, servers of different clusters ignore
/// each other, because their ranks cannot be compared.
/// </para>
/// </remarks>
internal sealed class BullyElection(FilesNodeContext context, ZabHistory history)
{
    /// <summary>A server that has not answered after this time counts as crashed.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How long a candidate waits for a winner's announcement after a higher-ranked server has answered. The wait
    /// exceeds <see cref="ResponseTimeout"/>, because the higher-ranked server's own election can take that long.
    /// </summary>
    private static readonly TimeSpan CoordinatorTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The shortest time between two elections. Without this pause, a failure that repeats at once, such as a closed
    /// leader port, would cause a busy loop.
    /// </summary>
    private static readonly TimeSpan MinElectionInterval = TimeSpan.FromMilliseconds(100);

    private readonly HashSet<int> _awaitedPeers = [];

    /// <summary>
    /// The servers whose last message carried the ID of another cluster. The set ensures that the error is printed only
    /// once per server.
    /// </summary>
    private readonly HashSet<int> _serversFromOtherClusters = [];
    private State _state;
    private CoordinatorMessage? _coordinatorMessage;
    private Instant _lastElectionAt = Instant.DistantPast;
    private int _lowerRankResponseCount;

    private enum State
    {
        Scheduled,
        AwaitingResponses,
        AwaitingCoordinator,
        Decided,
    }

    /// <summary>The winner, or null during an election.</summary>
    public int? LeaderNumber => _coordinatorMessage?.SenderRank.ServerNumber;

    public Instant NextTickAt { get; private set; } = Instant.DistantFuture;

    private ElectionRank OwnRank => new(context.OwnServerNumber, history.Position);

    private bool IsLeaderEstablished => _coordinatorMessage is { IsLeaderEstablished: true };

    /// <summary>Gives up the current leader, if there is one, and schedules an election.</summary>
    public void ScheduleElection()
    {
        _coordinatorMessage = null;
        TransitionTo(State.Scheduled, Instant.Max(context.Now, _lastElectionAt + MinElectionInterval));
    }

    /// <summary>
    /// Records that a quorum follows the leader. While this server keeps that leader, it ignores the announcements of
    /// other winners.
    /// </summary>
    public void MarkLeaderEstablished()
    {
        if (_coordinatorMessage is { IsLeaderEstablished: false })
        {
            _coordinatorMessage = _coordinatorMessage with { IsLeaderEstablished = true };
        }
    }

    /// <summary>Notifies another server that this server has won the election.</summary>
    public void SendCoordinatorMessage(int server) =>
        Send(server, new CoordinatorMessage(OwnRank, IsLeaderEstablished));

    public void Receive(ElectionMessage message)
    {
        var sender = message.SenderRank;
        if (message.ClusterId != history.ClusterId && message.ClusterId != 0 && history.ClusterId != 0)
        {
            if (_serversFromOtherClusters.Add(sender.ServerNumber))
            {
                context.Print(
                    $"SERVER: ERROR: Server {sender.ServerNumber} belongs to another cluster and is ignored. "
                        + ZabHistory.ConflictRecoveryHint
                );
            }

            return;
        }

        _serversFromOtherClusters.Remove(sender.ServerNumber);
        switch (message)
        {
            case ElectionRequest:
                OnElectionRequest(sender);
                break;
            case HigherRankResponse when _state == State.AwaitingResponses:
                TransitionTo(State.AwaitingCoordinator, context.Now + CoordinatorTimeout);
                break;
            case HigherRankResponse
                when LeaderNumber == context.OwnServerNumber
                    && !IsLeaderEstablished
                    && sender.HistoryPosition > history.Position:
                context.Print(
                    $"LEADER: Resigning, because server {sender.ServerNumber} has a more recent history of transactions"
                );
                ScheduleElection();
                break;
            case LowerRankResponse when _state == State.AwaitingResponses && _awaitedPeers.Remove(sender.ServerNumber):
                _lowerRankResponseCount++;
                DeclareVictoryIfAllResponded();
                break;
            case CoordinatorMessage coordinator:
                OnCoordinatorMessage(coordinator);
                break;
        }
    }

    /// <summary>
    /// Handles a broken connection. Losing the leader starts an election. During an election, the candidate stops
    /// waiting for an answer from the disconnected server.
    /// </summary>
    public void OnDisconnected(int server)
    {
        if (server == LeaderNumber)
        {
            context.Print($"FOLLOWER: Lost connection to leader {server}");
            ScheduleElection();
        }
        else if (_state == State.AwaitingResponses && _awaitedPeers.Remove(server))
        {
            DeclareVictoryIfAllResponded();
        }
    }

    public void Tick()
    {
        if (context.Now < NextTickAt)
        {
            return;
        }

        if (_state == State.AwaitingResponses)
        {
            DeclareVictory();
        }
        else
        {
            SendElectionRequests();
        }
    }

    private void SendElectionRequests()
    {
        context.Print($"Sending an election message to {context.PeerNumbers.Count} servers");
        _lastElectionAt = context.Now;
        _lowerRankResponseCount = 0;
        _awaitedPeers.UnionWith(context.PeerNumbers);
        foreach (var peer in context.PeerNumbers)
        {
            Send(peer, new ElectionRequest(OwnRank));
        }

        TransitionTo(State.AwaitingResponses, context.Now + ResponseTimeout);
        DeclareVictoryIfAllResponded();
    }

    private void OnElectionRequest(ElectionRank candidate)
    {
        if (LeaderNumber == context.OwnServerNumber)
        {
            // This server leads, so it announces that first. Otherwise a higher-ranked candidate could declare
            // itself the winner before it learns that a quorum already follows this leader.
            SendCoordinatorMessage(candidate.ServerNumber);
        }

        var isHigher = OwnRank > candidate;
        Send(candidate.ServerNumber, isHigher ? new HigherRankResponse(OwnRank) : new LowerRankResponse(OwnRank));

        var hasLeaderResigned = candidate.ServerNumber == LeaderNumber;
        if (hasLeaderResigned || (isHigher && _state == State.AwaitingCoordinator))
        {
            ScheduleElection();
        }
    }

    private void OnCoordinatorMessage(CoordinatorMessage coordinator)
    {
        var claimant = coordinator.SenderRank;
        if (IsLeaderEstablished || claimant.ServerNumber == LeaderNumber)
        {
            return;
        }

        // Reject a winner whose history is older than this server's history. Such a server can have won only because it
        // missed a higher_id response.
        if (claimant.HistoryPosition < history.Position)
        {
            Send(claimant.ServerNumber, new HigherRankResponse(OwnRank));
            return;
        }

        var isHighest =
            claimant > OwnRank && (_coordinatorMessage is null || claimant > _coordinatorMessage.SenderRank);
        if (isHighest || coordinator.IsLeaderEstablished)
        {
            AcceptCoordinator(coordinator);
        }
    }

    private void DeclareVictoryIfAllResponded()
    {
        if (_awaitedPeers.Count == 0)
        {
            DeclareVictory();
        }
    }

    private void DeclareVictory()
    {
        context.Print(
            $"This server won the election: {_lowerRankResponseCount} servers reported a lower rank (lower_id), and "
                + "none reported a higher rank (higher_id). Servers are ranked by how recent their transaction "
                + "history is, then by server number"
        );
        AcceptCoordinator(new CoordinatorMessage(OwnRank, IsLeaderEstablished: false));
        foreach (var peer in context.PeerNumbers)
        {
            SendCoordinatorMessage(peer);
        }
    }

    private void AcceptCoordinator(CoordinatorMessage coordinator)
    {
        _coordinatorMessage = coordinator;
        TransitionTo(State.Decided, Instant.DistantFuture);
    }

    private void Send(int server, ElectionMessage message) =>
        context.Send(server, message with { ClusterId = history.ClusterId });

    private void TransitionTo(State state, Instant timeoutAt) => (_state, NextTickAt) = (state, timeoutAt);
}
