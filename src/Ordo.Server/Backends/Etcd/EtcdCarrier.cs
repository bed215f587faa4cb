using Grpc.Core;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Runtime;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// The way to etcd and back for one <see cref="EtcdLeader"/>: it stores batches, follows the log, and confirms reads.
/// </summary>
/// <remarks>docs/FORMATS.md says what stands below the prefix.</remarks>
internal sealed partial class EtcdCarrier : ICarrier
{
    private const int BatchesAtOnce = 16;
    private const string OverQuota =
        "etcd has used up its room (--quota-backend-bytes). Make some with 'etcdctl compact', 'defrag' and 'alarm disarm', and have it forget its history by itself: --auto-compaction-retention=5m.";

    internal static readonly TimeSpan TendEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BeatEvery = TimeSpan.FromMilliseconds(100);

    private readonly EtcdOptions _options;
    private readonly CarrierMember _member;
    private readonly LeaderGate _gate;
    private readonly EtcdConnection _etcd;
    private readonly EtcdKeys _keys;
    private readonly Enrollment _enrollment;
    private readonly Presence _presence;
    private readonly SnapshotExchange _snapshots;
    private readonly Trimming _trimming;
    private readonly CancellationTokenSource _stop = new(); // Nothing more is asked of etcd.
    private readonly SemaphoreSlim _reads = new(0);
    private readonly Timer _pump;
    private readonly Task _running;
    private readonly TaskCompletionSource _leads = new(TaskCreationOptions.RunContinuationsAsynchronously); // It belongs to this history.
    private volatile TaskCompletionSource _follows = new(TaskCreationOptions.RunContinuationsAsynchronously); // The member has the log.
    private string? _waitsFor; // Why it has not.
    private string? _noRoom;
    private string? _notStored;
    private string? _failure;
    private Task _chores = Task.CompletedTask;
    private Task _remembers = Task.CompletedTask;

    private EtcdCarrier(EtcdOptions options, bool bootstrap, CarrierMember member)
    {
        (_options, _member) = (options, member);
        _gate = new LeaderGate(new EtcdLeader(member.Greeting.From, member.Recovered), member.Post);
        _etcd = new EtcdConnection(options, member.Log, _stop.Token);
        _keys = new EtcdKeys(_etcd, options.Prefix);
        _enrollment = new Enrollment(_keys, member);
        _presence = new Presence(_etcd, _keys, member);
        _snapshots = new SnapshotExchange(_keys, _gate, member);
        _trimming = new Trimming(_keys, member);
        _pump = new Timer(_ => Pump());
        member.Post(new GreetedInput(member.Greeting with { From = Formation.Carrier, Level = int.MaxValue })); // etcd does not care what it orders.
        _running = Task.WhenAll(
            new[] { () => FollowAsync(bootstrap), ConfirmAsync, BeatAsync, TendAsync }.Select(work =>
                GuardAsync(Task.Run(work))
            )
        );
    }

    /// <summary>Gives what connects a member to etcd once it has read its directory.</summary>
    /// <param name="bootstrap">Whether it may begin a cluster where there is none.</param>
    public static Func<CarrierMember, ICarrier> To(EtcdOptions options, bool bootstrap) =>
        member => new EtcdCarrier(options, bootstrap, member);

    /// <inheritdoc/>
    public string Name => _etcd.Name;

    /// <inheritdoc/>
    public string? Refuses(MemberInput request) =>
        request switch
        {
            SubmitInput => _failure ?? _etcd.Silence ?? _waitsFor ?? _noRoom ?? _notStored,
            ReadInput { Local: false } => _failure ?? _etcd.Silence ?? _waitsFor,
            _ => null,
        };

    /// <inheritdoc/>
    public void Send(PeerMessage message)
    {
        _gate.Tell(leader => leader.Receive(message));
        switch (message)
        {
            case ForwardedCommands:
                Pump();
                break; // In this thread: no other one must wake up first.
            case ReadIndexRequest when _reads.CurrentCount == 0:
                _reads.Release();
                break;
            case MemberStatus status:
                _presence.Status = status;
                break;
        }
    }

