using System.Runtime.InteropServices;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Holds the commands that were submitted to this member until it has applied them.</summary>
/// <remarks>
/// <para>
/// Commands first wait in a <see cref="FairCommandQueue"/>. The member sends only a limited amount of work to the log
/// at a time, which is called the window. A command leaves the queue when it fits in the window, and frees its part of
/// the window when it is applied. If one user floods the member, the excess therefore waits in the queue, where other
/// users can overtake it. In the log, they could not.
/// </para>
/// <para>
/// The member numbers its commands consecutively. It assigns the number when it first sends the command to the log. If
/// the member stops waiting before that, the command had no effect, and the caller gets "unavailable". If it stops
/// waiting later, the caller gets "outcome unknown". In that case, the member keeps resending the command until it has
/// applied it, because the state machine accepts no gaps in a member's command numbers.
/// </para>
/// </remarks>
public sealed class ProposalQueue(MemberId self, ulong incarnation, MemberOptions options)
{
    /// <summary>The shortest time between two searches for expired commands, which visit every command.</summary>
    private static readonly TimeSpan MinDeadlineCheckInterval = TimeSpan.FromMilliseconds(10);

    private readonly FairCommandQueue _unnumberedCommands = new(options);
    private readonly List<Proposal> _numberedProposals = [];
    private readonly ByteWriter _commandBuffer = new(4096);
    private readonly List<int> _commandEndOffsets = [];
    private readonly Failure _busyFailure = new(
        FailureKind.Unavailable,
        $"Busy: this user already has {options.MaxPendingCommands} commands waiting to complete on this member, "
            + $"or {options.MaxWaitingBytes} bytes of them. Retry after a moment."
    );

    private int _firstPendingProposalIndex;
    private ulong _nextCommandNumber = 1;
    private ulong _lastSentCommandNumber;
    private ulong _attempt;
    private bool _isOverdue; // Whether the sent commands have made no progress within the resend timeout.
    private long _workInFlight;
    private Instant _nextDeadline = Instant.DistantFuture;
    private Instant _lastDeadlineCheckAt = Instant.DistantPast;
    private Instant _lastProgressAt = Instant.DistantPast;
    private string? _leaderRejectionReason;

    /// <param name="Work">How much of the window the command occupies.</param>
    private record struct Proposal(ulong CommandNumber, SubmitCommandInput Input, SourceQueue Queue, long Work)
    {
        public ReadOnlyMemory<byte> EncodedCommand { get; set; }

        /// <summary>
        /// Whether the caller has already received a failure. The command stays queued to avoid a gap in the numbers.
        /// </summary>
        public bool IsReportedAsOutcomeUnknown { get; set; }
    }

    public int Count => _unnumberedCommands.Count + _numberedProposals.Count - _firstPendingProposalIndex;

    /// <summary>How many requests were rejected because their source had used up its queue or its log space.</summary>
    public long BusyRejectionCount { get; private set; }

    /// <summary>Whether a command is waiting for its number, and fits in the window.</summary>
    public bool CanNumberCommand => FindNextThatFits(Window) is not null;

    /// <summary>Whether any command, with or without a number, is ready to be sent.</summary>
    public bool HasCommandsToSend =>
        CanNumberCommand
        || _isOverdue
        || (
            _firstPendingProposalIndex < _numberedProposals.Count
            && _lastSentCommandNumber < _numberedProposals[^1].CommandNumber
        );

    private ulong FirstPendingCommandNumber =>
        _firstPendingProposalIndex < _numberedProposals.Count
            ? _numberedProposals[_firstPendingProposalIndex].CommandNumber
            : _nextCommandNumber;

    public Instant NextTimeoutAt =>
        _firstPendingProposalIndex < _numberedProposals.Count
            ? Instant.Min(NextDeadlineCheckAt, _lastProgressAt + options.ResendTimeout)
            : NextDeadlineCheckAt;

    internal LogSpace LogSpace { get; } = new();

    /// <inheritdoc cref="Member.Incarnation"/>
    internal ulong Incarnation => incarnation;

    private Instant NextDeadlineCheckAt => Instant.Max(_nextDeadline, _lastDeadlineCheckAt + MinDeadlineCheckInterval);

