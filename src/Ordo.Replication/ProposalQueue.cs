using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>The commands that clients gave to this member, until its own state has applied them.</summary>
/// <remarks>A command gets its origin number when it first leaves for the order, because from then on its place
/// must be filled: earlier it can still be refused as not done, later its outcome is unknown until seen.</remarks>
internal sealed class ProposalQueue(MemberId self, ulong incarnation, MemberOptions options)
{
    private readonly Queue<SubmitInput> _waiting = new();
    private readonly List<Proposal> _numbered = [];
    private readonly ByteWriter _writer = new(4096);
    private readonly List<int> _endOffsets = [];
    private readonly Dictionary<Principal, (int Count, long Bytes)> _usageByUser = [];

    private int _head;
    private ulong _nextNumber = 1;
    private ulong _sentUpTo;
    private long _numberedBytes;
    private long _waitingBytes;
    private Instant _nextDeadline = Instant.DistantFuture;
    private Instant _lastProgressAt = Instant.DistantPast;
    private string? _rejectionReason;

    private sealed record Proposal(ulong Number, SubmitInput Input, ReadOnlyMemory<byte> Envelope)
    {
        /// <summary>
        /// The caller was told that the outcome is unknown; the command stays, because its number must be filled.
        /// </summary>
        public bool IsAbandoned { get; set; }
    }

    public int Count => _waiting.Count + _numbered.Count - _head;

    /// <summary>How many commands have no number yet.</summary>
    public int WaitingCount => _waiting.Count;

    /// <summary>
    /// Whether <see cref="TakeUnsentBatch"/> has something to give, or would have after <see cref="AssignNumbers"/>.
    /// </summary>
    public bool HasUnsent => _waiting.Count > 0 || (_head < _numbered.Count && _sentUpTo < _numbered[^1].Number);

    private ulong FirstNumber => _head < _numbered.Count ? _numbered[_head].Number : _nextNumber;

    public Instant NextTimer =>
        _head < _numbered.Count ? Instant.Min(_nextDeadline, _lastProgressAt + options.ResendTimeout) : _nextDeadline;

    public Failure? Add(SubmitInput input)
    {
        if (_rejectionReason is { } reason && _head < _numbered.Count)
        {
            return new Failure(FailureKind.Unavailable, reason);
        }

        if (Count >= options.MaxPendingCommands || _numberedBytes + _waitingBytes > options.MaxPendingBytes)
        {
            return new Failure(
                FailureKind.Unavailable,
                $"Busy: {Count} commands wait at this member. Retry after a moment."
            );
        }

        // One user gets at most half of the queue, so that the others, and an admin who revokes that user, get through.
        if (input.Principal.IsUser)
        {
            var (count, bytes) = _usageByUser.GetValueOrDefault(input.Principal);
            if (count > options.MaxPendingCommands / 2 || bytes > options.MaxPendingBytes / 2)
            {
                return new Failure(
                    FailureKind.Unavailable,
                    $"Busy: {count} commands of this user wait at this member. Retry after a moment."
                );
            }

            _usageByUser[input.Principal] = (count + 1, bytes + input.Command.PayloadBytes);
        }

        _waiting.Enqueue(input);
        _waitingBytes += input.Command.PayloadBytes;
        _nextDeadline = Instant.Min(_nextDeadline, input.Deadline);
        return null;
    }

    /// <summary>
    /// Gives every waiting command its number and its bytes; called when there is somebody to order them.
    /// </summary>
    public void AssignNumbers(long unixMs)
    {
        if (_waiting.Count == 0)
        {
            return;
        }

        _writer.Clear();
        _endOffsets.Clear();
        var first = _nextNumber;
        foreach (var input in _waiting)
        {
            CommandCodec.Encode(
                _writer,
                new Origin(self, incarnation, _nextNumber++),
                timeMs: 0,
                input.Session,
                input.Command,
                unixMs,
                input.Principal
            ); // The time is the leader's to say.
            _endOffsets.Add(_writer.Length);
        }

        ReadOnlyMemory<byte> bytes = _writer.ToArray();
        var start = 0;
        for (var i = 0; i < _endOffsets.Count; i++)
        {
            _numbered.Add(new Proposal(first + (ulong)i, _waiting.Dequeue(), bytes[start.._endOffsets[i]]));
            start = _endOffsets[i];
        }

        _numberedBytes += bytes.Length;
        _waitingBytes = 0;
    }

    /// <summary>
    /// The next commands to send, as many as one message takes; null when all are sent. They count as sent.
    /// </summary>
    public ForwardedCommands? TakeUnsentBatch(Instant now)
    {
        var index = _head + (_sentUpTo >= FirstNumber ? (int)(_sentUpTo + 1 - FirstNumber) : 0);
        if (index >= _numbered.Count)
        {
            return null;
        }

        var first = _numbered[index].Number;
        var commands = new List<ReadOnlyMemory<byte>>();
        for (long bytes = 0; index < _numbered.Count; index++)
        {
            bytes += _numbered[index].Envelope.Length;
            if (bytes > options.MaxForwardBytes && commands.Count > 0)
            {
                break;
            }

            commands.Add(_numbered[index].Envelope);
        }

        _sentUpTo = first + (ulong)commands.Count - 1;
        _lastProgressAt = now;
        return new ForwardedCommands(incarnation, first, commands);
    }

    /// <summary>Another leader, or a new connection to it: everything without a result is sent again.</summary>
    public void ResendAll()
    {
        _sentUpTo = FirstNumber - 1;
        _rejectionReason = null;
    }

