using Ordo.Replication;
using Ordo.Server.Embedded;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Testing;

/// <summary>The member behind the client of a test, with the faults between the two.</summary>
/// <remarks>It stays while the member it stands for is started again.</remarks>
internal sealed class FaultyMember(OrdoFaults faults, Func<MemberHost> host) : IMember
{
    public const int Number = 1;

    private static readonly Failure NoLeader = new(
        FailureKind.NotDone,
        "No leader was found before the deadline (a fault of the test)."
    );
    private static readonly Failure Refused = new(
        FailureKind.NotDone,
        "Busy: the member takes no more requests (a fault of the test)."
    );
    private static readonly Failure NotSeen = new(
        FailureKind.Unknown,
        "The outcome was not seen before the deadline (a fault of the test). Retry with the same key."
    );

    public int Id => Number;

    public bool MayRepeat => false; // A fault stands for all attempts of a call: it ends with the first one.

    public bool HasEnded => false; // The test may start it again.

    public async Task<CommandOutcome> SubmitAsync(Command command, TimeSpan deadline)
    {
        // Replicas checkpoint in the background, which must not use up a fault that the test set for its next call.
        var fault = command is CheckpointPartCommand or SealCheckpointCommand ? default : faults.Take();
        if (fault.Held is { } held)
        {
            await held.PassAsync();
        }

        if (faults.LeaderLost)
        {
            return new CommandOutcome(default, NoLeader);
        }

        if (fault.Kind is FaultKind.Refused or FaultKind.RequestLost)
        {
            return new CommandOutcome(default, fault.Kind == FaultKind.Refused ? Refused : NotSeen);
        }

        var outcome = await host().SubmitAsync(Principal.System, command, session: null, deadline);
        return fault.Kind == FaultKind.AnswerLost ? new CommandOutcome(default, NotSeen) : outcome;
    }

    public Task<ReadOutcome<T>> ReadAsync<T>(Func<OrdoState, T> read, bool local, TimeSpan deadline) =>
        faults.LeaderLost && !local
            ? Task.FromResult(new ReadOutcome<T>(default, NoLeader))
            : host().ReadAsync(read, local, deadline);

    public Task<ReadOutcome<T>> ReadWhenAsync<T>(
        string name,
        Func<OrdoState, T?> read,
        bool local,
        TimeSpan deadline,
        CancellationToken cancellation
    )
        where T : class =>
        faults.LeaderLost && !local
            ? Task.FromResult(new ReadOutcome<T>(default, NoLeader))
            : host().ReadWhenAsync(name, read, local, deadline, cancellation);

    public async Task<ClusterView?> DescribeAsync()
    {
        var cluster = await host().ClusterAsync();
        return !faults.LeaderLost
            ? cluster
            : cluster with
            {
                Leader = null,
                Members = [.. cluster.Members.Select(member => member with { Role = "candidate" })],
            };
    }
}
