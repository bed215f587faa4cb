using Ordo.Client;
using Ordo.Protocol;
using Ordo.Protocol.V1;

namespace Ordo.Testing;

/// <summary>
/// Assigns each fault that a test has queued to one client call. The fault also applies to that call's retries.
/// </summary>
/// <remarks>
/// A call is identified by its session ID and request number, which are the same in all of its attempts.
/// </remarks>
internal sealed class FaultAssignments(OrdoFaults faults)
{
    public static readonly Problem NoLeader = Problems.Create(
        OrdoErrorCode.Unavailable,
        "The cluster has no leader (a fault injected by the test)."
    );

    private static readonly Problem Busy = Problems.Create(
        OrdoErrorCode.Unavailable,
        "The member is too busy to accept the request (a fault injected by the test)."
    );

    private static readonly Problem Lost = Problems.Create(
        OrdoErrorCode.OutcomeUnknown,
        "The request or its response was lost (a fault injected by the test)."
    );

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, SortedList<ulong, Fault>> _faultsBySession = [];

    /// <summary>
    /// The faults of calls whose client session has expired. The client repeats such a call in a new session, where it
    /// looks like a new call. New calls take their faults from this queue first, so that the repeated call keeps its
    /// fault.
    /// </summary>
    private readonly Queue<Fault> _faultsToReassign = new();

    public bool IsLeaderLost => faults.IsLeaderLost;

    /// <summary>
    /// Waits while the call is paused. Then returns the error to inject, or null if the request should be forwarded to
    /// the member.
    /// </summary>
    public async Task<Problem?> OnRequestAsync(SessionRequest call, CancellationToken cancellationToken)
    {
        if (IsLeaderLost)
        {
            return NoLeader;
        }

        var fault = GetOrAssignFault(call);
        if (fault.PausedCall is { } pausedCall)
        {
            await pausedCall.PauseAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            return IsLeaderLost ? NoLeader : null;
        }

        return fault.Kind switch
        {
            FaultKind.Unavailable => Busy,
            FaultKind.RequestDropped => Lost,
            _ => null,
        };
    }

    /// <summary>Returns the error that replaces the member's reply, or null if the client gets the reply.</summary>
    /// <param name="problem">The member's error, or null after a success.</param>
    public Problem? OnReply(ulong sessionId, ulong number, Problem? problem)
    {
        lock (_lock)
        {
            var fault = _faultsBySession.GetValueOrDefault(sessionId)?.GetValueOrDefault(number) ?? default;
            if (fault.Kind != FaultKind.None && problem?.GetErrorCode() == OrdoErrorCode.SessionNotFound)
            {
                _faultsToReassign.Enqueue(fault);
                return null;
            }

            return fault.Kind == FaultKind.ResponseDropped ? Lost : null;
        }
    }

    private Fault GetOrAssignFault(SessionRequest call)
    {
        lock (_lock)
        {
            if (!_faultsBySession.TryGetValue(call.SessionId, out var faultsByNumber))
            {
                _faultsBySession[call.SessionId] = faultsByNumber = [];
            }

            // Forget the faults of finished calls. LowestPending is the request number of the client's oldest
            // unfinished call, so the client never repeats an earlier request.
            while (faultsByNumber.Count > 0 && faultsByNumber.GetKeyAtIndex(0) < call.LowestPending)
            {
                faultsByNumber.RemoveAt(0);
            }

            if (!faultsByNumber.TryGetValue(call.RequestNumber, out var fault))
            {
                fault = _faultsToReassign.TryDequeue(out var reassigned) ? reassigned : faults.DequeueFault();
                faultsByNumber.Add(call.RequestNumber, fault);
            }

            return fault;
        }
    }
}
