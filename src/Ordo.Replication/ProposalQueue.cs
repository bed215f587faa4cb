using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Holds the commands that were submitted to this member until it has applied them.</summary>
/// <remarks>
/// The member numbers its commands consecutively. It assigns the number when it first sends the command to the log. If
/// the member stops waiting before that, the command had no effect, and the caller gets "unavailable". If it stops
/// waiting later, the caller gets "outcome unknown". In that case, the member keeps resending the command until it has
/// applied it, because the state machine accepts no gaps in a member's command numbers.
/// </remarks>
public sealed class ProposalQueue(MemberId self, ulong incarnation, MemberOptions options)
{
    private const double UrgentLimitFactor = 1.125;

    private readonly Queue<SubmitCommandInput> _unnumberedCommands = new();
    private readonly List<Proposal> _numberedProposals = [];
    private readonly ByteWriter _commandBuffer = new(4096);
    private readonly List<int> _commandEndOffsets = [];
    private readonly Dictionary<Principal, (int Count, long Bytes)> _queueUsageByUser = [];

    private int _firstPendingProposalIndex;
    private ulong _nextCommandNumber = 1;
    private ulong _lastSentCommandNumber;
    private long _numberedCommandBytes;
    private long _unnumberedCommandBytes;
    private Instant _nextDeadline = Instant.DistantFuture;
    private Instant _lastProgressAt = Instant.DistantPast;
    private string? _leaderRejectionReason;

    private sealed record Proposal(ulong CommandNumber, SubmitCommandInput Input, ReadOnlyMemory<byte> EncodedCommand)
    {
        /// <summary>
        /// Whether the caller has already received a failure. The command stays queued to avoid a gap in the numbers.
        /// </summary>
        public bool IsReportedAsOutcomeUnknown { get; set; }
    }

    public int Count => _unnumberedCommands.Count + _numberedProposals.Count - _firstPendingProposalIndex;

    /// <summary>How many commands have never been sent to the log, and therefore have no command number yet.</summary>
    public int UnnumberedCount => _unnumberedCommands.Count;

    /// <summary>Whether any command, with or without a number, still has to be sent.</summary>
    public bool HasUnsentCommands =>
        _unnumberedCommands.Count > 0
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
            ? Instant.Min(_nextDeadline, _lastProgressAt + options.ResendTimeout)
            : _nextDeadline;

    public Failure? EnqueueOrReject(SubmitCommandInput input)
    {
        if (_leaderRejectionReason is { } reason && _firstPendingProposalIndex < _numberedProposals.Count)
        {
            return new Failure(FailureKind.Unavailable, reason);
        }

        // Urgent commands may exceed the limits a little. Otherwise, a flood of writes would make live leases expire.
        var scale = input.Command.IsUrgent ? UrgentLimitFactor : 1;
        var maxCount = options.MaxPendingCommands * scale;
        var maxBytes = options.MaxPendingCommandBytes * scale;
        if (Count >= maxCount || _numberedCommandBytes + _unnumberedCommandBytes > maxBytes)
        {
            return new Failure(
                FailureKind.Unavailable,
                $"Busy: {Count} commands are pending on this member. Retry after a moment."
            );
        }

        // Limit each user to half of the queue. A user who floods the member then cannot block other users, or the
        // admin who wants to revoke that user.
        if (input.Principal.IsUser)
        {
            var (count, bytes) = _queueUsageByUser.GetValueOrDefault(input.Principal);
            if (count > maxCount / 2 || bytes > maxBytes / 2)
            {
                return new Failure(
                    FailureKind.Unavailable,
                    $"Busy: this user already has {count} commands waiting to complete on this member. "
                        + "Retry after a moment."
                );
            }

            _queueUsageByUser[input.Principal] = (count + 1, bytes + input.Command.PayloadSizeBytes);
        }

        _unnumberedCommands.Enqueue(input);
        _unnumberedCommandBytes += input.Command.PayloadSizeBytes;
        _nextDeadline = Instant.Min(_nextDeadline, input.Deadline);
        return null;
    }

    /// <summary>Numbers and encodes all waiting commands. Call it only when they can be sent to the log.</summary>
    public void NumberAndEncodeCommands(long unixMs)
    {
        if (_unnumberedCommands.Count == 0)
        {
            return;
        }

        _commandBuffer.Clear();
        _commandEndOffsets.Clear();
        var first = _nextCommandNumber;
        foreach (var input in _unnumberedCommands)
        {
            CommandCodec.Encode(
                _commandBuffer,
                new Origin(self, incarnation, _nextCommandNumber++),
                timeMs: 0,
                input.SessionRequestId,
                input.Command,
                unixMs,
                input.Principal
            ); // The log backend assigns the cluster time later.
            _commandEndOffsets.Add(_commandBuffer.Length);
        }

        ReadOnlyMemory<byte> bytes = _commandBuffer.ToArray();
        var start = 0;
        for (var i = 0; i < _commandEndOffsets.Count; i++)
        {
            _numberedProposals.Add(
                new Proposal(first + (ulong)i, _unnumberedCommands.Dequeue(), bytes[start.._commandEndOffsets[i]])
            );
            start = _commandEndOffsets[i];
        }

        _numberedCommandBytes += bytes.Length;
        _unnumberedCommandBytes = 0;
    }