    /// <inheritdoc/>
    public void Saved(LogIndex index) => _gate.Tell(leader => leader.Saved(index));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _gate.Close();
        await _running;
        await Task.WhenAll(_chores, _remembers);
        await _pump.DisposeAsync();
        _etcd.Dispose();
        _enrollment.Remember(_gate.Ask(leader => leader.Newest));
    }

    /// <summary>Sends the next batch, unless one is under way, or its commands gather for a moment.</summary>
    private void Pump()
    {
        var now = LeaderGate.Now;
        var (batch, heldUntil) = _gate.Ask(leader => (leader.TakeBatch(now), leader.HeldUntil));
        if (batch is var (name, value))
        {
            _ = GuardAsync(StoreAsync(name, value));
        }
        else if (heldUntil < Instant.Forever)
        {
            _pump.Change((int)(heldUntil - now).TotalMilliseconds + 1, Timeout.Infinite);
        }
    }

    /// <summary>Puts one batch until etcd has it.</summary>
    private async Task StoreAsync(string name, ReadOnlyMemory<byte> value)
    {
        while (true)
        {
            try
            {
                await _keys.StoreAsync(name, value);
                break;
            }
            catch (RpcException refusal)
            {
                Change(ref _notStored, Explain(refusal));
                await Task.Delay(TendEvery, _stop.Token);
            }
        }

        _notStored = null;
        _gate.Tell(leader => leader.Stored());
        Pump();
    }

    /// <summary>Asks for the batches that the member lacks: reads wait until it has those.</summary>
    private async Task ConfirmAsync()
    {
        await _leads.Task.WaitAsync(_stop.Token);
        while (true)
        {
            await _reads.WaitAsync(_stop.Token);
            if (_gate.Ask(leader => (leader.TakeReads(), leader.Lacking())) is ({ Count: > 0 } reads, var lacking))
            {
                var found = await _keys.ReadAsync(lacking, "floor");
                _gate.Tell(leader => leader.Confirm(found, reads));
            }
        }
    }

    /// <summary>As long as a majority of etcd answers, the member has a leader.</summary>
    private async Task BeatAsync()
    {
        await _leads.Task.WaitAsync(_stop.Token);
        while (true)
        {
            if (_etcd.Silence is null)
            {
                _gate.Tell(leader => leader.Beat());
            }

            await Task.Delay(BeatEvery, _stop.Token);
        }
    }

    /// <summary>Gives the member the log from where it stands: first what is there, then what comes.</summary>
    private async Task FollowAsync(bool bootstrap)
    {
        while (await _enrollment.TryEnterAsync(_gate.Ask(leader => leader.Revision), bootstrap) is { } reason)
        {
            Change(ref _waitsFor, reason);
            await Task.Delay(TendEvery, _stop.Token);
        }

        if (await _enrollment.FindLossAsync(_gate.Ask(leader => leader.Revision)) is { } loss)
        {
            _waitsFor = loss.Message;
            await SalvageAsync();
            throw loss;
        }

        _waitsFor = null;
        await _snapshots.BeginAsync();
        for (var goesOn = false; ; )
        {
            var reached =
                goesOn && _gate.Ask(leader => leader.Newest) is { } newest ? newest.Created : await CatchUpAsync();
            goesOn = reached is { } revision && await WatchAsync(revision + 1);
        }
    }

    /// <summary>
    /// Delivers what is put from a revision on. True when only the connection has ended, false when the history has.
    /// </summary>
    private async Task<bool> WatchAsync(long from)
    {
        await foreach (var news in _etcd.WatchAsync(_keys.LogFrom(from)))
        {
            if (news.Canceled || (news.Created && !await IsWholeAsync()))
            {
                await Task.Delay(BeatEvery, _stop.Token);
                return false;
            }

            await DeliverAsync(news.Events.Select(put => _keys.Stored(put.Kv)));
            _follows.TrySetResult();
        }

        return true;
    }

    /// <summary>
    /// Whether etcd still holds what the member has last seen there. It is asked behind the watch, which a restore
    /// ends.
    /// </summary>
    private async Task<bool> IsWholeAsync()
    {
        var (newest, awaited) = _gate.Ask(leader => (leader.Newest, leader.Awaited));
        var found = await _keys.ReadAsync(new[] { "lost", newest?.Name, awaited }.OfType<string>());
        _enrollment.EnsureNotLost(found);
        return (newest is null || found[newest.Name]?.Created == newest.Created)
            && (awaited is null || found[awaited] is not null);
    }

    /// <summary>
    /// Delivers the log from the member's newest batch on. Gives up to which revision; null when it is to be done
    /// again.
    /// </summary>
    private async Task<long?> CatchUpAsync()
    {
        var (have, awaited) = _gate.Ask(leader => (leader.Revision, leader.Awaited));
        var found = await _keys.ReadAsync("floor", "lost");
        _enrollment.EnsureNotLost(found);
        if (have < found.Floor)
        {
            _follows = _follows.Task.IsCompleted ? new(TaskCreationOptions.RunContinuationsAsynchronously) : _follows;
            Change(
                ref _waitsFor,
                "This member lacks what the log in etcd has let go: it waits for the state of another member, which must run."
            );
            _leads.TrySetResult(); // Only to a leader does the member say how much it has taken.
            await _snapshots.BorrowAsync(_stop.Token);
            _waitsFor = null;
            return null;
        }

        if (await ReadLogAsync(have, found.Revision) is not { } log)
        {
            return null;
        }

        if (
            !_gate.Ask(leader => leader.GoesOnWith(log.FirstOrDefault()))
            || (awaited is not null && !log.Exists(batch => batch.Name == awaited))
        )
        {
            throw await _enrollment.SetBackAsync();
        }

        _leads.TrySetResult();
        await DeliverAsync(log);
        return found.Revision;
    }

    /// <summary>
    /// Gives a member that was killed what a restored etcd has behind its snapshot: a new cluster begins with that.
    /// </summary>
    private async Task SalvageAsync()
    {
        var have = _gate.Ask(leader => leader.Revision);
        var found = await _keys.ReadAsync("floor");
        if (
            have >= found.Floor
            && await ReadLogAsync(have, found.Revision) is { } log
            && _gate.Ask(leader => leader.GoesOnWith(log.FirstOrDefault()))
        )
        {
            await DeliverAsync(log);
        }
    }

    /// <summary>
    /// The batches from a create revision on, in their order. Null when somebody has compacted between two pages.
    /// </summary>
    private async Task<List<StoredKey>?> ReadLogAsync(long from, long revision)
    {
        try
        {
            return await _keys
                .LogAsync(revision)
                .SelectMany(page => page)
                .Where(batch => batch.Created >= from)
                .OrderBy(batch => batch.Created)
                .ToListAsync();
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.OutOfRange)
        {
            return null;
        }
    }

    /// <summary>
    /// Delivers no faster than the member applies: in memory, commands take some twenty times their room in etcd.
    /// </summary>
    private async ValueTask DeliverAsync(IEnumerable<StoredKey> batches)
    {
        foreach (var some in batches.Chunk(BatchesAtOnce))
        {
            _gate.Tell(leader => leader.Deliver(some, LeaderGate.Now));
            while (_gate.Ask(leader => leader.IsFarAhead))
            {
                _stop.Token.ThrowIfCancellationRequested();
                await _gate.MemberAsync(leader => !leader.IsFarAhead);
            }
        }

        Pump(); // The next batch may have waited for these.
    }

    /// <summary>
    /// Looks each second after all besides the order: the other members, the age, the room in etcd, and the old log.
    /// </summary>
    private async Task TendAsync()
    {
        using var timer = new PeriodicTimer(TendEvery);
        do
        {
            await _follows.Task.WaitAsync(_stop.Token);
            await UnlessFullAsync(TendOnceAsync());
            if (
                _gate.Ask(leader => leader.Newest) is var newest
                && _enrollment.IsNews(newest)
                && _remembers.IsCompleted
            )
            {
                // In a thread of its own, for which nobody waits: commands need no disk of this member.
                _remembers = GuardAsync(
                    Task.Factory.StartNew(
                        () => _enrollment.Remember(newest),
                        _stop.Token,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    )
                );
            }
        } while (await timer.WaitForNextTickAsync(_stop.Token));
    }

    private async Task TendOnceAsync()
    {
        var (askedAt, hasTime) = (LeaderGate.Now, _chores.IsCompleted); // What is read next shows all that chores did before.
        var found = await _keys.ReadAsync(
            "age",
            "clock",
            "covered/",
            "floor",
            "lost",
            "members/",
            "status/",
            "wanted/"
        );
        _enrollment.EnsureNotLost(found);
        var clock = found["clock"] ?? throw await _enrollment.SetBackAsync();
        _gate.Tell(leader => leader.Age.Hear(clock.Number, askedAt, LeaderGate.Now));
        Pump();
        _presence.Hear(found);
        var room = await RoomAsync();
        if (await _presence.ShowAsync(found))
        {
            await (room < 0 ? Task.CompletedTask : AdvanceAsync(clock)); // Or the clock alone would fill etcd.
            _chores = hasTime
                ? GuardAsync(
                    UnlessFullAsync(Task.WhenAll(_snapshots.LendAsync(found, room), _trimming.TrimAsync(found)))
                )
                : _chores;
        }

        await _trimming.TellAsync(found, _gate.Ask(leader => leader.Covered));
    }

    /// <summary>Makes the cluster older.</summary>
    private async Task AdvanceAsync(StoredKey clock)
    {
        var now = LeaderGate.Now;
        if (
            _gate.Ask(leader => leader.Age.At(now)) is { } age
            && await _keys.WriteIfAsync(_keys.Unchanged(clock), _keys.Put(clock.Name, age))
        )
        {
            _gate.Tell(leader => leader.Age.Hear(age, now, now));
        }
    }

    /// <summary>How many bytes etcd may still take. Without any, commands are refused.</summary>
    private async Task<long> RoomAsync()
    {
        var status = await _etcd.StatusAsync();
        var room = _options.MostBytes - status.DbSizeInUse;
        Change(
            ref _noRoom,
            status.Errors.Any(alarm => alarm.Contains("NOSPACE", StringComparison.Ordinal)) ? OverQuota
                : room < 0
                    ? $"etcd holds more than the {_options.MostBytes >> 20} MiB up to which Ordo writes (etcd:maxBytes). Have etcd forget its history: --auto-compaction-retention=5m."
                : null
        );
        if (room < 0 && _gate.Ask(leader => leader.HasUnsaved))
        {
            _member.Post(new SnapshotDueInput()); // With a snapshot, what it covers can leave etcd.
        }

        return room;
    }

    private static async Task UnlessFullAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (RpcException failure) when (EtcdConnection.IsFull(failure))
        {
            // Callers are told why. This is done when there is room again.
        }
    }

    /// <summary>
    /// Stops the member when some work fails. What it has applied may be the last copy, and is saved first.
    /// </summary>
    private async Task GuardAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception) when (_stop.IsCancellationRequested)
        {
            // Asked to end.
        }