    /// <summary>
    /// The leader did not take the last commands: missing ones are sent at once, the others when they made no progress.
    /// </summary>
    public void HandleRejection(ForwardRejected rejection)
    {
        if (rejection.Incarnation != incarnation)
        {
            return;
        }

        _rejectionReason = rejection.Reason;
        if (rejection.HasMissingCommands)
        {
            _sentUpTo = Math.Min(_sentUpTo, Math.Max(rejection.ExpectedNumber, FirstNumber) - 1);
        }
    }

    public void Complete(ulong number, in CommandResult result, Instant now, MemberEffects effects)
    {
        if (number != FirstNumber || _head >= _numbered.Count)
        {
            throw new MemberInvariantException($"Command {number} of this member was applied, {FirstNumber} was next.");
        }

        _rejectionReason = null;
        _lastProgressAt = now;
        var completed = RemoveFirst();
        if (!completed.IsAbandoned)
        {
            effects.Results.Add((completed.Input.Callback, result));
        }
    }

    /// <summary>An installed snapshot covers some commands: what it cannot answer is unknown (PROMISES 12).</summary>
    public void CompleteFromSnapshot(OrdoState state, MemberEffects effects)
    {
        var (appliedIncarnation, appliedNumber) = state.GetLastApplied(self);
        while (appliedIncarnation == incarnation && _head < _numbered.Count && FirstNumber <= appliedNumber)
        {
            var covered = RemoveFirst();
            if (covered.IsAbandoned)
            {
                continue;
            }

            if (
                state.TryFindResult(
                    covered.Input.Session,
                    covered.Input.Command,
                    covered.Input.Principal,
                    out var result
                )
            )
            {
                effects.Results.Add((covered.Input.Callback, result));
            }
            else
            {
                effects.CommandFailures.Add(
                    (
                        covered.Input.Callback,
                        new Failure(
                            FailureKind.OutcomeUnknown,
                            "This member caught up by a snapshot, which does not hold the answer. Retry with the same key."
                        )
                    )
                );
            }
        }
    }

    /// <summary>Lets deadlines pass, and sends again what made no progress.</summary>
    public void CheckTimeouts(Instant now, MemberEffects effects)
    {
        if (_head < _numbered.Count && now >= _lastProgressAt + options.ResendTimeout)
        {
            _sentUpTo = FirstNumber - 1;
            _lastProgressAt = now;
        }

        if (now < _nextDeadline)
        {
            return;
        }

        _nextDeadline = Instant.DistantFuture;
        ExpireNumbered(now, effects);
        ExpireWaiting(now, effects);
    }

    /// <summary>Nobody waits here any more: what never left is not done, what left is unknown.</summary>
    public void FailAll(string reason, MemberEffects effects)
    {
        foreach (var proposal in _numbered.Skip(_head).Where(proposal => !proposal.IsAbandoned))
        {
            proposal.IsAbandoned = true;
            effects.CommandFailures.Add(
                (
                    proposal.Input.Callback,
                    new Failure(
                        FailureKind.OutcomeUnknown,
                        $"{reason} Whether it took effect was not seen here: keep its key."
                    )
                )
            );
        }

        foreach (var input in _waiting)
        {
            ReleaseUserShare(input);
            effects.CommandFailures.Add((input.Callback, new Failure(FailureKind.Unavailable, reason)));
        }

        _waiting.Clear();
        _waitingBytes = 0;
    }

    private void ExpireNumbered(Instant now, MemberEffects effects)
    {
        for (var index = _head; index < _numbered.Count; index++)
        {
            var proposal = _numbered[index];
            if (proposal.IsAbandoned)
            {
                continue;
            }

            if (proposal.Input.Deadline > now)
            {
                _nextDeadline = Instant.Min(_nextDeadline, proposal.Input.Deadline);
                continue;
            }

            proposal.IsAbandoned = true;
            effects.CommandFailures.Add(
                (
                    proposal.Input.Callback,
                    new Failure(
                        FailureKind.OutcomeUnknown,
                        "The outcome was not seen before the deadline; the command may still take effect. Retry with the same key."
                    )
                )
            );
        }
    }

    private void ExpireWaiting(Instant now, MemberEffects effects)
    {
        for (var remaining = _waiting.Count; remaining > 0; remaining--)
        {
            var input = _waiting.Dequeue();
            if (input.Deadline > now)
            {
                _nextDeadline = Instant.Min(_nextDeadline, input.Deadline);
                _waiting.Enqueue(input);
                continue;
            }

            _waitingBytes -= input.Command.PayloadBytes;
            ReleaseUserShare(input);
            effects.CommandFailures.Add(
                (
                    input.Callback,
                    new Failure(
                        FailureKind.Unavailable,
                        "No leader was found before the deadline. Retry; if it stays so, see whether a majority of members runs."
                    )
                )
            );
        }
    }

    /// <summary>Removes a command that leaves the queue from the share of its user.</summary>
    private void ReleaseUserShare(SubmitInput input)
    {
        if (input.Principal.IsUser && _usageByUser.Remove(input.Principal, out var usage) && usage.Count > 1)
        {
            _usageByUser[input.Principal] = (usage.Count - 1, usage.Bytes - input.Command.PayloadBytes);
        }
    }

    private Proposal RemoveFirst()
    {
        var first = _numbered[_head++];
        _numberedBytes -= first.Envelope.Length;
        ReleaseUserShare(first.Input);
        if (_head == _numbered.Count)
        {
            _numbered.Clear();
            _head = 0;
        }
        else if (_head >= 1024 && _head * 2 > _numbered.Count)
        {
            _numbered.RemoveRange(0, _head);
            _head = 0;
        }

        return first;
    }
}