    /// <summary>
    /// Returns as many unsent commands as fit in one message and marks them as sent. Returns null if all are sent.
    /// </summary>
    public ForwardedCommands? TakeUnsentBatch(Instant now)
    {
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
        return new ForwardedCommands(incarnation, first, commands);
    }

    /// <summary>Marks all pending commands as unsent, for example after a leader change or a reconnect.</summary>
    public void MarkAllForResend()
    {
        _lastSentCommandNumber = FirstPendingCommandNumber - 1;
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

        _leaderRejectionReason = rejection.Reason;
        if (rejection.HasMissingCommands)
        {
            _lastSentCommandNumber = Math.Min(
                _lastSentCommandNumber,
                Math.Max(rejection.ExpectedCommandNumber, FirstPendingCommandNumber) - 1
            );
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

            if (
                state.TryFindStoredResult(
                    covered.Input.SessionRequestId,
                    covered.Input.Command,
                    covered.Input.Principal,
                    out var result
                )
            )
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

    /// <summary>Resends commands that have made no progress, and fails those whose deadline has passed.</summary>
    /// <remarks>
    /// <paramref name="outage"/> says why the log backend is unavailable, or is null. This method adds that text to the
    /// error for commands that were never sent.
    /// </remarks>
    public void HandleResendAndDeadlineTimeouts(Instant now, string? outage, MemberEffects effects)
    {
        if (_firstPendingProposalIndex < _numberedProposals.Count && now >= _lastProgressAt + options.ResendTimeout)
        {
            _lastSentCommandNumber = FirstPendingCommandNumber - 1;
            _lastProgressAt = now;
        }

        if (now < _nextDeadline)
        {
            return;
        }

        _nextDeadline = Instant.DistantFuture;
        ExpireNumberedProposals(now, effects);
        ExpireUnnumberedCommands(now, outage, effects);
    }

    /// <summary>
    /// Fails all pending commands. A command that already has a number may have reached the log, so its outcome is
    /// unknown. A command without a number was never sent, so it fails as unavailable.
    /// </summary>
    public void FailAll(string reason, MemberEffects effects)
    {
        foreach (
            var proposal in _numberedProposals
                .Skip(_firstPendingProposalIndex)
                .Where(proposal => !proposal.IsReportedAsOutcomeUnknown)
        )
        {
            proposal.IsReportedAsOutcomeUnknown = true;
            effects.CommandFailures.Add(
                (
                    proposal.Input.Callback,
                    new Failure(
                        FailureKind.OutcomeUnknown,
                        $"{reason} The command may still take effect. Retry with the same idempotency key."
                    )
                )
            );
        }

        foreach (var input in _unnumberedCommands)
        {
            DecrementUserUsage(input);
            effects.CommandFailures.Add((input.Callback, new Failure(FailureKind.Unavailable, reason)));
        }

        _unnumberedCommands.Clear();
        _unnumberedCommandBytes = 0;
    }

    private void ExpireNumberedProposals(Instant now, MemberEffects effects)
    {
        for (var index = _firstPendingProposalIndex; index < _numberedProposals.Count; index++)
        {
            var proposal = _numberedProposals[index];
            if (proposal.IsReportedAsOutcomeUnknown)
            {
                continue;
            }

            if (proposal.Input.Deadline > now)
            {
                _nextDeadline = Instant.Min(_nextDeadline, proposal.Input.Deadline);
                continue;
            }

            proposal.IsReportedAsOutcomeUnknown = true;
            effects.CommandFailures.Add(
                (
                    proposal.Input.Callback,
                    new Failure(
                        FailureKind.OutcomeUnknown,
                        "No result arrived before the deadline. The command may still take effect. Retry with the "
                            + "same idempotency key."
                    )
                )
            );
        }
    }

    private void ExpireUnnumberedCommands(Instant now, string? outage, MemberEffects effects)
    {
        for (var remaining = _unnumberedCommands.Count; remaining > 0; remaining--)
        {
            var input = _unnumberedCommands.Dequeue();
            if (input.Deadline > now)
            {
                _nextDeadline = Instant.Min(_nextDeadline, input.Deadline);
                _unnumberedCommands.Enqueue(input);
                continue;
            }

            _unnumberedCommandBytes -= input.Command.PayloadSizeBytes;
            DecrementUserUsage(input);
            effects.CommandFailures.Add(
                (
                    input.Callback,
                    new Failure(
                        FailureKind.Unavailable,
                        $"The command could not be proposed before the deadline. {outage ?? "Retry after a moment."}"
                    )
                )
            );
        }
    }

    /// <summary>Updates a user's pending command count and byte total when a command leaves the queue.</summary>
    private void DecrementUserUsage(SubmitCommandInput input)
    {
        if (input.Principal.IsUser && _queueUsageByUser.Remove(input.Principal, out var usage) && usage.Count > 1)
        {
            _queueUsageByUser[input.Principal] = (usage.Count - 1, usage.Bytes - input.Command.PayloadSizeBytes);
        }
    }

    private Proposal DequeueFirstNumberedProposal()
    {
        var first = _numberedProposals[_firstPendingProposalIndex++];
        _numberedCommandBytes -= first.EncodedCommand.Length;
        DecrementUserUsage(first.Input);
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
