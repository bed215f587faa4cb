using Ordo.Replication;
using Ordo.Server.Embedded;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Testing;

/// <summary>The member behind the client of a test, with the faults between the two.</summary>
/// <remarks>It stays while the member it stands for is started again.</remarks>
internal sealed class FaultInjectingMember(OrdoFaults faults, Func<MemberHost> getHost) : IInProcessMember
{
    public const int MemberId = 1;

    private static readonly Failure NoLeaderFailure = new(
        FailureKind.Unavailable,
        "No leader was found before the deadline (a fault of the test)."
    );
    private static readonly Failure BusyFailure = new(
        FailureKind.Unavailable,
        "Busy: the member takes no more requests (a fault of the test)."
    );
    private static readonly Failure OutcomeUnknownFailure = new(
        FailureKind.OutcomeUnknown,
        "The outcome was not seen before the deadline (a fault of the test). Retry with the same key."
    );

    public int Id => MemberId;

    public bool CanRetryCalls => false; // A fault stands for all attempts of a call: it ends with the first one.

    public bool HasStopped => false; // The test may start it again.

    public async Task<CommandOutcome> SubmitAsync(Command command, TimeSpan deadline)
    {
        // Replicas checkpoint in the background, which must not use up a fault that the test set for its next call.
        var fault = command is CheckpointPartCommand or SealCheckpointCommand ? default : faults.DequeueFault();
        if (fault.PausedCall is { } pausedCall)
        {
            await pausedCall.SignalPausedAndWaitForResumeAsync();
        }

        if (faults.IsLeaderLost)
        {
            return new CommandOutcome(default, NoLeaderFailure);
        }

        if (fault.Kind is FaultKind.Unavailable or FaultKind.RequestDropped)
        {
            return new CommandOutcome(
                default,
                fault.Kind == FaultKind.Unavailable ? BusyFailure : OutcomeUnknownFailure
            );
        }

        var outcome = await getHost().SubmitAsync(Principal.System, command, session: null, deadline);
        return fault.Kind == FaultKind.ResponseDropped ? new CommandOutcome(default, OutcomeUnknownFailure) : outcome;
    }

    public Task<ReadOutcome<T>> ReadAsync<T>(Func<OrdoState, T> read, bool local, TimeSpan timeout) =>
        faults.IsLeaderLost && !local
            ? Task.FromResult(new ReadOutcome<T>(default, NoLeaderFailure))
            : getHost().ReadAsync(read, local, timeout);

    public Task<ReadOutcome<T>> WaitForValueAsync<T>(
        string name,
        Func<OrdoState, T?> read,
        bool local,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
        where T : class =>
        faults.IsLeaderLost && !local
            ? Task.FromResult(new ReadOutcome<T>(default, NoLeaderFailure))
            : getHost().WaitForValueAsync(name, read, local, timeout, cancellationToken);

    public async Task<ClusterStatus?> GetClusterStatusAsync()
    {
        var cluster = await getHost().GetClusterStatusAsync();
        return !faults.IsLeaderLost
            ? cluster
            : cluster with
            {
                LeaderId = null,
                Members = [.. cluster.Members.Select(member => member with { Role = "candidate" })],
            };
    }
}
