using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Decides how long a source's next command is held back. Only costly ordinary commands ever are.</summary>
/// <remarks>
/// <para>
/// A command is oversized if its work exceeds <see cref="CommandWork.Expensive"/>. After applying one, every member
/// holds back its own oversized commands for as long as that took. After this rest, the members get their turns one
/// after another, and the member that proposed the command comes last. This needs no messages, because all members see
/// the same log.
/// </para>
/// <para>
/// Waiting for a turn can take seconds, and delays all later commands of the same source. A source must therefore take
/// turns only for a fixed multiple of the cost of its own recent commands. Afterward it may propose out of turn, so
/// that it does not pay for another user's flood.
/// </para>
/// <para>
/// While a peer lags, a source also pauses after each heavy command, in proportion to the work of that command.
/// </para>
/// </remarks>
internal sealed class CommandPacer(MemberId self, bool isEnabled)
{
    /// <summary>A command with more work is heavy. This is enough for a write of about 2 KB.</summary>
    private const long MaxLightWork = 2 * CommandWork.IndexChange;

    /// <summary>While a peer lags, heavy commands get one part in this many of the time. That is 8 MB/s.</summary>
    private const int LagSlowdown = 16;

    /// <summary>The limit for a rest, and for the pause that one command causes.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(3);

    /// <summary>A turn must be long enough for the next member to see the command that was proposed in it.</summary>
    private static readonly TimeSpan MinTurn = TimeSpan.FromMilliseconds(25);

    /// <summary>The sources that have caused a recent rest, and until when each must wait for its turns.</summary>
    private readonly Dictionary<CommandSource, Instant> _takesTurnsUntil = [];

    private Instant _now;
    private int _memberCount = 1;
    private Instant _restEndsAt = Instant.DistantPast;
    private Instant _turnStartsAt = Instant.DistantPast;
    private Instant _lastOutOfTurnAt = Instant.DistantPast;

    // A slow member finishes each rest after the others, and might never get its turn. It therefore waits only for
    // about as long as the turns of all members take.
    private Instant _waitingForTurnSince = Instant.DistantFuture;
    private TimeSpan _maxWaitForTurn = MaxPause;

    /// <summary>The command that earlier steps have begun to apply.</summary>
    private (Instant StartedAt, long Work)? _unfinished;

    /// <summary>The first oversized command that this step has finished. The next step knows its duration.</summary>
    /// <remarks>The source is null if the step has finished oversized commands of several sources.</remarks>
    private (Instant StartedAt, MemberId Origin, CommandSource? Source)? _finished;

    public LagDetector Lag { get; } = new();

    public Instant NextStepAt => _finished is null ? Instant.DistantFuture : _now;

    private Instant NextTurnAt =>
        Instant.Min(
            _unfinished is null ? _turnStartsAt : Instant.DistantFuture,
            _waitingForTurnSince + _maxWaitForTurn
        );

    public void BeginStep(Instant now, ClusterConfiguration configuration)
    {
        _now = now;
        _memberCount = configuration.Members.Count;
        if (_finished is var (startedAt, origin, source))
        {
            _finished = null;
            var duration = LimitPause(now - startedAt);
            var turn = duration / 2 > MinTurn ? duration / 2 : MinTurn;

            // The rests of commands that were applied back to back add up.
            _restEndsAt = Instant.Min(Instant.Max(_restEndsAt + duration, now) + duration, now + MaxPause);
            _turnStartsAt = _restEndsAt + (turn * CountEarlierTurns(origin, configuration));
            _maxWaitForTurn = MaxPause + GetRoundDuration(duration);
            if (source is not null)
            {
                RequireTurns(source.Value, duration);
            }
        }
    }

    /// <summary>Counts the work that this step has done on a command that needs another step.</summary>
    public void OnApplyPaused(long work)
    {
        var (startedAt, earlierWork) = _unfinished ?? (_now, 0);
        _unfinished = (startedAt, earlierWork + work);
    }

    /// <summary>Counts the work with which this step has finished a command of any member.</summary>
    public void OnApplied(long work, MemberId origin, ReadOnlySpan<byte> command, OrdoState state)
    {
        var (startedAt, earlierWork) = _unfinished ?? (_now, 0);
        _unfinished = null;
        if (earlierWork + work > CommandWork.Expensive)
        {
            var source = CommandSource.Of(command, state);
            RequireTurns(source, LimitPause(ToDuration(earlierWork + work)));

            // Commands that finish in one step are timed together. No source is charged for another's share.
            var first = _finished ?? (startedAt, origin, source);
            _finished = first.Source == source ? first : first with { Source = null };
        }
    }

