using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// A connection between a <see cref="TreeClient"/> and a member, in place of the ZooKeeper front end. Like TCP, it
/// keeps the order of the messages in each direction. A request that fails or times out closes it.
/// </summary>
internal sealed class TreeConnection(
    SimulationWorld world,
    SeededRandom random,
    MemberProcess process,
    AclIdentity identity,
    Action<WatchEvent> onEvent,
    Action onClosed
) : IWatcher
{
    private static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(1);

    private readonly TimeSpan _timeout = random.NextInRange(MaxStall / 4, MaxStall);
    private Instant _lastArrivalAtMember;
    private Instant _lastArrivalAtClient;

    /// <summary>Collects the events while watches are being resumed, and is otherwise null.</summary>
    private List<WatchEvent>? _missedEvents;

    public bool IsClosed { get; private set; }

    public TreeAccess? Access => new TreeAccess(User: null, identity);

    private WatchTable Watches => process.Watches.Table;

    public void Open() => process.Watches.Connections.Add(this);

    /// <summary>Drops the replies and events in transit. The requests in transit still reach the member.</summary>
    public void Close()
    {
        if (!IsClosed)
        {
            IsClosed = true;
            process.Watches.Connections.Remove(this);
            foreach (var path in Watches.GetPaths(this))
            {
                Watches.Remove(this, path, WatchKinds.Any);
            }

            onClosed();
        }
    }

    public void OnEventsMissed() => throw new InvalidOperationException("Simulated watches never fall behind.");

    public void OnMemoryChanged(long bytes) { }

    public void Submit(Command command, Action<CommandResult, ulong> onReply)
    {
        var request = new Request(this) { OnResult = onReply };
        Send(request, deadline => new SubmitCommandInput(request, command, null, deadline, Principal.System));
    }

    /// <param name="read">Runs on the member, and returns the action to run when the reply reaches the client.</param>
    public void Read(Func<IStateView, Action> read, bool isLocal = true)
    {
        var request = new Request(this) { ReadState = read };
        Send(request, deadline => new ReadInput(request, isLocal, deadline));
    }

    /// <summary>Adds a watch. Like the next two methods, this one must be called during a <see cref="Read"/>.</summary>
    public void AddWatch(ClientWatch watch) => Watches.Add(this, watch.Path, watch.Kind);

    public void RemoveWatch(ClientWatch watch) => Watches.Remove(this, watch.Path, watch.Kind);

    /// <summary>
    /// Sets the watches of an earlier connection again, and returns the events that they have missed.
    /// </summary>
    public List<WatchEvent> ResumeWatches(IEnumerable<ClientWatch> watches, ulong seenPosition, IStateView state)
    {
        var missedEvents = _missedEvents = [];
        foreach (var watch in watches)
        {
            if (!watch.IsOneTime)
            {
                AddWatch(watch);
                continue;
            }

            var resumed = watch switch
            {
                { AwaitsCreation: true } => ResumedWatch.Creation,
                { Kind: WatchKinds.Data } => ResumedWatch.Data,
                _ => ResumedWatch.Children,
            };
            Watches.Resume(this, watch.Path, resumed, seenPosition, state.Tree.Find(watch.Path)?.Stat, state.Position);
        }

        _missedEvents = null;
        return missedEvents;
    }

    public void Notify(in WatchEvent watchEvent)
    {
        var copy = watchEvent;
        if (_missedEvents is null)
        {
            SendToClient(() => onEvent(copy));
        }
        else
        {
            _missedEvents.Add(copy);
        }
    }

    private void Send(Request request, Func<Instant, MemberInput> createInput)
    {
        world.EventQueue.ScheduleAfter(_timeout, request.OnTimeout);
        Transmit(ref _lastArrivalAtMember, () =>
        {
            if (process.HasEnded)
            {
                SendToClient(Close);
            }
            else
            {
                process.SubmitRequest(createInput(process.LocalMonotonicNow + _timeout));
            }
        });
    }

    private void SendToClient(Action onArrival) => Transmit(ref _lastArrivalAtClient, () =>
        {
            if (!IsClosed)
            {
                onArrival();
            }
        });

    /// <summary>
    /// Carries a message. Some messages stall for so long that the client reconnects before they arrive.
    /// </summary>
    private void Transmit(ref Instant lastArrival, Action onArrival)
    {
        var stalls = !world.FaultScheduler.HasFaultPhaseEnded && random.NextBool(0.02);
        var delay = world.PickClientNetworkDelay() + (stalls ? random.NextInRange(TimeSpan.Zero, MaxStall) : default);
        lastArrival = Instant.Max(lastArrival, world.EventQueue.Now) + delay;
        world.EventQueue.ScheduleAt(lastArrival, onArrival);
    }

    private sealed class Request(TreeConnection connection) : ICommandCallback, IStateReadCallback
    {
        private bool _isAnswered;

        public Action<CommandResult, ulong>? OnResult { get; init; }

        public Func<IStateView, Action>? ReadState { get; init; }

        public void OnCompleted(in CommandResult result, ulong position)
        {
            var copy = result;
            Reply(() => OnResult!(copy, position));
        }

        public void OnReadReady(IStateView state)
        {
            if (!connection.IsClosed)
            {
                Reply(ReadState!(state));
            }
        }

        public void OnFailed(in Failure failure) => Reply(connection.Close);

        public void OnTimeout()
        {
            if (!_isAnswered)
            {
                connection.Close();
            }
        }

        private void Reply(Action onArrival) =>
            connection.SendToClient(() =>
            {
                _isAnswered = true;
                onArrival();
            });
    }
}
