using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

// The loop: the only place that turns the member, and the effects it carries out. Behind it stands what the host logs.
internal sealed partial class MemberHost
{
    private static readonly TimeSpan RoomInterval = TimeSpan.FromMilliseconds(250);

    private readonly List<MemberInput> _inputs = new(MaxInputsPerTurn);
    private readonly QuotaWatch[] _quotaWatches = [.. Enum.GetValues<Resource>().Select(each => new QuotaWatch(each))];
    private readonly WaitingReads _waiting = new();
    private Instant _armed = Instant.Forever;
    private Instant _soundAt = Instant.Forever;
    private ICarrier? _carrier;
    private (LogIndex Saved, LogIndex? Needed) _snapshot; // What the newest one covers, and must before the member stops.
    private LogIndex _lastUserChange; // The last entry in the recovered log that changes a user, or 0.
    private bool _inTurn;
    private bool _heard; // Another member has told how far it is.

    private sealed record WakeInput : MemberInput;

    private async Task RunAsync()
    {
        try
        {
            while (true)
            {
                await _formed.Task.WaitAsync(_stop.Token);
                if (_formation.State == FormationState.Formed)
                {
                    await ServeAsync();
                }

                await RefuseUntilReplacedAsync();
                BeginAnew();
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // Asked to stop.
        }
#pragma warning disable CA1031 // Whatever broke the loop stops the member, with all that is known of it.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            Fail(failure);
        }
        finally
        {
            await _stop.CancelAsync();
            _inbox.Writer.TryComplete();
            RefuseWaiting();
        }
    }

    /// <summary>Runs the member until it is stopped, or its directory is found to be of no use.</summary>
    private async Task ServeAsync()
    {
        using var storage = OpenStorage();
        if (storage is null)
        {
            return;
        }

        await OpenedAsync(storage.Recovered);
        using var log = new StorageThread(storage, Metrics, $"ordo-log-{Self}", PostQuietly, Fail);
        var member = new Member(MemberOptions(), storage.Recovered, (ulong)Random.Shared.NextInt64(), _clock.Read());
        var snapshots = new SnapshotWork(storage, log.ReleaseUpTo, Metrics, PostQuietly, Fail, _log, _turns.Token);
        await using var timer = new Timer(_ => PostQuietly(new WakeInput()));
        _lastUserChange = LastUserChangeIn(storage.Recovered.Order.Entries.Span);
        _snapshot.Saved = storage.Recovered.Order.SnapshotIndex;
        await using var carrier = _options.Carrier?.Invoke(
            new CarrierMember(
                ((IPeerHost)this).HelloTo(Formation.Carrier),
                storage.Recovered,
                storage.ReadSnapshot,
                _directory.Disk,
                PostQuietly,
                Fail,
                CheckPeersAsync,
                _log
            )
        );
        _carrier = carrier;
        try
        {
            await LoopAsync(member, log, snapshots, timer);
        }
        catch (OperationCanceledException) when (_turns.IsCancellationRequested)
        {
            // Whatever it was waiting for, it takes no more turns.
        }
        finally
        {
            await _turns.CancelAsync();
            Metrics.Stands(null);
            member.Abandon(midTurn: _inTurn).Answer(member.State);
            _waiting.End(new Failure(FailureKind.NotDone, Member.Stopping));
            _inputs.RemoveRange(0, _inTurn ? member.InputsTaken : 0); // Those who sent them have just been told.
            RefuseWaiting();
            await snapshots.Idle; // Nothing touches the directory any more when its lock goes.
        }
    }

    /// <summary>Runs before any response of a step, so the front ends never see users older than a response.</summary>
    private void PublishUsers(Member member)
    {
        _users = member.State.Access.Users;
        if (_users.Count > 0)
        {
            _hasUsers.TrySetResult();
        }

        // The log can have become shorter, if a leader has replaced the entry.
        if (member.AppliedIndex >= LogIndex.Min(_lastUserChange, member.Order.LastIndex))
        {
            _usersRecovered.TrySetResult();
        }
    }