    private Span<Proposal> PendingProposals =>
        CollectionsMarshal.AsSpan(_numberedProposals)[_firstPendingProposalIndex..];

    private long Window => Math.Clamp(CommandWork.ForPayload(LogSpace.MaxBytesInFlight), 1, options.MaxWorkInFlight);

    public Failure? EnqueueOrReject(SubmitCommandInput input, OrdoState state)
    {
        if (_leaderRejectionReason is { } reason && _firstPendingProposalIndex < _numberedProposals.Count)
        {
            return new Failure(FailureKind.Unavailable, reason);
        }

        if (Count == 0)
        {
            _unnumberedCommands.TrimIdleQueues();
        }

        if (!_unnumberedCommands.TryEnqueue(input, state))
        {
            BusyRejectionCount += input.Command.RequestCount;
            return _busyFailure;
        }

        _nextDeadline = Instant.Min(_nextDeadline, input.Deadline);
        return null;
    }

    /// <summary>
    /// Numbers and encodes the commands that fit in the window. Call it only when they can be sent to the log.
    /// </summary>
    public void PrepareCommands(long unixMs, IStateView state, MemberEffects effects)
    {
        _commandBuffer.Clear();
        _commandEndOffsets.Clear();
        var window = Window;
        while (FindNextThatFits(window) is { } queue)
        {
            NumberNextCommand(queue, GetWindowShare(queue, window), unixMs, state, effects);
        }

        // All commands of this call share one array.
        ReadOnlyMemory<byte> bytes = _commandBuffer.ToArray();
        var added = PendingProposals[^_commandEndOffsets.Count..];
        var start = 0;
        for (var i = 0; i < added.Length; i++)
        {
            added[i].EncodedCommand = bytes[start.._commandEndOffsets[i]];
            start = _commandEndOffsets[i];
        }
    }

    /// <summary>
    /// Returns an empty batch that asks the leader whether commands were lost, or null if no sent command is overdue.
    /// </summary>
    /// <remarks>
    /// Overdue commands may only be delayed, and sending them again would fill a slow link with copies. The empty batch
    /// has the next command number, and arrives after all earlier messages. If any command is missing, the leader sees
    /// the gap and rejects the batch. Only that rejection causes a resend.
    /// </remarks>
    public ForwardedCommands? TakeLossProbe()
    {
        if (!_isOverdue)
        {
            return null;
        }

        _isOverdue = false;
        return new ForwardedCommands(incarnation, _attempt, _lastSentCommandNumber + 1, Commands: []);
    }

    /// <summary>
    /// Returns as many unsent commands as fit in one message and marks them as sent. Returns null if all are sent.
    /// Overdue commands count as unsent, unless the caller has used <see cref="TakeLossProbe"/> first.
    /// </summary>
    public ForwardedCommands? TakeUnsentBatch(Instant now)
    {
        if (_isOverdue)
        {
            ResendFrom(FirstPendingCommandNumber);
        }

        var index =
            _firstPendingProposalIndex
            + (
                _lastSentCommandNumber >= FirstPendingCommandNumber
                    ? (int)(_lastSentCommandNumber + 1 - FirstPendingCommandNumber)
                    : 0
            );
        if (index >= _numberedProposals.Count)
        {
            return null;
        }

        var first = _numberedProposals[index].CommandNumber;
        var commands = new List<ReadOnlyMemory<byte>>();
        for (long bytes = 0; index < _numberedProposals.Count; index++)
        {
            bytes += _numberedProposals[index].EncodedCommand.Length;
            if (bytes > options.MaxForwardedBatchBytes && commands.Count > 0)
            {
                break;
            }

            commands.Add(_numberedProposals[index].EncodedCommand);
        }

        _lastSentCommandNumber = first + (ulong)commands.Count - 1;
        _lastProgressAt = now;
        return new ForwardedCommands(incarnation, _attempt, first, commands);
    }

    /// <summary>Marks all pending commands as unsent, for example after a leader change or a reconnect.</summary>
    public void MarkAllForResend()
    {
        ResendFrom(FirstPendingCommandNumber);
        _leaderRejectionReason = null;
    }

