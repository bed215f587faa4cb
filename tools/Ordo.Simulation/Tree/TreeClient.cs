using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Runs one ZooKeeper session after another. It pipelines writes, sets watches and moves between members, with the same
/// commands as the server's front end. It also proposes sweeps, in place of the server's timer.
/// </summary>
internal sealed class TreeClient : SimulatedClient
{
    private const long TtlMs = 3000;
    private const int MaxPipelinedWrites = 4;

    private readonly TreeChecker _treeChecker;
    private readonly TreeWorkload _workload;
    private readonly AclIdentity _identity;
    private readonly byte[] _passwordHash;
    private WatchChecker _watchChecker;
    private TreeConnection? _connection;
    private ConnectionWrite _lastWrite;

    /// <summary>The ID of the session, or 0 if the client has none.</summary>
    private ulong _leaseId;

    /// <summary>The highest position in any reply, which ZooKeeper calls the last zxid seen.</summary>
    private ulong _seenPosition;

    /// <summary>Whether the client is waiting for replies. Otherwise, its next request is already scheduled.</summary>
    private bool _isWaiting;

    public TreeClient(SimulationWorld world, int number)
        : base(world, number)
    {
        _treeChecker = world.Checkers.LockCheckers!.TreeChecker;
        _workload = new TreeWorkload(Random, _treeChecker, world.InitialFeatureLevel);
        _identity = TreeWorkload.GetIdentity(number);
        _passwordHash = [.. Enumerable.Repeat((byte)number, LeaseRules.PasswordHashLength)];
        _watchChecker = CreateWatchChecker();
    }

    private TreeConnection Connection => _connection!;

    protected override void SendNextRequest()
    {
        _isWaiting = true;
        Action send = Random.Next(200) switch
        {
            _ when _connection is not { IsClosed: false } => Connect,
            0 => AbandonSession,
            1 => CloseSession,
            < 8 => Connection.Close,
            < 16 => () => Submit(new SweepTreeCommand(), (_, _) => FinishRequest()),
            < 46 => () => Submit(new RenewLeasesCommand([_leaseId]), (_, _) => FinishRequest()),
            < 106 => SendWrites,
            < 126 when _watchChecker.Watches.Count > 0 => RemoveWatch,
            _ => ReadAndWatch,
        };
        send();
    }

    private WatchChecker CreateWatchChecker() => new(_treeChecker.Events, _identity, World.Counters);

    private void Connect()
    {
        if (World.Hosts[Random.Next(World.Hosts.Count)].ProcessWithStartedMember is not { } process)
        {
            FinishRequest();
            return;
        }

        World.Trace.WriteLine($"tree client {ClientNumber} connects to M{process.MemberId} with lease {_leaseId}");
        _connection = new TreeConnection(World, Random, process, _identity, OnEvent, onClosed: FinishRequest);
        Connection.Open();
        Connection.Read(FindLease, isLocal: false);

        Action FindLease(IStateView state)
        {
            var lease = state.Leases.Find(_leaseId);
            return () => Attach(lease);
        }
    }

    private void Attach(LeaseState? lease)
    {
        if (lease is { IsRevoked: false, LastWrite.ConnectionId: var previousConnectionId })
        {
            Submit(new ResumeLeaseCommand(_leaseId, _passwordHash, TtlMs, previousConnectionId), OnAttached);
            return;
        }

        World.Checkers.LockCheckers!.LeaseChecker.OnReportedAsEnded(_leaseId);
        _watchChecker = CreateWatchChecker();

        // A client that authenticates after its handshake already has a random session ID.
        var randomId = LeaseRules.MinRandomId + (Random.NextUInt64() % LeaseRules.MinRandomId);
        Command grant = Random.NextBool(0.5)
            ? new GrantLeaseWithIdCommand(randomId, TtlMs, _passwordHash)
            : new CreateLeaseCommand(TtlMs, _passwordHash);
        Submit(grant, OnAttached);
    }

    private void OnAttached(CommandResult result, ulong connectionId)
    {
        _leaseId = (result.Payload as GrantedLease)?.LeaseId ?? _leaseId;
        _lastWrite = new ConnectionWrite(connectionId, Number: 0);
        Connection.Read(state =>
        {
            var position = state.Position;
            var missedEvents = Connection.ResumeWatches(_watchChecker.Watches, _seenPosition, state);
            return () =>
            {
                _watchChecker.OnResumed(missedEvents, position);
                OnReply(position);
                FinishRequest();
            };
        });
    }

    private void AbandonSession()
    {
        _leaseId = 0;
        Connection.Close();
    }

    private void CloseSession() => Submit(new DeleteLeaseCommand(_leaseId, _lastWrite.GetNext()), (_, position) =>
        {
            OnReply(position);
            Connection.Close();
        });

    private void SendWrites()
    {
        for (var remaining = Random.NextInRange(1, MaxPipelinedWrites); remaining > 0; remaining--)
        {
            var write = _lastWrite = _lastWrite.GetNext();
            var command = new UpdateTreeCommand(_workload.GenerateTransaction(), _identity, _leaseId, write);
            Submit(command, (result, position) =>
            {
                _treeChecker.CheckReply(write, result, position);
                OnReply(position);
                if (write == _lastWrite)
                {
                    FinishRequest();
                }
            });
        }
    }

    private void ReadAndWatch() =>
        Connection.Read(state =>
        {
            var position = state.Position;
            _treeChecker.CheckTree(state.Tree, position);
            var watch = _workload.GenerateWatch();
            if (watch.IsOneTime && state.Tree.Find(watch.Path) is null)
            {
                watch = new ClientWatch(watch.Path, WatchKinds.Data, AwaitsCreation: true);
            }

            Connection.AddWatch(watch);
            return () =>
            {
                OnReply(position);
                _watchChecker.OnWatchAdded(watch);
                FinishRequest();
            };
        });

    private void RemoveWatch()
    {
        var watch = _watchChecker.Watches[0];
        Connection.Read(state =>
        {
            var position = state.Position;
            Connection.RemoveWatch(watch);
            return () =>
            {
                OnReply(position);
                _watchChecker.OnWatchRemoved(watch);
                FinishRequest();
            };
        });
    }

    /// <summary>Submits a command, and closes the connection if the session has ended or moved.</summary>
    private void Submit(Command command, Action<CommandResult, ulong> onAccepted) =>
        Connection.Submit(command, (result, position) =>
        {
            World.Trace.WriteLine($"tree client {ClientNumber} {command}: {result.Status} at position {position}");
            if (result.Status is CommandStatus.LeaseNotFound or CommandStatus.StaleConnection)
            {
                Connection.Close();
            }
            else
            {
                onAccepted(result, position);
            }
        });

    private void OnEvent(WatchEvent watchEvent)
    {
        World.Trace.WriteLine($"tree client {ClientNumber} receives {watchEvent}");
        _watchChecker.OnEvent(watchEvent);
    }

    private void OnReply(ulong position)
    {
        if (position < _seenPosition)
        {
            throw new InvariantViolationException(
                nameof(TreeChecker),
                $"client {ClientNumber} received a reply at position {position} after one at {_seenPosition}"
            );
        }

        _watchChecker.OnReply(position);
        _seenPosition = position;
    }

    private void FinishRequest()
    {
        if (_isWaiting)
        {
            _isWaiting = false;
            ScheduleNextRequest();
        }
    }
}
