using Ordo.Primitives;

namespace Ordo.Classics.Core.Files;

/// <summary>A server's rank in an election. The more recent history wins, and then the higher server number.</summary>
/// <param name="Server">The number of the server.</param>
/// <param name="Position">The <see cref="History.Position"/> of its history.</param>
internal readonly record struct Rank(int Server, Zxid Position)
{
    public static bool operator >(Rank left, Rank right) =>
        left.Position != right.Position ? left.Position > right.Position : left.Server > right.Server;

    public static bool operator <(Rank left, Rank right) => right > left;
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
/// once, or one with an old history. The winner is only a prospective leader, and <see cref="ZabLeader"/> provides the
/// safety.
/// </para>
/// <para>
/// Three rules are added. A server that has a leader answers an election without holding one, and the leader repeats
/// <c>coordinator</c> to the candidate, so that a restart does not interrupt the service. A winner that is not yet
/// established gives up when it learns of a more recent history. Servers of different clusters ignore each other,
/// because their ranks cannot be compared.
/// </para>
/// </remarks>
internal sealed class BullyElection(NodeContext context, History history)
{
    /// <summary>A server that has not answered after this time counts as crashed.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>This exceeds <see cref="AnswerTimeout"/>, which the higher server may need for its election.</summary>
    private static readonly TimeSpan CoordinatorTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Keeps a failure that repeats at once, such as a closed leader port, from causing a busy loop.</summary>
    private static readonly TimeSpan MinElectionInterval = TimeSpan.FromMilliseconds(100);

    private readonly HashSet<int> _unanswered = [];

    /// <summary>The servers whose last message came from another cluster. Each is reported once.</summary>
    private readonly HashSet<int> _foreignServers = [];
    private State _state;
    private Coordinator? _coordinator;
    private Instant _lastElectionAt = Instant.Never;
    private int _lowerIdCount;

    private enum State
    {
        Scheduled,
        AwaitingAnswers,
        AwaitingCoordinator,
        Decided,
    }

    /// <summary>The winner, or null during an election.</summary>
    public int? Leader => _coordinator?.Sender.Server;

    /// <summary>The winner's announcement, or null during an election.</summary>
    public Coordinator? Announcement => _coordinator;

    public Instant NextTick { get; private set; } = Instant.Forever;

    private Rank OwnRank => new(context.Self, history.Position);

    private bool IsEstablished => _coordinator is { IsEstablished: true };

    /// <summary>Gives up the current leader, if there is one, and schedules an election.</summary>
    public void Start()
    {
        _coordinator = null;
        Enter(State.Scheduled, Instant.Max(context.Now, _lastElectionAt + MinElectionInterval));
    }

    /// <summary>Records that a quorum follows the leader. From now on, no other coordinator replaces it.</summary>
    public void MarkEstablished()
    {
        if (_coordinator is { IsEstablished: false })
        {
            _coordinator = _coordinator with { IsEstablished = true };
        }
    }

    /// <summary>Notifies a server that this one has won.</summary>
    public void Announce(int server) => Send(server, new Coordinator(OwnRank, IsEstablished, context.Token));

    public void Receive(ElectionMessage message)
    {
        var sender = message.Sender;
        if (message.ClusterId != history.ClusterId && message.ClusterId != 0 && history.ClusterId != 0)
        {
            if (_foreignServers.Add(sender.Server))
            {
                context.Print(
                    $"SERVER: ERROR: Server {sender.Server} belongs to another cluster and is ignored. "
                        + History.ConflictAdvice
                );
            }

            return;
        }

        _foreignServers.Remove(sender.Server);
        switch (message)
        {
            case Election:
                OnElection(sender);
                break;
            case HigherId when _state == State.AwaitingAnswers:
                Enter(State.AwaitingCoordinator, context.Now + CoordinatorTimeout);
                break;
            case HigherId when Leader == context.Self && !IsEstablished && sender.Position > history.Position:
                context.Print($"LEADER: Resigning, because server {sender.Server} has a more recent history");
                Start();
                break;
            case LowerId when _state == State.AwaitingAnswers && _unanswered.Remove(sender.Server):
                _lowerIdCount++;
                WinIfAllAnswered();
                break;
            case Coordinator coordinator:
                OnCoordinator(coordinator);
                break;
        }
    }

    /// <summary>
    /// A broken connection to the leader starts an election. During an election it counts as an answer.
    /// </summary>
    public void OnDisconnected(int server)
    {
        if (server == Leader)
        {
            context.Print($"FOLLOWER: Lost connection to leader {server}");
            Start();
        }
        else if (_state == State.AwaitingAnswers && _unanswered.Remove(server))
        {
            WinIfAllAnswered();
        }
    }

    public void Tick()
    {
        if (context.Now < NextTick)
        {
            return;
        }

        if (_state == State.AwaitingAnswers)
        {
            Win();
        }
        else
        {
            HoldElection();
        }
    }

    private void HoldElection()
    {
        context.Print($"Sending out election to {context.Peers.Count} servers");
        _lastElectionAt = context.Now;
        _lowerIdCount = 0;
        _unanswered.UnionWith(context.Peers);
        foreach (var peer in context.Peers)
        {
            Send(peer, new Election(OwnRank));
        }

        Enter(State.AwaitingAnswers, context.Now + AnswerTimeout);
        WinIfAllAnswered();
    }

    private void OnElection(Rank candidate)
    {
        if (Leader == context.Self)
        {
            // This precedes the answer, so that a higher candidate finds an established leader before it wins.
            Announce(candidate.Server);
        }

        var isHigher = OwnRank > candidate;
        Send(candidate.Server, isHigher ? new HigherId(OwnRank) : new LowerId(OwnRank));

        var hasLeaderResigned = candidate.Server == Leader;
        if (hasLeaderResigned || (isHigher && _state == State.AwaitingCoordinator))
        {
            Start();
        }
    }

    private void OnCoordinator(Coordinator coordinator)
    {
        var claimant = coordinator.Sender;
        if (IsEstablished || claimant.Server == Leader)
        {
            return;
        }

        // A coordinator with an older history has won only because it missed an answer. It is rejected.
        if (claimant.Position < history.Position)
        {
            Send(claimant.Server, new HigherId(OwnRank));
            return;
        }

        var isHighest = claimant > OwnRank && (_coordinator is null || claimant > _coordinator.Sender);
        if (isHighest || coordinator.IsEstablished)
        {
            Decide(coordinator);
        }
    }

    private void WinIfAllAnswered()
    {
        if (_unanswered.Count == 0)
        {
            Win();
        }
    }

    private void Win()
    {
        context.Print($"This server won the election: {_lowerIdCount} servers answered lower_id and none higher_id");
        Decide(new Coordinator(OwnRank, IsEstablished: false, context.Token));
        foreach (var peer in context.Peers)
        {
            Announce(peer);
        }
    }

    private void Decide(Coordinator coordinator)
    {
        _coordinator = coordinator;
        Enter(State.Decided, Instant.Forever);
    }

    private void Send(int server, ElectionMessage message) =>
        context.Send(server, message with { ClusterId = history.ClusterId });

    private void Enter(State state, Instant timeoutAt) => (_state, NextTick) = (state, timeoutAt);
}
