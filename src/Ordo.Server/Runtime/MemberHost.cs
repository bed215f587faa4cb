using System.Diagnostics;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>
/// The shell around one <see cref="Member"/>: its inbox, its loop, its log's thread, and the connections to its peers.
/// </summary>
/// <remarks>Faces call it from any thread; everything that matters happens in the loop.</remarks>
internal sealed partial class MemberHost : IStateReader, IPeerHost, IAsyncDisposable
{
    private const int MaxOtherInputs = 32_768; // Beside commands and reads, which the member refuses first. Peers wait for room.
    private const int MaxInputsPerTurn = 4096; // So that no flush waits for a long turn.
    private static readonly TimeSpan KeepTimeout = TimeSpan.FromSeconds(20); // For the whole state, where the log is with somebody else.
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1.5); // For what is under way: several elections and flushes.
    private static readonly TimeSpan DiskTimeout = TimeSpan.FromSeconds(2); // For the disk, after that.

    private readonly MemberHostOptions _options;
    private readonly ILogger<MemberHost> _log;
    private readonly TimeProvider _time;
    private readonly TurnClock _clock;
    private readonly MemberDirectory _directory;
    private Formation _formation;
    private bool _isNew; // The directory belonged to no cluster when it was opened.
    private readonly Lock _formationLock = new();
    private readonly Lock _stopLock = new();
    private readonly PeerLinks _links;
    private readonly PeerRefusals _refusals;
    private readonly Channel<MemberInput> _inbox;
    private TaskCompletionSource _formed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HashSet<MemberId> _greeted = [];
    private readonly TaskCompletionSource _allGreeted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _shown = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _usersRecovered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _hasUsers = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _kept = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<string?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stop = new();
    private CancellationTokenSource _turns; // Ends with _stop, and before it when the directory is found to be of no use any more.
    private readonly PeerConnectionHandler _peers;
    private Task _running = Task.CompletedTask;
    private Task? _stopping;
    private volatile MemberView? _view;
    private volatile MemberNotes? _notes;
    private ulong _flushedRecord;
    private volatile string? _damage; // What was found when the directory was read, as a sentence.
    private volatile IReadOnlyList<AccessUser> _users = [];
    private volatile int _level; // The feature level of the cluster, as far as applied.
    private volatile bool _draining;
    private bool _isClosed;

    /// <summary>
    /// Opens a member's directory, in a cluster that gets older by any clock. Nothing runs before <see cref="Start"/>.
    /// </summary>
    internal MemberHost(
        MemberHostOptions options,
        ILoggerFactory loggers,
        IDisk disk,
        TimeProvider time,
        TimeProvider? clock = null
    )
    {
        _options = options;
        _log = loggers.CreateLogger<MemberHost>();
        _time = time;
        _clock = new TurnClock(clock);
        _turns = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        _refusals = new PeerRefusals(time);
        _inbox = Channel.CreateBounded<MemberInput>(
            new BoundedChannelOptions((2 * options.MaxPending) + MaxOtherInputs)
            {
                FullMode = BoundedChannelFullMode.Wait,
                SingleReader = true,
            }
        );
        Self = new MemberId(options.Self);
        List<MemberId> members = [.. options.Members.Select(member => new MemberId(member.Id))];
        _directory = MemberDirectory.Open(disk, options.DataDirectory, Self, options.SettingPrefix);
        _isNew = _directory.Identity.Roster is null;
        try
        {
            EnsureSameOrder();
            if (options.Carrier is not null)
            {
                members.Add(Formation.Carrier); // 255, which the list of members may not have then.
            }

            var identity = options.Carrier is not null
                ? Formation.Under(options.ClusterName, members, _directory.Identity)
                : _directory.Identity;
            identity = options.Carrier is null ? identity : identity with { Roster = WithAddresses(identity.Roster!) };
            _formation = new Formation(
                members,
                identity,
                options.Bootstrap,
                Guid.NewGuid(),
                options.Certificates is not null,
                options.ClusterName,
                listens: Configured.PeerEndPoint.Port != 0 // No cluster can list a member that has no peer port.
            );
            KeepIdentity();
        }
        catch
        {
            _directory.Dispose();
            throw;
        }

        Metrics = new MemberMetrics(options.Self);
        _links = new PeerLinks(Self, options.Members, (peer, places) => new PeerLink(peer, places, this, _log, _time));
        _peers = new PeerConnectionHandler(this, loggers.CreateLogger<PeerConnectionHandler>(), time);
    }

    /// <summary>Opens a member's directory for a host that shows one line when that fails.</summary>
    /// <exception cref="MemberStartException">The directory cannot be used, and why.</exception>
    public static MemberHost Open(MemberHostOptions options, ILoggerFactory loggers) => Open(options, () =>
        {
            var disk = PosixDisk.CreateDirectory(options.DataDirectory);
            OwnerOnly.RestrictDataFiles(options.DataDirectory);
            return new MemberHost(options, loggers, disk, TimeProvider.System);
        });

    /// <summary>The same over any disk, such as one in memory; its directory is only a name.</summary>
    /// <param name="clock">
    /// The clock by which keys and sessions end; null for the system's. Time-outs keep to the system's.
    /// </param>
    public static MemberHost Open(
        MemberHostOptions options,
        ILoggerFactory loggers,
        IDisk disk,
        TimeProvider? clock = null
    ) => Open(options, () => new MemberHost(options, loggers, disk, TimeProvider.System, clock));

    private static MemberHost Open(MemberHostOptions options, Func<MemberHost> open)
    {
        try
        {
            return open();
        }
        catch (Exception failure) when (failure is StorageException or MemberInvariantException)
        {
            throw new MemberStartException(failure.Message, failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new MemberStartException(
                $"The directory {options.DataDirectory} cannot be used: {failure.Message}",
                failure
            );
        }
    }

    /// <summary>A directory goes on with the order that it began with.</summary>
    private void EnsureSameOrder()
    {
        if (_directory.Identity.Roster is { } roster && roster.IsCarried != (_options.Carrier is not null))
        {
            throw new MemberInvariantException(
                _options.Carrier is null
                    ? $"The order of {_options.DataDirectory} comes from an etcd: start it with {_options.SettingPrefix}order etcd, or give an empty directory."
                    : $"{_options.DataDirectory} belongs to a cluster whose members order by themselves: leave {_options.SettingPrefix}order out, or give an empty directory."
            );
        }
    }

    public MemberMetrics Metrics { get; }

    /// <summary>Who may do what, as this member has applied it; empty when everybody may do everything.</summary>
    public IReadOnlyList<AccessUser> Users => _users;

    /// <summary>
    /// Completes when <see cref="Users"/> contains every change in this member's own log, or there is no log to read.
    /// </summary>
    public Task UsersRecovered => _formation.State == FormationState.Formed ? _usersRecovered.Task : Task.CompletedTask;

    /// <summary>Completes when this member has applied a user, or at once if no first admin is configured.</summary>
    public Task FirstAdminCreated => _options.HasFirstAdmin ? _hasUsers.Task : Task.CompletedTask;

    /// <summary>Whether the cluster may have users that this member has not applied yet.</summary>
    public bool MayHaveUsers =>
        _level >= FeatureLevel.Members
        || _options.Certificates is not null
        || _options.Carrier is not null
        || _formation.Identity.Roster is { Version: > 0 };

    /// <summary>Whether the directory belonged to no cluster when it was opened.</summary>
    public bool IsNew => _isNew;

    public FormationState FormationState => _formation.State;

    /// <summary>
    /// Completes when the member takes requests, or says why it takes none for now; never, if it ends before.
    /// </summary>
    public Task Running => _shown.Task;

    /// <summary>
    /// Completes when the member has stopped: with null when it was asked to, else with one line that says why.
    /// </summary>
    public Task<string?> Ended => _ended.Task;

    /// <summary>Why a peer is refused, in one sentence; null while none is.</summary>
    public string? LastRefusal => _refusals.Current;

    /// <summary>The longest election time-out: how long a passed barrier shows that the member is ready.</summary>
    public TimeSpan ElectionTimeout => _options.ElectionTimeoutMax;

    /// <summary>Its number.</summary>
    public int Id => Self.Value;

    private MemberId Self { get; }

    public Task ServePeerAsync(Microsoft.AspNetCore.Connections.ConnectionContext connection) =>
        _peers.OnConnectedAsync(connection);

    /// <summary>Starts dialing the peers and, once the cluster is formed, the member itself.</summary>
    public void Start()
    {
        lock (_formationLock)
        {
            LogInitialState();
            if (_formation.IsListening)
            {
                _ = ListenAsync();
            }

            _links.Follow(_formation.Identity.Roster);
        }

        _running = Task.Run(RunAsync);
    }

    /// <summary>
    /// Has a command ordered, and waits until this member's state has applied it or the deadline passes.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// The command or the session breaks a rule; the face was to see that first.
    /// </exception>
    public Task<CommandOutcome> SubmitAsync(
        Principal principal,
        Command command,
        SessionPlace? session,
        TimeSpan deadline
    )
    {
        var caller = new CommandTask();
        return
            TrySubmit(caller, principal, command, session, deadline, Activity.Current?.Context ?? default) is { } error
            ? Task.FromException<CommandOutcome>(new ArgumentException(error, nameof(command)))
            : caller.Task;
    }

    /// <summary>
    /// The same for callers who answer many at once. Gives one line, and does nothing, when a rule is broken.
    /// </summary>
    /// <remarks>
    /// Else the caller hears of the outcome once: in this call, or later from the loop, which it must not hold up.
    /// </remarks>
    /// <param name="trace">The trace that it belongs to; by default none.</param>
    public string? TrySubmit(
        ICommandCaller caller,
        Principal principal,
        Command command,
        SessionPlace? session,
        TimeSpan deadline,
        ActivityContext trace = default
    )
    {
        if ((command.Check() ?? session?.Check()) is { } error)
        {
            return error;
        }

        var now = TurnClock.Now;
        caller = Metrics.IsTimed ? new TimedCommand(caller, TimedCommand.OperationOf(command), now, Metrics) : caller;
        if (trace.TraceFlags.HasFlag(ActivityTraceFlags.Recorded) && MemberTraces.Source.HasListeners())
        {
            caller = new TracedCommand(caller, TimedCommand.OperationOf(command), trace, Id, Metrics.Traces);
        }

        if (Offer(new SubmitInput(caller, command, session, now + deadline, principal)) is { } refusal)
        {
            caller.Failed(refusal);
        }

        return null;
    }

    /// <inheritdoc/>
    public Task<ReadOutcome<T>> ReadAsync<T>(Func<OrdoState, T> read, bool local, TimeSpan deadline)
    {
        var task = new ReadTask<T>(read);
        var now = TurnClock.Now;
        IReadCaller caller = !local && Metrics.IsTimed ? new TimedRead(task, now, Metrics) : task;
        if (Offer(new ReadInput(caller, local, now + deadline)) is { } refusal)
        {
            caller.Failed(refusal);
        }

        return task.Task;
    }

    /// <inheritdoc/>
    public async Task<ReadOutcome<T>> ReadWhenAsync<T>(
        string name,
        Func<OrdoState, T?> read,
        bool local,
        TimeSpan deadline,
        CancellationToken cancellation
    )
        where T : class
    {
        var caller = new WaitingTask<T>(name, read, _waiting);
        if (Offer(new ReadInput(caller, local, TurnClock.Now + deadline)) is { } refusal)
        {
            caller.Failed(refusal);
        }

        await using var registration = cancellation.UnsafeRegister(
            static (caller, token) => ((WaitingTask<T>)caller!).TrySetCanceled(token),
            caller
        );
        return await caller.Task;
    }

    /// <summary>What the member shows of itself now; null while it does not run.</summary>
    public async Task<MemberView?> ViewAsync()
    {
        if (_view is null || _stop.IsCancellationRequested)
        {
            return null;
        }

        var view = new TaskCompletionSource<MemberView?>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!_inbox.Writer.TryWrite(new ViewInput(view)))
        {
            return _view; // Too busy to look: what it last showed.
        }

        await Task.WhenAny(view.Task, _ended.Task);
        return view.Task.IsCompleted ? await view.Task : null;
    }

    /// <summary>The id of the cluster that it belongs to; empty before one is formed.</summary>
    public Guid ClusterId => _formation.Identity.Roster?.Cluster ?? Guid.Empty;

    public async Task<ClusterView> ClusterAsync() =>
        ClusterView.Of(
            _formation.Identity.Roster,
            _options.Members,
            _links.GreetingOf,
            await ViewAsync(),
            silent: TurnClock.Now + (-3 * _options.ElectionTimeoutMax)
        );

    /// <summary>
    /// Hands over leadership, lets what is under way be written, and ends. A second call waits for the first.
    /// </summary>
    public Task StopAsync()
    {
        lock (_stopLock)
        {
            return _stopping ??= Task.Run(StopOnceAsync);
        }
    }

    private async Task StopOnceAsync()
    {
        _draining = true;
        PostQuietly(new TransferInput());
        if (_view is not null)
        {
            await Task.WhenAny(_drained.Task, _ended.Task, Task.Delay(DrainTimeout));
            if (_options.Carrier is not null)
            {
                PostQuietly(new SnapshotDueInput());
                await Task.WhenAny(_kept.Task, _ended.Task, Task.Delay(KeepTimeout));
            }
        }

        await _stop.CancelAsync();
        await Task.WhenAny(_running, Task.Delay(DiskTimeout)); // A disk that hangs keeps its thread, and the lock of the directory, until it answers or the process ends.
        _ended.TrySetResult(null);
        lock (_formationLock)
        {
            _isClosed = true; // Nothing is written or dialed any more for what others say.
        }

        await _links.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        var released = _running.ContinueWith(
            _ => Release(),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        if (_running.IsCompleted)
        {
            await released;
        }
    }

    private void Release()
    {
        _directory.Dispose();
        Metrics.Dispose();
        _turns.Dispose();
        _stop.Dispose();
    }

    Hello IPeerHost.HelloTo(MemberId peer)
    {
        lock (_formationLock)
        {
            UpdateStatus();
            return _formation.HelloTo(peer, _notes?.Of(peer)) with
            {
                Peers = MemberAddress.Of(Configured.PeerEndPoint),
                Api = Configured.ApiAddress,
                IsSecure = _options.Certificates is not null,
                Program = ProductVersion.Text,
            };
        }
    }

    private ConfiguredMember Configured => _options.Members.First(member => member.Id == _options.Self);

    MemberCertificates? IPeerHost.Certificates => _options.Certificates?.Invoke();

    bool IPeerHost.RequiresTls =>
        _formation.Identity.Roster is { } roster ? roster.IsSecure : _options.Certificates is not null; // Nobody forms a cluster with strangers.

    bool IPeerHost.IsFormed => _formation.State == FormationState.Formed;

    string? IPeerHost.Take(Hello hello)
    {
        Refusal? refusal;
        lock (_formationLock)
        {
            if (_isClosed)
            {
                return Member.Stopping;
            }

            var (state, roster) = (_formation.State, _formation.Identity.Roster);
            _formation.FlushedRecord = Volatile.Read(ref _flushedRecord);
            UpdateStatus();
            refusal = _formation.Take(hello);
            refusal =
                hello.Level < _level
                    ? new Refusal(
                        $"Member {hello.From} runs a version that knows less than this cluster uses. Update it."
                    )
                    : refusal;
            try
            {
                KeepIdentity();
            }
            catch (DiskFullException) when (state == FormationState.Formed && _formation.State == state)
            {
                // Only the roster is newer, which the order tells again after a restart. It is written with the next
                // change.
            }
            catch (IOException failure)
            {
                Fail(failure); // What is not durable is told to nobody.
                return failure.Message;
            }

            if (_formation.State != state)
            {
                FormationChanged();
            }

            var hasMoved = refusal is null && _links.Told(hello);
            if (hasMoved || _formation.Identity.Roster != roster)
            {
                RosterChanged();
            }

            Greeted(hello.From, refusal);
        }

        if (refusal is null or { IsForLeader: true })
        {
            PostQuietly(new GreetedInput(hello));
        }

        if (hello.IsOldCopy)
        {
            PostQuietly(new OldCopyInput(hello.From));
        }

        if (_refusals.Note(hello.From, refusal))
        {
            LogRefused(hello.From.Value, refusal!.Reason, Self.Value, _options.DataDirectory);
        }

        return refusal?.Reason;
    }

    void IPeerHost.LinkUp(MemberId peer) => PostQuietly(new LinkUpInput(peer));

    void IPeerHost.LinkDown(MemberId peer) => PostQuietly(new LinkDownInput(peer));

    ValueTask IPeerHost.TakeAsync(MemberId from, PeerMessage message) =>
        _inbox.Writer.WriteAsync(new PeerInput(from, message), _stop.Token);

    private void KeepIdentity()
    {
        if (!ReferenceEquals(_formation.Identity, _directory.Identity))
        {
            _directory.Keep(_formation.Identity);
        }

        if (_formation.State != FormationState.Forming)
        {
            _decided.TrySetResult();
        }

        if (
            _formation.State != FormationState.Formed
            || !_formed.TrySetResult()
            || !_isNew
            || _options.Carrier is not null
        )
        {
            return;
        }

        if (_formation.Identity.Roster is { Version: > 0, Cluster: var cluster })
        {
            LogJoined(Self.Value, cluster);
        }
        else
        {
            var asked = _options.SettingPrefix == "--"; // With --bootstrap somebody has asked for a new cluster; inside a program it just begins.
            LogBegun(asked ? LogLevel.Information : LogLevel.Warning, _options.DataDirectory, _options.SettingPrefix);
        }
    }

    /// <summary>Once every peer has greeted, nobody remembers anything of this directory that is not in it.</summary>
    private void Greeted(MemberId peer, Refusal? refusal)
    {
        if (refusal is null && _greeted.Add(peer) && _greeted.Count == _links.Count)
        {
            _allGreeted.TrySetResult();
        }
    }

    private void FormationChanged()
    {
        switch (_formation.State)
        {
            case FormationState.Emptied:
                LogEmptied(_options.DataDirectory, _formation.FoundCluster, Self.Value);
                break;
            case FormationState.NotFormed when _options.Bootstrap:
                LogBootstrapSkipped(_formation.FoundCluster, _options.SettingPrefix);
                break;
            case FormationState.Duplicate:
                StopDuplicate();
                break;
            case FormationState.Removed:
                LogRemoved(_options.DataDirectory);
                _turns.Cancel();
                break;
            case FormationState.Replaced:
                _turns.Cancel();
                _formed.TrySetResult(); // An older copy never came that far.
                PostQuietly(new WakeInput());
                break;
            case FormationState.OldCopy:
                LogOldCopy(_options.DataDirectory);
                _turns.Cancel();
                break;
        }
    }

    // A duplicate rejects requests at once, although its event loop stops only after the discovery has been saved.
    private Failure? NotRunning() =>
        _view is not null
        && !_draining
        && !_turns.IsCancellationRequested
        && _formation.State != FormationState.Duplicate
            ? null
            : new Failure(FailureKind.NotDone, ReasonNotRunning());

    /// <summary>Gives a request to the loop, or says why not.</summary>
    private Failure? Offer(MemberInput request) =>
        NotRunning()
        ?? (
            _carrier?.Refuses(request) is { } reason ? new Failure(FailureKind.NotDone, reason)
            : _inbox.Writer.TryWrite(request) ? null
            : (Failure?)NotTaken()
        );

    /// <summary>The member has stopped meanwhile, or its inbox is full.</summary>
    private Failure NotTaken()
    {
        if (NotRunning() is { } stopped)
        {
            return stopped;
        }

        Metrics.Busy();
        return new Failure(FailureKind.NotDone, "Busy: the inbox of this member is full. Retry after a moment.");
    }

    /// <summary>The loop has ended by itself, which is told in a moment.</summary>
    private bool HasFailed =>
        _turns.IsCancellationRequested
        && _formation.State
            is not (
                FormationState.OldCopy
                or FormationState.Removed
                or FormationState.Replaced
                or FormationState.Duplicate
            );

    /// <summary>Why the member takes no requests, in one sentence or two.</summary>
    public string ReasonNotRunning() =>
        (_formation.State, _draining || _ended.Task.IsCompleted || _stop.IsCancellationRequested || HasFailed) switch
        {
            (_, true) => "This member is stopping. Send the request to another member.",
            (FormationState.Formed, _) => "This member is starting. Retry after a moment.",
            (FormationState.Damaged or FormationState.Replaced, _) =>
                $"{_damage} This member takes no part until the others, a majority of them, go on without its directory. Then it begins with an empty one.".TrimStart(),
            (FormationState.Forming, _) => DescribeBootstrap(),
            (FormationState.Duplicate, _) => DescribeDuplicate(),
            (FormationState.NotFormed, _) when _formation.FoundCluster != Guid.Empty =>
                $"This member is no member of cluster {_formation.FoundCluster} yet. Have it join: ordo cluster add {MemberAddress.Of(Configured.PeerEndPoint)}",
            (FormationState.Removed, _) =>
                "This member was removed from the cluster, or another directory has its place. To have it join again, start it with an empty directory"
                    + $" and {_options.SettingPrefix}bootstrap off.",
            (FormationState.NotFormed, _) =>
                $"No cluster is formed in this directory. Start every member once with {_options.SettingPrefix}bootstrap.",
            (FormationState.OldCopy, _) =>
                "The directory of this member is an older copy of the one it had, which had acknowledged more: it does not vote. Give it back its newest directory.",
            _ =>
                $"The directory of this member is empty, but cluster {_formation.FoundCluster} knows another one: it does not vote. Put its directory back, or, if that is lost: ordo cluster replace {Self}",
        };

    private void PostQuietly(MemberInput input)
    {
        if (!_inbox.Writer.TryWrite(input))
        {
            _ = _inbox.Writer.WriteAsync(input, _stop.Token).AsTask(); // Full for a moment: it waits for its place.
        }
    }
}