    /// <summary>
    /// Handles a rejection from the leader. If the leader is missing earlier commands, they are resent at once. After
    /// any other rejection, commands are resent when the resend timeout expires.
    /// </summary>
    public void HandleLeaderRejection(ForwardRejected rejection)
    {
        if (rejection.Incarnation != incarnation)
        {
            return;
        }

        if (!rejection.HasMissingCommands)
        {
            _leaderRejectionReason = rejection.Reason;
        }
        else if (rejection.Attempt == _attempt)
        {
            // After one lost message, the leader rejects each later message of the same attempt. Resending starts a new
            // attempt, so the remaining rejections no longer match and cause no further resends.
            ResendFrom(Math.Max(rejection.ExpectedCommandNumber, FirstPendingCommandNumber));
        }
    }

    public void CompleteCommand(in ApplyResult applied, Instant now, MemberEffects effects)
    {
        var number = applied.Origin.CommandNumber;
        if (number != FirstPendingCommandNumber || _firstPendingProposalIndex >= _numberedProposals.Count)
        {
            throw new MemberInvariantException(
                $"Command {number} of this member was applied, but command {FirstPendingCommandNumber} was expected."
            );
        }

        _leaderRejectionReason = null;
        _lastProgressAt = now;
        var completed = DequeueFirstNumberedProposal();
        if (!completed.IsReportedAsOutcomeUnknown)
        {
            effects.CommandResults.Add((completed.Input.Callback, applied.Result, applied.Position));
        }
    }

    /// <summary>
    /// Completes the pending commands whose effects are already in a snapshot from another member. If the snapshot has
    /// no result for a command, the caller gets "outcome unknown".
    /// </summary>
    public void CompleteFromSnapshot(OrdoState state, MemberEffects effects)
    {
        var (appliedIncarnation, appliedNumber) = state.GetLastAppliedCommandId(self);
        while (
            appliedIncarnation == incarnation
            && _firstPendingProposalIndex < _numberedProposals.Count
            && FirstPendingCommandNumber <= appliedNumber
        )
        {
            var covered = DequeueFirstNumberedProposal();
            if (covered.IsReportedAsOutcomeUnknown)
            {
                continue;
            }

            // The stored result can be ResponseDiscarded, for example if the register has since been trimmed. Do not
            // pass that on. It tells a client that this attempt was not executed, but the snapshot includes the
            // command, so it may have been.
            var stored = FindStoredResult(covered.Input, state, effects);
            if (stored is { Status: not CommandStatus.ResponseDiscarded } result)
            {
                effects.CommandResults.Add((covered.Input.Callback, result, state.Position));
            }
            else
            {
                effects.CommandFailures.Add(
                    (
                        covered.Input.Callback,
                        new Failure(
                            FailureKind.OutcomeUnknown,
                            "This member caught up from a snapshot that does not contain the command's result, so "
                                + "the outcome is unknown. Retry with the same idempotency key."
                        )
                    )
                );
            }
        }
    }

    /// <summary>Marks commands without progress as overdue, and fails those whose deadline has passed.</summary>
    /// <remarks>
    /// <paramref name="outage"/> says why the log backend is unavailable, or is null. This method adds that text to the
    /// error for commands that were never sent.
    /// </remarks>
    public void HandleTimeouts(Instant now, string? outage, IStateView state, MemberEffects effects)
    {
        if (_firstPendingProposalIndex < _numberedProposals.Count && now >= _lastProgressAt + options.ResendTimeout)
        {
            _isOverdue = true;
            _lastProgressAt = now;
        }

        if (now < NextDeadlineCheckAt)
        {
            return;
        }

        var failure = new Failure(
            FailureKind.Unavailable,
            $"The command could not be proposed before the deadline. {outage ?? "Retry after a moment."}"
        );
        _lastDeadlineCheckAt = now;
        _nextDeadline = _unnumberedCommands.FailExpired(now, failure, state, effects);
        ExpireNumberedProposals(now, effects);
    }

    /// <summary>
    /// Fails all pending commands. A command that already has a number may have reached the log, so its outcome is
    /// unknown. A command without a number was never sent, so it fails as unavailable.
    /// </summary>
    public void FailAll(string reason, MemberEffects effects)
    {
        foreach (ref var proposal in PendingProposals)
        {
            ReportOutcomeUnknown(ref proposal, reason, effects);
        }

        _unnumberedCommands.FailAll(new Failure(FailureKind.Unavailable, reason), effects);
    }