    public void OnSnapshotInstalled() => _unfinished = null;

    public bool MustHold(SourceQueue queue) => GetReadyAt(queue) > _now;

    /// <summary>Returns the time from which the first command of a queue may be proposed.</summary>
    public Instant GetReadyAt(SourceQueue queue)
    {
        if (!IsPaced(queue))
        {
            return Instant.DistantPast;
        }

        var readyAt = Instant.Min(queue.PausedUntil, Lag.LagsUntil);
        if (queue.FirstWork <= CommandWork.Expensive)
        {
            return readyAt;
        }

        return Instant.Max(readyAt, Instant.Min(NextTurnAt, GetOutOfTurnAt(queue)));
    }

    public void OnHeld(SourceQueue queue)
    {
        if (queue.FirstWork > CommandWork.Expensive)
        {
            _waitingForTurnSince = Instant.Min(_waitingForTurnSince, _now);
        }
    }

    /// <summary>Records that the first command of a queue is about to be proposed.</summary>
    /// <param name="heldSourceCount">How many other sources are held back. They share the reduced rate.</param>
    public void OnProposing(SourceQueue queue, int heldSourceCount)
    {
        if (!IsPaced(queue))
        {
            return;
        }

        if (queue.FirstWork > CommandWork.Expensive)
        {
            var hasTurn = NextTurnAt <= _now;
            if (!hasTurn)
            {
                _lastOutOfTurnAt = _now;
            }

            // A proposal out of turn must not restart the wait of other sources.
            if (hasTurn || heldSourceCount == 0)
            {
                _waitingForTurnSince = Instant.DistantFuture;
            }
        }

        var pause = ToDuration(queue.FirstWork) * (LagSlowdown * _memberCount);
        queue.PausedUntil = _now + (LimitPause(pause) * (1 + heldSourceCount));
    }

    private static TimeSpan LimitPause(TimeSpan pause) => pause < MaxPause ? pause : MaxPause;

    private static TimeSpan ToDuration(long work) => TimeSpan.FromTicks(work / TimeSpan.NanosecondsPerTick);

    /// <summary>Returns the time for one command of this duration from each member, including the rests.</summary>
    private TimeSpan GetRoundDuration(TimeSpan commandDuration) => commandDuration * (2 * _memberCount);

    private Instant GetTakesTurnsUntil(CommandSource source) =>
        _takesTurnsUntil.GetValueOrDefault(source, Instant.DistantPast);

    /// <summary>Makes a source take turns for one round. This never shortens an earlier requirement.</summary>
    private void RequireTurns(CommandSource source, TimeSpan commandDuration)
    {
        _takesTurnsUntil[source] = Instant.Max(GetTakesTurnsUntil(source), _now + GetRoundDuration(commandDuration));
        foreach (var (other, until) in _takesTurnsUntil)
        {
            if (until <= _now)
            {
                _takesTurnsUntil.Remove(other);
            }
        }
    }

    /// <summary>Returns the time from which a queue may propose an oversized command without a turn.</summary>
    /// <remarks>
    /// Such commands are spaced so that their estimates add up to at most half of the time, even if many users send
    /// them to all members. An estimate can be too low, so the counted work decides who must take turns afterward.
    /// </remarks>
    private Instant GetOutOfTurnAt(SourceQueue queue) =>
        Instant.Max(_lastOutOfTurnAt + GetRoundDuration(ToDuration(queue.FirstWork)), GetTakesTurnsUntil(queue.Source));

    /// <remarks>A batch is not paced, because it consists of light commands.</remarks>
    private bool IsPaced(SourceQueue queue) =>
        queue.FirstWork > MaxLightWork
        && isEnabled
        && queue.Source.Class == CommandClass.Ordinary
        && queue.First.Command is not BatchCommand
        && HasEstimate(queue);

    /// <summary>A command that has the default estimate and no payload usually turns out to be cheap.</summary>
    private static bool HasEstimate(SourceQueue queue) =>
        queue.FirstWork != CommandWork.Expensive || queue.First.Command.PayloadSizeBytes > 0;

    /// <summary>Counts the members after the origin and before this member, in the cyclic order of their IDs.</summary>
    private int CountEarlierTurns(MemberId origin, ClusterConfiguration configuration)
    {
        return configuration.Members.Count(member => GetOrder(member.Id).CompareTo(GetOrder(self)) < 0);

        (bool IsInNextRound, int Number) GetOrder(MemberId id) => (id.Value <= origin.Value, id.Value);
    }
}