#pragma warning disable CA1031 // Whatever it is, it stops the member.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            var reason = failure is RpcException refusal ? new MemberInvariantException(Explain(refusal)) : failure;
            if (Interlocked.CompareExchange(ref _failure, reason.Message, null) is null)
            {
                await _stop.CancelAsync();
                await SaveAsync();
                _member.Fail(reason);
            }
        }
    }

    private async Task SaveAsync()
    {
        // A snapshot that is under way, or entries that the member has not taken yet, make another one necessary.
        while (_gate.Ask(leader => (leader.HasUnsaved, leader.Covered)) is (true, var covered))
        {
            _member.Post(new SnapshotDueInput());
            if (!await _gate.MemberAsync(leader => !leader.HasUnsaved || leader.Covered > covered))
            {
                return;
            }
        }
    }

    private string Explain(RpcException refusal) =>
        refusal.Status.Detail switch
        {
            var detail when detail.Contains("space exceeded", StringComparison.Ordinal) => OverQuota,
            var detail when detail.Contains("large", StringComparison.Ordinal) =>
                $"etcd refuses this member: {detail}. Let it take 1.5 MiB, as it does by default (--max-request-bytes).",
            var detail when refusal.StatusCode == StatusCode.Unimplemented =>
                $"What answers is no {Name}: {detail.TrimEnd('.')}. Name the ports that etcd has for clients (etcd:servers).",
            var detail =>
                $"etcd refuses this member: {detail}. If it asks for a user, name one that may read and write below '{_keys.Prefix}' (etcd:user).",
        };

    /// <summary>Keeps why requests are refused, and tells it once.</summary>
    private void Change(ref string? reason, string? next)
    {
        if (Interlocked.Exchange(ref reason, next) != next && next is not null)
        {
            LogRefuses(_member.Log, _member.Greeting.From.Value, next);
        }
    }

    [LoggerMessage(EventId = 62, Level = LogLevel.Warning, Message = "Member {Member}: {Reason}")]
    private static partial void LogRefuses(ILogger log, int member, string reason);
}