    private static LogIndex LastUserChangeIn(ReadOnlySpan<Entry> entries)
    {
        for (var i = entries.Length - 1; i >= 0; i--)
        {
            if (entries[i].Kind == EntryKind.Command && CommandCodec.ChangesUsers(entries[i].Command.Span))
            {
                return entries[i].Index;
            }
        }

        return default;
    }

    /// <summary>
    /// Reads the directory. Null when it is damaged, and the others can go on without it (Alagappan et al., FAST 2018).
    /// </summary>
    /// <remarks>
    /// Only what was written by this member and is no longer so counts as damage; everything else people can put right.
    /// </remarks>
    private MemberStorage? OpenStorage()
    {
        try
        {
            return _directory.OpenStorage(new WalOptions { SegmentBytes = _options.SegmentBytes });
        }
        catch (DamagedException damage) when (_options.Carrier is null)
        {
            lock (_formationLock)
            {
                if (!_formation.TryAskForAnother())
                {
                    throw;
                }
            }

            _damage = damage.Finding;
            LogDamaged(_options.DataDirectory, damage.Finding);
            return null;
        }
    }

    /// <summary>
    /// Makes the new start durable, greets the peers, and waits for all of them, a short election at most.
    /// </summary>
    private async Task OpenedAsync(Recovered recovered)
    {
        while (!TryKeepStart(recovered) && !_turns.IsCancellationRequested)
        {
            await Task.Delay(RoomInterval, _turns.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // Nothing tells when the disk has room again.
        }

        if (_links.Count > 0)
        {
            // Whoever knows that the directory is an older copy says so before this member has said anything.
            await Task.WhenAny(_allGreeted.Task, Task.Delay(_options.ElectionTimeoutMin, _turns.Token));
        }
    }

    /// <summary>
    /// Greetings write the same file: each change of it is made under the lock. False when the disk is full.
    /// </summary>
    private bool TryKeepStart(Recovered recovered)
    {
        lock (_formationLock)
        {
            UpdateStatus();
            var identity = _formation.IdentityFor(recovered.Start);
            try
            {
                _directory.Keep(identity);
            }
            catch (DiskFullException)
            {
                return false;
            }

            _formation.Opened(identity);
            Volatile.Write(ref _flushedRecord, recovered.Start.Record);
            _notes = recovered.Notes;
            return true;
        }
    }

    /// <summary>
    /// The process stays, and says why it takes no part (PROMISES 9), as long as nobody awaits another directory.
    /// </summary>
    private async Task RefuseUntilReplacedAsync()
    {
        _view = null;
        _shown.TrySetResult();
        _usersRecovered.TrySetResult();
        do
        {
            RefuseWaiting();
        } while (_formation.State != FormationState.Replaced && await _inbox.Reader.WaitToReadAsync(_stop.Token));
    }

    /// <summary>Nothing that this directory promised counts any more: another one takes its place.</summary>
    private void BeginAnew()
    {
        lock (_formationLock)
        {
            _stop.Token.ThrowIfCancellationRequested();
            LogSetAside(_options.DataDirectory, _directory.BeginAnew());
            _formation = new Formation(
                [.. _options.Members.Select(member => new MemberId(member.Id))],
                _directory.Identity,
                bootstrap: false,
                Guid.NewGuid(),
                _options.Certificates is not null
            );
            (_isNew, _damage, _notes, _armed, _soundAt) = (true, null, null, Instant.Forever, Instant.Forever);
            Volatile.Write(ref _flushedRecord, 0);
            _formed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _peers.CloseAllBut([], isSecure: false); // What comes from there was meant for the member that it was,
            _links.DialAnew(); // and what it says now must not pass for a word of that one.
            _turns.Dispose();
            _turns = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        }
    }

    private async Task LoopAsync(Member member, StorageThread log, SnapshotWork snapshots, Timer timer)
    {
        while (!_turns.IsCancellationRequested)
        {
            var time = _clock.Read();
            var now = time.Now;
            _inTurn = true;
            Metrics.Traces.TurnAt = now;
            var effects = member.Turn(time, CollectionsMarshal.AsSpan(_inputs));
            _notes = member.Notes;
            Volatile.Write(ref _flushedRecord, member.FlushedRecord);
            Metrics.Turned(_inputs.Count);
            Send(effects, log);
            member.EndTurn();
            _level = member.State.Level.Now;
            PublishUsers(member);
            Tell(member);
            effects.Answer(member.State);
            _waiting.Run(member.State);
            EndWaitsIf(member.IsCutOff, now);
            snapshots.Take(effects);
            if (effects.Roster is { } roster)
            {
                _ = Task.Run(() => Follow(roster));
            }

            _inTurn = false;
            _inputs.Clear();
            Show(member);
            WarnOfFullQuotas(member);

            if (_draining && member.IsIdle)
            {
                _drained.TrySetResult();
            }

            if (_snapshot.Saved >= _snapshot.Needed)
            {
                _kept.TrySetResult();
            }

            Arm(timer, effects.NextTurn, now);
            if (effects.NextTurn > now)
            {
                await _inbox.Reader.WaitToReadAsync(_turns.Token);
            }

            while (_inputs.Count < MaxInputsPerTurn && _inbox.Reader.TryRead(out var input))
            {
                TakeIn(member, input);
            }
        }
    }

    /// <summary>
    /// Who waits for news at a member that has been cut off for a while would hear of none: other members have them.
    /// </summary>
    private void EndWaitsIf(bool isCutOff, Instant now)
    {
        _soundAt = isCutOff ? Instant.Min(_soundAt, now) : now;
        if (now - _soundAt > 2 * _options.ElectionTimeoutMax)
        {
            _waiting.End(
                new Failure(
                    FailureKind.NotDone,
                    "This member finds no leader, or its disk takes nothing, and so it hears of nothing new. Read on at another member."
                )
            );
        }
    }

    private void TakeIn(Member member, MemberInput input)
    {
        switch (input)
        {
            case WakeInput:
                _armed = Instant.Forever;
                break;
            case ViewInput view:
                view.View.TrySetResult(member.View());
                break;
            case SubmitInput { Caller: TracedCommand traced }:
                traced.Taken();
                _inputs.Add(input);
                break;
            case SnapshotSavedInput { Saved: true } saved:
                _carrier?.Saved(saved.Index);
                _snapshot.Saved = saved.Index;
                _inputs.Add(input);
                break;
            case SnapshotDueInput when _draining:
                _snapshot.Needed = member.AppliedIndex;
                _inputs.Add(input);
                break;
            case GreetedInput greeted when _carrier is not null:
                _links.Told(greeted.Hello);
                _inputs.Add(input);
                break;
            case PeerInput { Message: MemberStatus }:
                _heard = true;
                _inputs.Add(input);
                break;
            default:
                _inputs.Add(input);
                break;
        }
    }

    private void Send(MemberEffects effects, StorageThread log)
    {
        if (_carrier is not null)
        {
            SendTo(_carrier, effects);
            return;
        }

        if (effects.Persist is { } record)
        {
            log.Write(record);
        }

        _links.Send(effects.Messages);
    }

    /// <summary>
    /// The carrier has the log, and keeps it better than one member can: there is nothing to wait for.
    /// </summary>
    private void SendTo(ICarrier carrier, MemberEffects effects)
    {
        if (effects.Persist is { } record)
        {
            PostQuietly(new PersistedInput(record.Batch.Mark, _flushedRecord, HasRoom: true));
        }

        foreach (var (to, message) in effects.Messages)
        {
            if (to == Formation.Carrier)
            {
                carrier.Send(message);
            }
        }
    }

    /// <summary>Leaves the figures of this turn for whoever looks: what somebody is answered next is in them.</summary>
    private void Tell(Member member)
    {
        Metrics.Stands(member.Figures);
        Metrics.AnsweringAt = TurnClock.Now;
        if (_heard)
        {
            Metrics.Heard([
                .. member.View().Others.Select(other => (other.Key.Value, other.Value.Status.Applied.Value)),
            ]);
            _heard = false;
        }
    }

    private void Show(Member member)
    {
        var order = member.Order;
        var before = _view;
        if (
            before is not null
            && before.Role == member.Role
            && before.Leader == order.Leader
            && before.Term == order.Term
        )
        {
            return;
        }

        _view = member.View();
        _shown.TrySetResult();
        if (_carrier is not null)
        {
            LogCarried(
                Self.Value,
                _carrier.Name,
                !order.Leader.IsNone ? "orders"
                    : before is null ? "is asked"
                    : "does not answer"
            );
        }
        else if (order.Leader.IsNone && before is { Leader.IsNone: false })
        {
            LogLeaderLost(Self.Value, before.Leader.Value, order.Term.Value);
        }
        else if (order.Leader.IsNone)
        {
            LogSearching(Self.Value, member.Role, order.Term.Value);
        }
        else
        {
            LogRole(Self.Value, member.Role, order.Term.Value, order.Leader.Value);
        }
    }

    private void Arm(Timer timer, Instant next, Instant now)
    {
        if (next < _armed && next > now)
        {
            _armed = next;
            timer.Change(
                TimeSpan.FromMilliseconds(Math.Ceiling((next - now).TotalMilliseconds)),
                Timeout.InfiniteTimeSpan
            ); // It knows whole ones only.
        }
    }

    /// <summary>Answers what came and was not turned: nothing of it has happened.</summary>
    private void RefuseWaiting()
    {
        while (_inbox.Reader.TryRead(out var input))
        {
            _inputs.Add(input);
        }

        _inputs.ForEach(input => Refuse(input, new Failure(FailureKind.NotDone, ReasonNotRunning())));
        _inputs.Clear();
    }

    private static void Refuse(MemberInput input, Failure refusal)
    {
        switch (input)
        {
            case SubmitInput submit:
                submit.Caller.Failed(refusal);
                break;
            case ReadInput read:
                read.Caller.Failed(refusal);
                break;
            case ChangeInput change:
                change.Caller.Failed(refusal);
                break;
            case ViewInput view:
                view.View.TrySetResult(null);
                break;
        }
    }

    /// <summary>Failures whose message says everything; of others the stack is needed.</summary>
    private static bool IsKnown(Exception failure) =>
        failure
            is OrderInvariantException
                or MemberInvariantException
                or StorageException
                or StateCorruptException
                or MalformedCommandException
                or IOException;

    private void Fail(Exception failure)
    {
        var reason = failure switch
        {
            OutOfMemoryException =>
                "The member ran out of memory. Give it at least as much as the members had when the state was "
                    + "written. See 'Memory and quotas' in docs/OPERATIONS.md.",
            _ when IsKnown(failure) => failure.Message,
            _ => failure.ToString(),
        };
        _ended.TrySetResult(reason);
        _stop.Cancel();
    }

    private MemberOptions MemberOptions() =>
        new()
        {
            SnapshotEveryBytes = _options.SnapshotEveryBytes,
            MaxPendingCommands = _options.MaxPending,
            MaxPendingReads = _options.MaxPending,
            MaxPendingBytes = Math.Min(_options.MaxRequestBytes, Replication.MemberOptions.DefaultMaxPendingBytes),
            Capacity = Quotas.ForMemory(_options.EffectiveMemoryBytes, _options.TopicRoom),
            IsSecure = _options.Certificates is not null,
            Roster = WithAddresses(_formation.Identity.Roster!),
            Raft = new RaftOptions
            {
                Self = _formation.Identity.Id,
                Voters = _formation.Identity.Roster!.Membership.Voters,
                ElectionTimeoutMin = _options.ElectionTimeoutMin,
                ElectionTimeoutMax = _options.ElectionTimeoutMax,
                HeartbeatInterval = _options.Heartbeat,
            },
        };

    /// <summary>
    /// A roster of before the first change says nothing of addresses, and the one after it is made of what this gives.
    /// </summary>
    private Roster WithAddresses(Roster roster) =>
        roster with
        {
            Seats =
            [
                .. roster.Seats.Select(seat =>
                    seat.Peers.Length == 0
                    && _options.Members.FirstOrDefault(member => member.Id == seat.Id.Value) is { } member
                        ? seat with
                        {
                            Peers = MemberAddress.Of(member.PeerEndPoint),
                            Api = member.ApiAddress,
                        }
                        : seat
                ),
            ],
        };

    [LoggerMessage(
        EventId = 10,
        Level = LogLevel.Error,
        Message = "{Directory} is empty, but cluster {Cluster} knows another directory of this member. It neither votes nor acknowledges. Put the directory back and start again; if it is lost, run 'ordo cluster replace {Member}'."
    )]
    private partial void LogEmptied(string directory, Guid cluster, int member);

    [LoggerMessage(
        EventId = 25,
        Level = LogLevel.Error,
        Message = "{Directory}: {Finding} This member takes no part until a majority of the others goes on without this directory, which is as it was. If there is none, people must decide (docs/OPERATIONS.md)."
    )]
    private partial void LogDamaged(string directory, string finding);

    [LoggerMessage(
        EventId = 26,
        Level = LogLevel.Warning,
        Message = "The cluster goes on without what {Directory} held. It is in the folder {Folder} there, which nobody needs any more, and the member begins anew."
    )]
    private partial void LogSetAside(string directory, string folder);

    [LoggerMessage(
        EventId = 23,
        Level = LogLevel.Information,
        Message = "Member {Member} has joined cluster {Cluster}, and catches up."
    )]
    private partial void LogJoined(int member, Guid cluster);

    [LoggerMessage(
        EventId = 22,
        Level = LogLevel.Error,
        Message = "This member was removed from its cluster, or another directory has taken the place of {Directory}. It takes no part any more. To have it join again, start it with an empty directory."
    )]
    private partial void LogRemoved(string directory);

    [LoggerMessage(
        EventId = 19,
        Level = LogLevel.Error,
        Message = "{Directory} is an older copy of this member's directory: others remember what it has acknowledged since. It neither votes nor acknowledges. Put the newest directory back and start again (docs/OPERATIONS.md)."
    )]
    private partial void LogOldCopy(string directory);

    [LoggerMessage(EventId = 28, Level = LogLevel.Information, Message = "Member {Member}: {Carrier} {Does}.")]
    private partial void LogCarried(int member, string carrier, string does);

    [LoggerMessage(
        EventId = 11,
        Level = LogLevel.Information,
        Message = "Member {Member}: {Role} in term {Term}, the leader is {Leader}."
    )]
    private partial void LogRole(int member, OrderRole role, long term, int leader);

    [LoggerMessage(
        EventId = 13,
        Level = LogLevel.Information,
        Message = "Member {Member}: no leader any more (it was {Leader}) in term {Term}."
    )]
    private partial void LogLeaderLost(int member, int leader, long term);

    [LoggerMessage(
        EventId = 14,
        Level = LogLevel.Warning,
        Message = "{Directory} is new: this member waits until its cluster lets it join ('ordo cluster add' or 'replace'). To form a new cluster instead, start every member once with {SettingPrefix}bootstrap. If it had a directory, give it that one."
    )]
    private partial void LogNotFormed(string directory, string settingPrefix);

    [LoggerMessage(
        EventId = 17,
        Message = "{Directory} was empty: counting begins anew there, each sequence at its start. If that is not meant, stop, and give {SettingPrefix}data the directory that was used before."
    )]
    private partial void LogBegun(LogLevel level, string directory, string settingPrefix);

    [LoggerMessage(
        EventId = 15,
        Level = LogLevel.Warning,
        Message = "Refused member {Peer}: {Reason} The directory of this member {Member} is {Directory}."
    )]
    private partial void LogRefused(int peer, string reason, int member, string directory);

    /// <summary>A member that replays its log does not warn, because the usage that it sees is outdated.</summary>
    private void WarnOfFullQuotas(Member member)
    {
        if (!member.IsCaughtUp)
        {
            return;
        }

        foreach (var watch in _quotaWatches)
        {
            if (watch.ShouldWarn(member.State.Quotas.FractionUsed(watch.Resource)))
            {
                LogQuotaAlmostUsed(watch.Resource, QuotaAdvice.For(watch.Resource));
            }
        }
    }

    [LoggerMessage(
        EventId = 16,
        Level = LogLevel.Warning,
        Message = "The quota for {Resource} is 80% used. At 100%, requests that need more are rejected. {Advice} "
            + "See 'ordo cluster quotas'."
    )]
    private partial void LogQuotaAlmostUsed(Resource resource, string advice);

    [LoggerMessage(
        EventId = 12,
        Level = LogLevel.Debug,
        Message = "Member {Member}: {Role} in term {Term}, without a leader."
    )]
    private partial void LogSearching(int member, OrderRole role, long term);
}