    /// <summary>
    /// Returns how much of the window a queue's first command occupies. This is its estimated work, but at most three
    /// quarters of the window. Without that cap, a command that is larger than the window could never be sent. The
    /// remaining quarter lets small commands proceed while a large one is in flight.
    /// </summary>
    private static long GetWindowShare(SourceQueue queue, long window) =>
        Math.Min(queue.FirstWork, window - (window / 4));

    /// <summary>Returns the result that a session or an idempotency key has stored for a request, or null.</summary>
    internal static CommandResult? FindStoredResult(SubmitCommandInput input, OrdoState state, MemberEffects effects)
    {
        try
        {
            if (state.TryFindStoredResult(input.SessionRequestId, input.Command, input.Principal, out var result))
            {
                return result;
            }
        }
        catch (HistoryReadException damage)
        {
            effects.HistoryDamage = damage.Message;
        }

        return null;
    }

    private void ResendFrom(ulong commandNumber)
    {
        _lastSentCommandNumber = Math.Min(_lastSentCommandNumber, commandNumber - 1);
        _attempt++;
        _isOverdue = false;
    }

    private SourceQueue? FindNextThatFits(long window) =>
        _unnumberedCommands.Next is { } next && _workInFlight + GetWindowShare(next, window) <= window ? next : null;

    /// <summary>
    /// Assigns a number to the next command and encodes it. Fails the command instead if the log is nearly full and the
    /// command's source has used up its share.
    /// </summary>
    private void NumberNextCommand(SourceQueue queue, long work, long unixMs, IStateView state, MemberEffects effects)
    {
        var input = _unnumberedCommands.Dequeue(state);
        if (!LogSpace.HasCapacityFor(queue.Source, input.Command))
        {
            BusyRejectionCount += input.Command.RequestCount;
            effects.CommandFailures.Add((input.Callback, LogSpace.ShareUsedFailure));
            return;
        }

        var number = _nextCommandNumber++;
        _numberedProposals.Add(new Proposal(number, input, queue, work));
        queue.InFlightRequestCount += input.Command.RequestCount;
        _workInFlight += work;
        CommandCodec.Encode(
            _commandBuffer,
            new Origin(self, incarnation, number),
            timeMs: 0,
            input.SessionRequestId,
            input.Command,
            unixMs,
            input.Principal
        ); // The log backend assigns the cluster time later.
        _commandEndOffsets.Add(_commandBuffer.Length);
    }

    private void ExpireNumberedProposals(Instant now, MemberEffects effects)
    {
        foreach (ref var proposal in PendingProposals)
        {
            if (proposal.IsReportedAsOutcomeUnknown)
            {
                continue;
            }

            if (proposal.Input.Deadline > now)
            {
                _nextDeadline = Instant.Min(_nextDeadline, proposal.Input.Deadline);
                continue;
            }

            ReportOutcomeUnknown(ref proposal, "No result arrived before the deadline.", effects);
        }
    }

    private static void ReportOutcomeUnknown(ref Proposal proposal, string reason, MemberEffects effects)
    {
        if (!proposal.IsReportedAsOutcomeUnknown)
        {
            proposal.IsReportedAsOutcomeUnknown = true;
            var message = $"{reason} The command may still take effect. Retry with the same idempotency key.";
            effects.CommandFailures.Add((proposal.Input.Callback, new Failure(FailureKind.OutcomeUnknown, message)));
        }
    }

    private Proposal DequeueFirstNumberedProposal()
    {
        var first = _numberedProposals[_firstPendingProposalIndex];
        _numberedProposals[_firstPendingProposalIndex++] = default; // The slot must not keep the payload alive.
        _workInFlight -= first.Work;
        first.Queue.InFlightRequestCount -= first.Input.Command.RequestCount;
        if (_firstPendingProposalIndex == _numberedProposals.Count)
        {
            _numberedProposals.Clear();
            _firstPendingProposalIndex = 0;
        }
        else if (_firstPendingProposalIndex >= 1024 && _firstPendingProposalIndex * 2 > _numberedProposals.Count)
        {
            _numberedProposals.RemoveRange(0, _firstPendingProposalIndex);
            _firstPendingProposalIndex = 0;
        }

        return first;
    }
}
