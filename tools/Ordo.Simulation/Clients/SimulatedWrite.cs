using Google.Protobuf;
using Ordo.Client;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>One write of a <see cref="SessionClient"/>. It compares its caller's result with the log.</summary>
/// <remarks>
/// The cluster executes each number of a session only once, but the client can give a write several numbers in several
/// sessions. This class therefore remembers all attempts, and counts how many have taken effect.
/// </remarks>
internal sealed class SimulatedWrite : WaitingCaller
{
    private readonly SimulationWorld _world;
    private readonly Action<SimulatedWrite, Exception?> _onEnded;
    private readonly ulong _acknowledgedPositionAtStart;
    private readonly HashSet<(SessionRequestId Id, int IndexInGroup)> _attempts = [];

    /// <summary>The first ID or offset that the caller has received, or null.</summary>
    private long? _received;

    /// <param name="command">The command of a unary call, or null if the payload itself is translated.</param>
    public SimulatedWrite(
        SimulationWorld world,
        IMessage payload,
        Command? command,
        TimeSpan timeout,
        Action<SimulatedWrite, Exception?> onEnded
    )
        : base(payload, timeout, CancellationToken.None)
    {
        (_world, Command, _onEnded) = (world, command, onEnded);
        _acknowledgedPositionAtStart = world.Checkers.LinearizabilityChecker.HighestAcknowledgedPosition;
    }

    public Command? Command { get; }

    /// <summary>The lowest pending number is left out, because it differs between copies of the same attempt.</summary>
    public void RecordAttempt(SessionRequestId id, int indexInGroup) =>
        _attempts.Add((id with { LowestPendingRequestNumber = 0 }, indexInGroup));

    public override void Accept(ReplyShare share) =>
        _received = Request switch
        {
            NextRequest => share.FirstId,
            PublishRequest => share.FirstOffset,
            _ => null,
        };

    public override void Resume()
    {
        var failure = Failure;
        _world.Trace.WriteLine($"write ended: {failure?.GetType().Name} {_received}");
        if (failure is null)
        {
            CheckResult();
        }

        // An attempt can still be on its way, so the effects are counted at the end of the run.
        var mayHaveEffect = failure is null or OrdoOutcomeUnknownException;
        _world.AddFinalCheck(() =>
        {
            var count = FindEffects().Count(effect => !effect.Execution.Result.IsReplayed);
            if (count > (mayHaveEffect ? 1 : 0))
            {
                throw CreateViolation(
                    $"took effect {count} times, and ended with {failure?.GetType().Name ?? "success"}"
                );
            }
        });
        _onEnded(this, failure);
    }

    private void CheckResult()
    {
        if (FindEffects().ToList() is not [.., var (execution, index)])
        {
            throw CreateViolation("succeeded, but has not taken effect");
        }

        var expected = execution.Result.Payload switch
        {
            _ when Request is NextRequest { HasIdempotencyKey: true, HasDate: false } keyed => _world
                .Checkers.ExactlyOnceChecker.GetExecution(keyed.Name, keyed.IdempotencyKey)
                .Result.Ids.FirstId,
            IssuedIds ids => ids.FirstId + (index * ids.Step),
            PublishedOffsets offsets => offsets.FirstOffset + index,
            _ => (long?)null,
        };
        if (_received != expected)
        {
            throw CreateViolation($"returned {_received} instead of {expected}");
        }

        _world.Checkers.LinearizabilityChecker.OnCommandCompleted(
            _acknowledgedPositionAtStart,
            execution.Position,
            "a write in a session"
        );
    }

    /// <summary>
    /// Returns the attempts that have succeeded for this write, and not only for others of its group.
    /// </summary>
    private IEnumerable<(CommandExecution Execution, int IndexInGroup)> FindEffects()
    {
        foreach (var (id, index) in _attempts)
        {
            var execution = _world.Checkers.ExactlyOnceChecker.FindExecution(id);
            if (execution?.Envelope.SessionRequestId!.Value.Nonce != id.Nonce)
            {
                continue;
            }

            var (own, indexInResult) = execution.SplitGroup() is [_, ..] split ? (split[index], 0) : (execution, index);
            if (own.Result.Status == CommandStatus.Ok)
            {
                yield return (own, indexInResult);
            }
        }
    }

    private InvariantViolationException CreateViolation(string description)
    {
        var attempts = _attempts.Select(attempt => $"{attempt.Id.RequestNumber} of session {attempt.Id.SessionId}");
        return new(
            nameof(ExactlyOnceChecker),
            $"the write with the requests {string.Join(", ", attempts)} {description}"
        );
    }
}
